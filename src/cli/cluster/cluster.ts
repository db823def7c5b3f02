// A cluster on this machine: one master and some agents, each in its own process and with a share of the machine.

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { AGENTS_ON_MACHINE } from '../../agent/machine/default-resources.ts'
import { UserError } from '../../base/errors.ts'
import { plural } from '../../base/plural.ts'
import { listAgents } from '../client/agents.ts'
import type { Server } from '../client/caller.ts'
import { Child } from './children.ts'
import { checkDirectory } from '../servers/work-dir.ts'

export interface ClusterOptions {
  readonly ip: string
  /** The master's port. Agents get the next ones that are free. */
  readonly port: number
  readonly agents: number
  /** Absent: a temporary directory, which is removed at the end. */
  readonly workDir: string | undefined
  /** Resources of every agent, or a list with one entry per agent. Absent: its share of the machine. */
  readonly resources: string | readonly string[] | undefined
  /** `--cluster_secret` of all processes. */
  readonly secret: string | undefined
  /** The `Authorization` header for listing the master's agents, if the master requires authentication. */
  readonly authorization?: string | undefined
}

export interface Cluster {
  /** `ip:port` of the master. */
  readonly master: string
  readonly workDir: string
  /** Resolves with a message for the user if the master ends unexpectedly. */
  readonly lost: Promise<string>
  /** Starts another program. `stop` ends it before the agents and the master. */
  run(name: string, program: string, args: readonly string[], onLine: (line: string) => void): Child
  stop(): Promise<void>
}

/** Time limit from the start of the processes to the last agent's registration. */
const START_TIMEOUT_MS = 30_000
const POLL_MS = 30
/** Time for an agent to end its tasks: longer than `--executor_shutdown_grace_period`. */
const AGENT_SHUTDOWN_MS = 10_000

/**
 * Starts the processes and waits until all agents are registered. Rejects if the port is taken, a process ends, or `signal` is aborted; no
 * process is left then. `warn` is called when an agent ends later.
 */
