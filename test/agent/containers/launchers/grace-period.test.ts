// After SIGTERM, all processes of a container have the grace period, not only the first one.

import { writeFileSync } from 'node:fs'
import t from 'tap'
import { describeWaitStatus } from '../../../../src/agent/machine/processes/wait-status.ts'
import { until } from '../../containers.ts'
import { LAUNCHERS, startMachine } from '../launchers.ts'

/** Shuts down in several steps, and only when the file `go` exists. */
const SERVER = `trap 'echo term; stopping=1' TERM
echo up
until [ "$stopping" ] && [ -e go ]; do sleep 0.02; done
sleep 0.05 && echo done`
const env = { PATH: '/usr/bin:/bin', SERVER }

const COMMANDS = {
  list: 'sh -c "$SERVER"; echo next',
  background: 'sh -c "$SERVER" & wait',
  session: 'setsid sh -c "$SERVER" & wait',
  pipe: 'sh -c "$SERVER" | tee log',
}

for (const { name, flags, options } of LAUNCHERS) {
  t.test(name, options, async t => {
    const machine = await startMachine(t, flags)
    const { launch, read, sandboxOf } = machine
    const terminated = async (id: string, script: string, survives = false) => {
      const launched = await launch(id, script, { env, survives })
      await until(() => read(id) === 'up\n', `${id} runs`)
      machine.processes.killTree(launched.pid, 'SIGTERM')
      await until(() => read(id) === 'up\nterm\n', `${id} got SIGTERM`)
      return launched
    }

    for (const [id, script] of Object.entries(COMMANDS)) {
      const { exited } = await terminated(id, script)
      writeFileSync(`${sandboxOf(id)}/go`, '')
      t.match(describeWaitStatus(await exited), /terminated/i, `${id}: the shell's status`)
      t.equal(read(id), 'up\nterm\ndone\n', `${id}: the server shut down`)
    }

    const slow = await terminated('slow', COMMANDS.list)
    machine.processes.killTree(slow.pid, 'SIGKILL')
    await slow.exited
    t.equal(read('slow'), 'up\nterm\n', 'SIGKILL ends the grace period')

    const late = await terminated(
      'late',
      `trap 'sh -c "$SERVER" >late & until [ -s late ]; do :; done; echo term; exit' TERM
      : >go; echo up; while :; do sleep 0.02; done`,
    )
    await late.exited
    t.equal(read('late', 'late'), 'up\nterm\ndone\n', 'a process that starts later gets SIGTERM')

    await terminated('survivor', COMMANDS.list, true)
    const adopted = await machine.restart('survivor')
    machine.processes.killTree(adopted.pid, 'SIGTERM')
    writeFileSync(`${sandboxOf('survivor')}/go`, '')
    await adopted.exited
    t.equal(read('survivor'), 'up\nterm\ndone\n', 'the next agent waits, and does not signal again')
    machine.processes.forget('survivor')
  })
}
