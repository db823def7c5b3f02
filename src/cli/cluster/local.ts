// mesos-local: a whole cluster on this machine, until Ctrl-C.

import { validateResources } from '../../agent/flags.ts'
import { defineFlags, flag, type FlagValues } from '../../base/flags.ts'
import { validateIp } from '../../base/server-flags.ts'
import { onStopSignal } from '../../framework/process/stop-signals.ts'
import { callerFlags } from '../client/caller-flags.ts'
import { authorizationOf } from '../client/authorization.ts'
import { type Cluster, type ClusterOptions, startCluster } from './cluster.ts'
import type { Command } from '../shell/main.ts'

export const clusterFlags = defineFlags({
  ...callerFlags,
  num_agents: flag.integer({
    help: 'Number of agents to start.',
    default: 1,
    min: 1,
    max: 64,
    aliases: ['num_slaves'],
  }),
  ip: flag.string({ help: 'Address to listen on.', default: '127.0.0.1', validate: validateIp }),
  port: flag.integer({
    help: 'Port of the master; agents use the next free ports. 0 picks any free port.',
    default: 5050,
    min: 0,
    max: 65_000,
  }),
  work_dir: flag.path({
    help: 'Directory for the state and logs of the master and the agents.',
    defaultText: 'a temporary directory, removed on exit',
    example: '/tmp/cluster',
  }),
  resources: flag.string({
    help: 'Resources of each agent.',
    defaultText: 'an equal share of the machine',
    example: 'cpus:2;mem:1024',
    validate: validateResources,
  }),
})

export const localCommand: Command<typeof clusterFlags> = {
  name: 'mesos-local',
  summary:
    'Run a local cluster of one master and several agents, each in its own process, until Ctrl-C.',
  flags: clusterFlags,
  examples: ['mesos-local --num_agents=3'],
  run: (flags, { warnings }) => {
    for (const warning of warnings) printLine(warning)
    const { num_agents } = flags
    return withCluster(clusterOptions(flags), async cluster => {
      printLine(
        `A cluster of ${num_agents === 1 ? 'one agent' : `${num_agents} agents`} is running.`,
      )
      printLine(`Dashboard: http://${cluster.master}`)
      printLine(`Logs: ${cluster.workDir}/*.log`)
      printLine('Press Ctrl-C to stop it.')
      return 0
    })
  },
}

export function clusterOptions(flags: FlagValues<typeof clusterFlags>): ClusterOptions {
  const { num_agents, ip, port, work_dir, resources, cluster_secret } = flags
  return {
    agents: num_agents,
    ip,
    port,
    workDir: work_dir,
    resources,
    secret: cluster_secret,
    authorization: authorizationOf(flags),
  }
}

export function printLine(text: string): void {
  process.stdout.write(`${text}\n`)
}

/**
 * Starts a cluster, calls `use`, and stops the cluster on a signal. Resolves to the exit status:
 * the result of `use`, or 1 if the master exited.
 */
export async function withCluster(
  options: ClusterOptions,
  use: (cluster: Cluster, interrupted: Promise<void>) => Promise<number>,
): Promise<number> {
  const abort = new AbortController()
  const interrupted = new Promise<void>(resolve => {
    abort.signal.addEventListener('abort', () => resolve())
  })
  onStopSignal(
    ['SIGINT', 'SIGTERM', 'SIGHUP'],
    () => abort.abort(),
    // The children notice when this process is gone, and end by themselves.
    () => process.exit(1),
  )
  let cluster: Cluster
  try {
    cluster = await startCluster(options, printLine, abort.signal)
  } catch (error) {
    if (abort.signal.aborted) return 0
    throw error
  }
  try {
    const end = await Promise.race([
      Promise.all([use(cluster, interrupted), interrupted]),
      cluster.lost,
    ])
    if (typeof end !== 'string') return end[0]
    printLine(end)
    return 1
  } finally {
    await cluster.stop()
  }
}