export async function startCluster(
  options: ClusterOptions,
  warn: (text: string) => void,
  signal: AbortSignal,
): Promise<Cluster> {
  const { ip, port, agents, resources: given } = options
  if (options.workDir !== undefined) checkDirectory('work_dir', options.workDir)
  const masterPort = await claim(ip, port)
  const workDir = options.workDir ?? mkdtempSync(join(tmpdir(), 'mesos-local-'))
  const children: Child[] = []
  const programs: Child[] = []
  const isTemporary = options.workDir === undefined
  let isReady = false
  let stopping = false

  const stop = async (): Promise<void> => {
    stopping = true
    const [master, ...rest] = children
    // Frameworks first, so that they tear down; the master last, so that it receives all updates.
    await Promise.all(programs.map(child => child.stop()))
    // Tasks of checkpointing frameworks would outlive an agent that gets SIGTERM, and then lose their directories. An agent that is not ready yet
    // does not handle SIGUSR1, but has no tasks either.
    const killsTasks = isTemporary && isReady
    await Promise.all(
      rest.map(agent => (killsTasks ? agent.stop('SIGUSR1', AGENT_SHUTDOWN_MS) : agent.stop())),
    )
    await master?.stop()
    if (isTemporary) rmSync(workDir, { recursive: true, force: true })
  }
  // The secret goes into the environment, since everybody on the machine can read command lines.
  const env = {
    ...(options.secret !== undefined && { MESOS_CLUSTER_SECRET: options.secret }),
    [AGENTS_ON_MACHINE]: String(agents),
  }
  const start = (name: string, program: string, args: readonly string[]): Child => {
    const logFile = join(workDir, `${name}.log`)
    const child = new Child({ name, program: sibling(program), args, env, logFile })
    children.push(child)
    return child
  }
  const directory = (...parts: readonly string[]): string => {
    const path = join(workDir, ...parts)
    mkdirSync(path, { recursive: true })
    return path
  }

  try {
    const master = `${ip}:${masterPort}`
    const { authorization } = options
    const masterDirectory = directory('master')
    start('master', 'mesos-master.js', [
      `--ip=${ip}`,
      `--port=${masterPort}`,
      `--work_dir=${masterDirectory}`,
    ])
    let next = masterPort
    for (let i = 0; i < agents; i++) {
      next = await nextFree(ip, next + 1)
      start(`agent-${i}`, 'mesos-agent.js', [
        `--master=${master}`,
        `--ip=${ip}`,
        `--port=${next}`,
        `--work_dir=${directory('agents', String(i), 'work')}`,
        `--runtime_dir=${directory('agents', String(i), 'run')}`,
        `--resources=${(typeof given === 'string' ? given : given?.[i]) ?? portsOf(i)}`,
      ])
    }
    await waitForAgents({ address: master, authorization }, agents, children, signal)
    isReady = true
    const lost = children[0]!.ended.then(
      // The message quotes the log, because a temporary directory is removed together with its logs.
      status =>
        `The master exited (${status}). Last lines of its log:\n${children[0]!.lastWords()}`,
    )
    for (const child of children.slice(1)) {
      void child.ended.then(status => {
        if (!stopping) warn(`${child.name} exited (${status}). See its log: ${child.logFile}`)
      })
    }
    const run: Cluster['run'] = (name, program, args, onLine) => {
      const logFile = join(workDir, `${name}.log`)
      const child = new Child({ name, program: sibling(program), args, env, logFile, onLine })
      programs.push(child)
      return child
    }
    return { master, workDir, lost, run, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

const sibling = (program: string): string => fileURLToPath(new URL(program, import.meta.url))

/**
 * Ports of one of several agents, as `--resources`. Each agent detects its other resources itself: amounts that are given here could not
 * change between two starts in the same directory.
 */
export function portsOf(index: number): string {
  const first = 31_000 + index * 1_000
  return `ports:[${first}-${first + 999}]`
}

/** Resolves when all agents are registered. Rejects if a process ends first. */
async function waitForAgents(
  master: Server,
  agents: number,
  children: readonly Child[],
  signal: AbortSignal,
): Promise<void> {
  const end = performance.now() + START_TIMEOUT_MS
  for (;;) {
    signal.throwIfAborted()
    const failed = children.find(child => !child.running)
    if (failed) {
      throw new UserError('internal', `The process ${failed.name} exited during startup:`, {
        hint: failed.lastWords(),
      })
    }
    if ((await countAgents(master)) >= agents) return
    if (performance.now() > end) {
      const logs = children.map(child => `${child.name}:\n${child.lastWords(3)}`).join('\n')
      throw new UserError(
        'timeout',
        `Timed out waiting for ${plural(agents, 'agent')} to register.`,
        {
          hint: logs,
        },
      )
    }
    await new Promise(resolve => setTimeout(resolve, POLL_MS))
  }
}

/** 0 while the master does not respond. */
async function countAgents(master: Server): Promise<number> {
  const agents = await listAgents(master).catch(() => [])
  return agents.filter(({ active }) => active).length
}

async function nextFree(ip: string, from: number): Promise<number> {
  for (let port = from; ; port++) {
    if (typeof (await tryListen(ip, port)) === 'number') return port
  }
}

/** The requested port, or any free one for 0. Rejects with a hint if it is in use. */
export async function claim(ip: string, port: number): Promise<number> {
  const found = await tryListen(ip, port)
  if (typeof found === 'number') return found
  if (found.code === 'EADDRINUSE') {
    throw new UserError('address_in_use', `Port ${port} on ${ip} is in use by another process.`, {
      hint: `Stop it (find it with: ss -ltnp 'sport = :${port}'), or choose another port with --port.`,
    })
  }
  throw new UserError('invalid_value', `Cannot listen on ${ip}:${port}: ${found.message}.`, {
    hint: 'Check --ip and --port.',
  })
}

/** Listens on a port for a moment, and returns the port, or why that was not possible. */
function tryListen(ip: string, port: number): Promise<number | NodeJS.ErrnoException> {
  return new Promise(resolve => {
    const server = createServer()
    server.once('error', resolve)
    server.listen({ host: ip, port }, () => {
      const address = server.address()
      const found = typeof address === 'object' && address ? address.port : port
      server.close(() => resolve(found))
    })
  })
}
