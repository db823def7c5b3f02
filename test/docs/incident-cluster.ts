// The cluster on which the runbooks of docs/operating/incidents.md are tested.

import type { Test } from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { type Command, type RealCluster, realCluster, until } from '../process/real-cluster.ts'

export const ISOLATION = [
  '--isolation=cgroups/cpu,cgroups/mem',
  `--cgroups_root=mesos_incidents_${process.pid}`,
]
export const SHORT_PING_TIMEOUT = ['--agent_ping_timeout=1secs', '--max_agent_ping_timeouts=2']

/** A master, and the agent host-7, which can be started again. */
export async function incidentCluster(
  t: Test,
  masterFlags: readonly string[] = [],
  agentFlags = ISOLATION,
) {
  const cluster = realCluster(t)
  const [port, own = 0] = await freePorts(2)
  cluster.address = `127.0.0.1:${port}`
  await cluster.startMaster(masterFlags)
  const names = { 'host-7:5051': `host-7:${own}` }
  const start = async (...more: readonly string[]): Promise<Command> => {
    const flags = ['--hostname=host-7', ...agentFlags, ...more]
    const agent = await cluster.restartAgent('agent-7', own, ...flags)
    await agent.says(/registered with the master/)
    return agent
  }
  return { cluster, names, start }
}

export const execute = (cluster: RealCluster, name: string, command: string, mem = 64): Command =>
  cluster.command('mesos-execute', [
    `--master=${cluster.address}`,
    `--name=${name}`,
    `--resources=cpus:0.1;mem:${mem}`,
    `--command=${command}`,
  ])

export const stop = async (command: Command, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> => {
  command.kill(signal)
  await command.exited
}

/** A framework that runs two tasks for ten minutes, with a failover timeout of ten minutes. */
export async function testFramework(cluster: RealCluster): Promise<Command> {
  const flags = ['--total_tasks=2', '--task_duration=600secs', '--failover_timeout=600secs']
  const startFramework = () =>
    cluster.command('examples/test-framework/main', [cluster.address, ...flags])
  let framework = startFramework()
  const running = async (): Promise<number> =>
    (await cluster.state()).frameworks[0]?.tasks.filter(({ state }) => state === 'TASK_RUNNING')
      .length ?? 0
  const isUp = async (): Promise<boolean> => {
    // On a busy machine its first offer may be rescinded, and its tasks are lost.
    if (framework.exit) framework = startFramework()
    return (await running()) === 2
  }
  await until(isUp, 'both tasks run')
  return framework
}
