// mesos-marathon brings up an app with thousands of instances and replaces all of them, while clients keep using it.

import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { peakMemory, cpuTimeMs, type Serving, startCommand } from './commands.ts'
import { type Contest, experiment, type Figure } from './harness.ts'
import { breakdown, breakdownText } from './profile.ts'
import type { HostsProgram } from './programs/hosts.ts'
import type { LauncherProgram } from './programs/launcher.ts'
import type { MasterProgram } from './programs/master.ts'
import type { ServiceClientsProgram } from './programs/service-clients.ts'
import type { Scope } from './scope.ts'

/** BENCH_INSTANCES=1000 makes a single, short run, which says little about the goals. */
const SHORT = process.env['BENCH_INSTANCES']
const INSTANCES = Number(SHORT ?? 10_000)
const EACH = 50
const AGENTS = Math.ceil(INSTANCES / EACH)
/** Each has a limit of open files. */
const HOSTS = 2
const CPUS = 0.1
const MEM_MB = 32
/** The agents have room for so many times the instances of the app. */
const ROOM = 1.5
const VISITS = 200
const PING_PAUSE_MS = 20
const APP_PAUSE_MS = 1_000
const POLL_MS = 100
/** `--shutdown_delay`: for how long an instance keeps serving after a kill. */
const DELAY_S = 2
/** By how much an upgrade may have fewer instances that serve, and more that run. */
const [MISSING, OVER] = [0.1, 0.1]
const LIMITS = { pingMs: 100, appMs: 500, memory: 512 }

const START = 'services.start'
const RESTART = 'services.restart'
const ANSWERED = 'services.answered'
const PING = 'services.ping'
const APP = 'services.app'
const MEMORY = 'services.memory'

const limit = { what: 'the limit, a constant' }

const figures = {
  [START]: {
    unit: 's',
    baseline: { what: 'a framework that launches as many tasks, and does nothing else' },
    goal: { atMost: 2 },
  },
  [RESTART]: {
    unit: 's',
    baseline: { what: 'the shutdown delays alone, as many concurrently as the app allows' },
    goal: { atMost: 3 },
  },
  [ANSWERED]: {
    unit: 'answers',
    baseline: { what: 'requests to instances during the restart', unit: 'requests' },
    goal: { atLeast: 1 },
  },
  [PING]: { unit: 'ms', baseline: limit, goal: { atMost: 1 } },
  [APP]: { unit: 'ms', baseline: limit, goal: { atMost: 1 } },
  [MEMORY]: { unit: 'MiB', baseline: limit, goal: { atMost: 1 } },
} satisfies Readonly<Record<string, Figure>>

export const experiments = [experiment({ figures, runs: SHORT === undefined ? 3 : 1, open })]

const DEFINITION = {
  cmd: 'serve',
  cpus: CPUS,
  mem: MEM_MB,
  instances: INSTANCES,
  portDefinitions: [{ port: 0, name: 'http' }],
  healthChecks: [{ protocol: 'MESOS_HTTP', path: '/' }],
  upgradeStrategy: { minimumHealthCapacity: 1 - MISSING, maximumOverCapacity: OVER },
}

