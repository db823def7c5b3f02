// How the actor `containerizer` shuts down.

import t from 'tap'
import { ContainerizerActor } from '../../../../src/agent/containers/containerizer/containerizer-actor.ts'
import { startContainerizer } from '../../../../src/agent/containers/containerizer/start.ts'
import { isolationOf } from '../../../../src/agent/options.ts'
import { silentLogger } from '../../../../src/base/log.ts'
import { flagsOf } from '../../flags.ts'
import { localRuntime } from '../../local-runtime.ts'

t.test(
  'the containerizer closes after its actor has failed, so that the agent can exit',
  async t => {
    const failures: unknown[] = []
    const runtime = localRuntime((_, error) => failures.push(error))
    const flags = flagsOf()
    const error = new Error('read-only file system')
    const actor = await ContainerizerActor.spawn(runtime, async services => {
      const containerizer = await startContainerizer({
        flags,
        launcher: 'posix',
        isolation: isolationOf(flags.isolation),
        runtimeDir: t.testdir(),
        machineBytes: 2 ** 33,
        ports: [],
        runtime,
        ...services,
        log: silentLogger,
      })
      containerizer.forget = () => {
        throw error
      }
      return containerizer
    })
    actor.forget('a')
    await actor.close()
    t.strictSame(failures, [error])
  },
)
