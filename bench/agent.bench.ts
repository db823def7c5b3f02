// Compares the agent's work for one task with crun, with the same limits and namespaces.

import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { systemRuntime } from '../src/actors/system-runtime.ts'
import { whyNoCgroups } from '../src/agent/containers/launchers/linux/cgroup-tree.ts'
import { ContainerizerActor } from '../src/agent/containers/containerizer/containerizer-actor.ts'
import { startContainerizer } from '../src/agent/containers/containerizer/start.ts'
import { agentFlags } from '../src/agent/flags.ts'
import { isolationOf } from '../src/agent/options.ts'
import type { LaunchedProcess } from '../src/agent/containers/spec/processes.ts'
import { parseFlags } from '../src/base/flags.ts'
import { silentLogger } from '../src/base/log.ts'
import { DockerDaemon, IMAGE } from '../test/process/docker-daemon.ts'
import { crunMissing, openCrun } from './crun.ts'
import { type Contest, experiment } from './harness.ts'
import { missingCommands } from './installed.ts'
import type { Scope } from './scope.ts'

const LAUNCH = 'agent.launch'
const LAUNCHES = 'agent.launches'
const DOCKER = 'agent.launch_beside_docker'
const BESIDE = 'agent.memory_beside_task'

const HIERARCHY = '/sys/fs/cgroup'
const ISOLATION = 'cgroups/cpu,cgroups/mem,cgroups/pids,namespaces/pid'

const ONE_BY_ONE = 30
const BESIDE_DOCKER = 5
const AT_A_TIME = 64
const MANY = 120
const SLEEPERS = 40
const SETTLE_MS = 500

const crun = { what: 'crun run, the same limits and namespaces, from a shell' }

export const experiments = [
  experiment({
    figures: {
      [LAUNCH]: { unit: 'ms', baseline: crun, goal: { atMost: 1.5 } },
    },
    skip: missing,
    open: scope =>
      openRuns(scope, LAUNCH, ONE_BY_ONE, 1, (seconds, count) => (seconds * 1000) / count),
  }),
  experiment({
    figures: {
      [DOCKER]: {
        unit: 'ms',
        baseline: { what: 'docker run, the same limits, without a network' },
        goal: { atMost: 0.25 },
      },
    },
    skip: () =>
      whyNoCgroups(HIERARCHY) ??
      missingCommands(['dockerd', 'busybox'], ['docker.io', 'busybox-static']),
    open: openBesideDocker,
  }),
  experiment({
    figures: {
      [LAUNCHES]: { unit: 'tasks/s', baseline: crun, goal: { atLeast: 1 } },
    },
    skip: missing,
    open: scope => openRuns(scope, LAUNCHES, MANY, AT_A_TIME, (seconds, count) => count / seconds),
  }),
  experiment({
    figures: {
      [BESIDE]: {
        unit: 'kB',
        baseline: { what: 'a megabyte: what a task may cost beside itself' },
        goal: { atMost: 1 },
      },
    },
    skip: () => whyNoCgroups(HIERARCHY),
    open: openMemory,
  }),
]

function missing(): string | undefined {
  return whyNoCgroups(HIERARCHY) ?? crunMissing()
}

async function open(
  scope: Scope,
): Promise<{ readonly containers: ContainerizerActor; readonly folder: string }> {
  const folder = scope.temporaryFolder()
  // On most hosts /var/run is in memory, so this directory is, too.
  const memory = mkdtempSync('/dev/shm/mesos-bench-')
  scope.defer(() => rmSync(memory, { recursive: true, force: true }))
  const runtimeDir = join(memory, 'run')
  const parsed = parseFlags(agentFlags, {
    argv: [
      '--master=127.0.0.1:1',
      `--isolation=${ISOLATION}`,
      `--cgroups_root=mesos_bench_${process.pid}`,
      '--cgroups_enable_cfs',
    ],
    env: {},
    readFile: () => '',
  })
  if (!parsed.ok) throw new Error(parsed.errors.join('\n'))
  const runtime = await systemRuntime({ log: silentLogger })
  const containers = await ContainerizerActor.spawn(runtime, services =>
    startContainerizer({
      flags: parsed.values,
      launcher: 'linux',
      isolation: isolationOf(parsed.values.isolation),
      runtimeDir,
      machineBytes: 2 ** 33,
      ports: [],
      runtime,
      ...services,
      log: silentLogger,
    }),
  )
  scope.defer(() => containers.close().then(() => runtime.shutdown()))
  return { containers, folder }
}

