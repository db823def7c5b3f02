// The command mesos-agent.

import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { MemberOptions } from '../../actors/trust/shared-secret.ts'
import { validateSocketPath } from '../../agent/executors/flags.ts'
import {
  type AgentFlags,
  agentFlagErrors,
  agentFlags,
  FALLBACK_WORK_DIR,
} from '../../agent/flags.ts'
import { resetInheritedSettings } from '../../agent/machine/processes/own-process.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { locate } from '../client/locate.ts'
import type { Command } from '../shell/main.ts'
import { foreignToAgent } from './foreign-flags.ts'
import { measureDisk } from './process-metrics.ts'
import { type Finish, serve, type Server } from './server.ts'
import { checkDirectory, makeDirectory } from './work-dir.ts'

export const agentCommand: Command<typeof agentFlags> = {
  name: 'mesos-agent',
  summary: "Run an agent, which offers this host's resources to the master and runs tasks.",
  flags: agentFlags,
  foreign: foreignToAgent,
  check: agentFlagErrors,
  examples: [
    'mesos-agent --master=127.0.0.1:5050',
    'mesos-agent --master=127.0.0.1:5050 --isolation=cgroups/cpu,cgroups/mem,cgroups/pids,namespaces/pid',
    "mesos-agent --master=10.0.0.1:5050 --work_dir=/var/lib/mesos --resources='cpus:4;mem:8192' --attributes=rack:r1",
  ],
  run: async (flags, { warnings }) => {
    const resetSettings = resetInheritedSettings()
    // Processes that the agent starts get this path, and run in other directories. So it has to be absolute.
    const workDir = resolve(flags.work_dir ?? FALLBACK_WORK_DIR)
    if (flags.work_dir === undefined) makeDirectory('work_dir', workDir)
    else checkDirectory('work_dir', workDir)
    const [{ lockDirectory }, { defaultRuntimeDir }] = await Promise.all([
      import('../../log/disk/lock-file.ts'),
      import('../../agent/machine/this-machine.ts'),
    ])
    const runtimeDir = resolve(flags.runtime_dir ?? defaultRuntimeDir())
    makeDirectory('runtime_dir', runtimeDir)
    const socket = executorSocketPath(flags, runtimeDir)
    const lock = await lockDirectory(workDir)
    const start = async (server: Server): Promise<Finish> => {
      const { log, end } = server
      measureDisk(server.runtime.metrics, workDir)
      const { startAgent } = await import('../../agent/start.ts')
      if (resetSettings.length > 0) {
        log.info(
          { not_passed_on: resetSettings },
          "tasks get the default process settings of a service instead of the agent's",
        )
      }
      if (flags.work_dir === undefined) {
        log.warn(
          { work_dir: workDir },
          '--work_dir is not set; sandboxes are in a temporary directory that the system may clean up at any time',
        )
      }
      const masters = await locate(flags.master, flags.zk_session_timeout)
      const onShutdown = (): void => end('told')
      const agent = await startAgent({
        ...server,
        flags,
        masters,
        onShutdown,
        workDir,
        runtimeDir,
        env: process.env,
        ...(socket !== undefined && { domainSocket: socket }),
        ...(flags.jwt_secret_key !== undefined && { jwtKey: readKey(flags.jwt_secret_key) }),
        earlierTokens: tokens,
      })
      if (flags.recover === 'cleanup') end('done')
      else {
        process.once('SIGUSR1', () => {
          log.info('received SIGUSR1; unregistering and shutting down')
          agent.leave('received SIGUSR1').catch(() => end('failure'))
        })
      }
      return () => agent.close()
    }
    const allWarnings = [...warnings]
    const tokens = await recoverExecutorTokens(workDir, flags, text => allWarnings.push(text))
    try {
      return await serve('agent', flags, allWarnings, start, {
        ...(tokens && { tokens }),
        ...(socket !== undefined && { socket }),
      })
    } finally {
      lock.release()
    }
  },
}

/** The path of the Unix socket for executors, if it is enabled. */
function executorSocketPath(flags: AgentFlags, runtimeDir: string): string | undefined {
  if (!flags.http_executor_domain_sockets) return undefined
  if (flags.domain_socket_location !== undefined) return resolve(flags.domain_socket_location)
  const path = join(runtimeDir, 'agent.sock')
  const why = validateSocketPath(path)
  if (why === undefined) return path
  throw new UserError(
    'invalid_flags',
    `Cannot use ${path} for '--http_executor_domain_sockets': ${why}. Set another path with '--domain_socket_location'.`,
  )
}

/** All bytes of the file are the key, as in Mesos. */
function readKey(path: string): Uint8Array {
  try {
    const key = readFileSync(path)
    if (key.length > 0) return key
  } catch (error) {
    throw new UserError('path_missing', `Flag '--jwt_secret_key': ${messageOf(error)}.`)
  }
  throw new UserError('invalid_value', `Flag '--jwt_secret_key': the file ${path} is empty.`)
}

/** The tokens of executors that an earlier agent started; undefined if executors need none. */
async function recoverExecutorTokens(
  workDir: string,
  { cluster_secret: secret, old_cluster_secret: old, jwt_secret_key }: AgentFlags,
  warn: (text: string) => void,
): Promise<MemberOptions['tokens']> {
  if (secret === undefined && jwt_secret_key === undefined) return undefined
  const [{ recoverTokens }, { SystemDisk }] = await Promise.all([
    import('../../agent/checkpoint/tokens.ts'),
    import('../../agent/machine/disk/system-checkpoint-disk.ts'),
  ])
  const secrets = [secret, old].filter(each => each !== undefined)
  const disk = new SystemDisk({ take: async () => {} })
  const tokens = await recoverTokens({ disk, workDir, secrets, warn })
  return principal => tokens.get(principal) ?? []
}