async function open(scope: Scope): Promise<Contest<keyof typeof figures>> {
  const master = scope.program<MasterProgram>('master')
  const address = await master.call('start', { workDir: scope.temporaryFolder() })
  await startHosts(scope, address)
  const profile = process.env['BENCH_PROFILE']
  const [marathon, names] = await Promise.all([
    startCommand(
      scope,
      'mesos-marathon',
      'subscribed',
      [
        `--master=${address}`,
        `--work_dir=${scope.temporaryFolder()}`,
        `--shutdown_delay=${DELAY_S}`,
      ],
      profile === undefined ? [] : profiled(profile),
    ),
    startCommand(scope, 'mesos-dns', 'subscribed to the leading master', [
      `--master=${address}`,
      '--http_port=0',
      '--ip_sources=netinfo',
    ]),
  ])
  const clients = scope.program<ServiceClientsProgram>('service-clients')
  const service = `http://${names.address}/v1/services/_web._tcp.marathon.mesos`
  const rows: string[] = []
  let requests = 0

  /** Seconds, and the CPU time that Marathon spent meanwhile, until a change is complete. */
  async function deploy(what: string, method: string, path: string, body?: unknown) {
    const cpuMs = cpuTimeMs(marathon.child)
    const fromMs = performance.now()
    await ask(marathon, method, path, body)
    while ((await ask<unknown[]>(marathon, 'GET', '/v2/deployments')).length > 0)
      await sleep(POLL_MS)
    const seconds = (performance.now() - fromMs) / 1_000
    const cpu = (cpuTimeMs(marathon.child) - cpuMs) / 1_000
    rows.push(`  ${seconds.toFixed(1).padStart(6)} s  ${what}; ${cpu.toFixed(1)} s`)
    return seconds
  }

  return {
    async ours() {
      const start = await deploy(`${INSTANCES} instances`, 'PUT', '/v2/apps/web', DEFINITION)
      while ((await clients.call('found', { names: service })) < INSTANCES) await sleep(POLL_MS)
      const pages = [
        { url: `http://${marathon.address}/ping`, pauseMs: PING_PAUSE_MS },
        { url: `http://${marathon.address}/v2/apps/web`, pauseMs: APP_PAUSE_MS },
      ]
      await clients.call('start', { names: service, perSecond: VISITS, pages })
      const restart = await deploy('restart', 'POST', '/v2/apps/web/restart')
      const { sent, lost, reasons, latencies } = await clients.call('stop')
      rows.push(...reasons.map(([reason, count]) => `  ${count} requests lost: ${reason}`))
      const [pings = [], apps = []] = latencies
      requests = sent
      await deploy('end', 'DELETE', '/v2/apps/web')
      return {
        [START]: start,
        [RESTART]: restart,
        [ANSWERED]: sent - lost,
        [PING]: Math.max(...pings),
        [APP]: Math.max(...apps),
        [MEMORY]: peakMemory(marathon.child),
      }
    },
    async baseline() {
      return {
        [START]: await launchBare(scope, address),
        [RESTART]: DELAY_S / (MISSING + OVER),
        [ANSWERED]: requests,
        [PING]: LIMITS.pingMs,
        [APP]: LIMITS.appMs,
        [MEMORY]: LIMITS.memory,
      }
    },
    async explain() {
      const text = ['services: each change, with the CPU time of mesos-marathon', ...rows]
      if (profile !== undefined) {
        await ended(marathon.child)
        text.push(breakdownText(breakdown(JSON.parse(readFileSync(profile, 'utf8')), 30), 30))
      }
      return text.join('\n')
    },
  }
}

/** Options for Node. The profile is written when the process ends. */
const profiled = (file: string): readonly string[] => [
  '--cpu-prof',
  '--cpu-prof-interval=500',
  `--cpu-prof-dir=${dirname(resolve(file))}`,
  `--cpu-prof-name=${basename(file)}`,
]

async function ended(child: ChildProcess): Promise<void> {
  const exited = once(child, 'exit')
  child.kill('SIGTERM')
  await exited
}

async function startHosts(scope: Scope, master: string): Promise<void> {
  const ips = Array.from({ length: AGENTS }, (_, i) => `127.77.${i >> 7}.${(i & 127) + 1}`)
  const each = { master, cpus: EACH * ROOM * CPUS, memMb: EACH * ROOM * MEM_MB }
  const share = Math.ceil(AGENTS / HOSTS)
  const started = Array.from({ length: HOSTS }, (_, i) =>
    scope
      .program<HostsProgram>('hosts')
      .call('start', { ...each, ips: ips.slice(i * share, (i + 1) * share) }),
  )
  await Promise.all(started)
}

/** Seconds until as many tasks are healthy under a framework that only launches them. */
async function launchBare(outer: Scope, master: string): Promise<number> {
  const scope = outer.nested()
  const launcher = scope.program<LauncherProgram>('launcher')
  const fromMs = performance.now()
  await launcher.call('start', { master, count: INSTANCES, cpus: CPUS, memMb: MEM_MB, each: EACH })
  while ((await launcher.call('serving')) < INSTANCES) await sleep(POLL_MS)
  const seconds = (performance.now() - fromMs) / 1_000
  await launcher.call('end')
  await scope.close()
  return seconds
}

async function ask<T>(
  { address }: Serving,
  method: string,
  path: string,
  body?: unknown,
): Promise<T> {
  const answer = await fetch(`http://${address}${path}`, {
    method,
    headers: { 'content-type': 'application/json' },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  })
  const text = await answer.text()
  if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`)
  return JSON.parse(text) as T
}