let launched = 0

function launch(containers: ContainerizerActor, folder: string, ...argv: [string, ...string[]]) {
  return containers.launch({
    containerId: `bench-${++launched}`,
    argv,
    env: { PATH: '/usr/bin:/bin' },
    cwd: folder,
    stdoutPath: join(folder, 'stdout'),
    stderrPath: join(folder, 'stderr'),
    resources: { cpus: 0.5, memMb: 64 },
  })
}

/** The time from the launch until the agent has reported the end and removed the container. */
async function openRuns<Name extends string>(
  scope: Scope,
  name: Name,
  count: number,
  width: number,
  value: (seconds: number, count: number) => number,
): Promise<Contest<Name>> {
  const { containers, folder } = await open(scope)
  const baseline = openCrun(scope)
  const asValues = (seconds: number) => ({ [name]: value(seconds, count) }) as Record<Name, number>
  return {
    ours: async () => {
      let left = count
      const from = performance.now()
      const work = async (): Promise<void> => {
        while (left-- > 0) await (await launch(containers, folder, '/bin/true')).exited
      }
      await Promise.all(Array.from({ length: width }, work))
      return asValues((performance.now() - from) / 1000)
    },
    baseline: async () => asValues(await baseline.run(count, width)),
  }
}

const OF_DOCKER = '--rm --network=none --memory=64m --cpus=0.5 --pids-limit=4096'.split(' ')

async function openBesideDocker(scope: Scope): Promise<Contest<typeof DOCKER>> {
  const { containers, folder } = await open(scope)
  const docker = new DockerDaemon(scope.temporaryFolder())
  scope.defer(() => docker.stop())
  const why = await docker.start()
  if (why !== undefined) throw new Error(why)
  const timed = async (run: () => unknown) => {
    const from = performance.now()
    for (let i = 0; i < BESIDE_DOCKER; i++) await run()
    return { [DOCKER]: (performance.now() - from) / BESIDE_DOCKER }
  }
  return {
    ours: () => timed(async () => (await launch(containers, folder, '/bin/true')).exited),
    baseline: () =>
      timed(() => {
        const { status, stderr } = docker.docker('run', ...OF_DOCKER, IMAGE, '/bin/busybox', 'true')
        if (status !== 0) throw new Error(stderr)
      }),
  }
}

/** The memory of the agent's own processes. Each gets its part of shared pages. */
async function openMemory(scope: Scope): Promise<Contest<typeof BESIDE>> {
  const { containers, folder } = await open(scope)
  return {
    ours: async () => {
      const tasks: LaunchedProcess[] = []
      for (let i = 0; i < SLEEPERS; i++) {
        tasks.push(await launch(containers, folder, '/bin/sleep', '1000'))
      }
      await new Promise(resolve => setTimeout(resolve, SETTLE_MS))
      const leaders = new Set(tasks.map(({ pid }) => pid))
      const kb = besideKb(leaders) / SLEEPERS
      for (const { pid } of tasks) containers.killTree(pid, 'SIGKILL')
      await Promise.all(tasks.map(({ exited }) => exited))
      return { [BESIDE]: kb }
    },
    baseline: () => ({ [BESIDE]: 1024 }),
  }
}

function besideKb(sessions: ReadonlySet<number>): number {
  let sum = 0
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name)) continue
    try {
      const [, comm, rest] = /\((.*)\) (.*)/s.exec(readFileSync(`/proc/${name}/stat`, 'latin1'))!
      if (comm === 'sleep' || !sessions.has(Number(rest!.split(' ')[3]))) continue
      const [, pss] = /^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${name}/smaps_rollup`, 'utf8'))!
      sum += Number(pss)
    } catch {
      // The process has exited in the meantime.
    }
  }
  return sum
}
