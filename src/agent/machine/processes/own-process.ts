// Programs inherit some things from the agent's own process that nobody chose for them: the umask, limits, priority and open files of
// whoever started the agent. Tasks are to have what a service of the host has, whether the agent was started at boot, by cron or in a
// shell.

import { execFileSync, spawn } from 'node:child_process'
import { closeSync, readdirSync, readFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { programAt } from '../programs.ts'

/** The umask of services. Files that only the agent may read are made with a mode that says so. */
const UMASK = 0o022

/**
 * The soft limit of open files that hosts give to programs: select(2) cannot handle more, and old programs close every descriptor up to
 * the limit.
 */
const OPEN_FILES = 1024

/** Limits as proc(5) names them, with their options of prlimit(1). systemd raises its own limits of open files and locked memory. */
const LIMITS: Readonly<Record<string, string>> = {
  'Max cpu time': 'cpu',
  'Max file size': 'fsize',
  'Max data size': 'data',
  'Max stack size': 'stack',
  'Max core file size': 'core',
  'Max resident set': 'rss',
  'Max processes': 'nproc',
  'Max address space': 'as',
  'Max file locks': 'locks',
  'Max pending signals': 'sigpending',
  'Max msgqueue size': 'msgqueue',
}

export interface Limit {
  readonly soft: number
  readonly hard: number
}

/** Reads `/proc/<pid>/limits`. */
export function parseLimits(text: string): Map<string, Limit> {
  const number = (word: string): number => (word === 'unlimited' ? Infinity : Number(word))
  const limits = new Map<string, Limit>()
  for (const line of text.split('\n')) {
    const [, name, soft, hard] = /^(Max .*?) {2,}(\w+) +(\w+)/.exec(line) ?? []
    if (name !== undefined) limits.set(name, { soft: number(soft!), hard: number(hard!) })
  }
  return limits
}

/**
 * Arguments of prlimit(1) that raise those limits which are lower than the host's. `isFree`: whether the process may raise its hard
 * limits, too.
 */
export function raiseArguments(
  own: ReadonlyMap<string, Limit>,
  machine: ReadonlyMap<string, Limit>,
  isFree = true,
): string[] {
  const word = (limit: number): string => (limit === Infinity ? 'unlimited' : String(limit))
  return Object.entries(LIMITS).flatMap(([name, option]) => {
    const [mine, usual] = [own.get(name), machine.get(name)]
    if (!mine || !usual) return []
    const hard = isFree ? Math.max(mine.hard, usual.hard) : mine.hard
    const soft = Math.min(Math.max(mine.soft, usual.soft), hard)
    if (soft === mine.soft && hard === mine.hard) return []
    return [`--${option}=${word(soft)}:${word(hard)}`]
  })
}

/**
 * Changes what programs inherit from this process. To be called once, before any directory is made. Returns what was changed, for the log.
 */
export function resetInheritedSettings(): string[] {
  const changed: string[] = []
  const umask = process.umask(UMASK)
  if (umask !== UMASK) changed.push(`umask ${umask.toString(8).padStart(3, '0')}`)
  const files = inheritedFiles()
  if (files.length > 0) {
    holdElsewhere(files)
    changed.push(`open files ${files.join(' ')}`)
  }
  if (process.geteuid?.() === 0) changed.push(...raiseLimits())
  return changed
}

/** A process without CAP_SYS_RESOURCE, such as root of a container, may raise its soft limits only. */
function raiseLimits(): string[] {
  const prlimit = programAt('prlimit')
  if (prlimit === undefined) return []
  for (const isFree of [true, false]) {
    try {
      const wanted = raiseArguments(limitsOf('self'), limitsOf('1'), isFree)
      if (wanted.length === 0) return []
      execFileSync(prlimit, [`--pid=${process.pid}`, ...wanted], { stdio: 'ignore' })
      return wanted
    } catch {
      // Tasks then have the agent's limits.
    }
  }
  return []
}

const limitsOf = (process: string): Map<string, Limit> =>
  parseLimits(readFileSync(`/proc/${process}/limits`, 'latin1'))

/** The flag O_CLOEXEC as fdinfo shows it. All files that Node opens have it. */
const CLOSES_AT_EXEC = 0o2000000

/** Descriptors that this process was started with, other than standard input, output and error, and that Node would pass on. */
function inheritedFiles(): number[] {
  const passed = (fd: number): boolean => {
    try {
      const flags = /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'latin1'))
      return flags !== null && (Number.parseInt(flags[1]!, 8) & CLOSES_AT_EXEC) === 0
    } catch {
      // The descriptor was that of the directory which is being read.
      return false
    }
  }
  try {
    return readdirSync('/proc/self/fd')
      .map(Number)
      .filter(fd => fd > 2 && passed(fd))
  } catch {
    return []
  }
}

/**
 * Closes descriptors here, and keeps them open in a process that ends with this one. Such a descriptor may be a lock: scripts use `flock`
 * to start a second agent only after the first has exited. If tasks inherited the lock, it would outlive the agent.
 */
function holdElsewhere(files: readonly number[]): void {
  const holder = spawn('/bin/cat', [], {
    cwd: '/',
    env: {},
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  })
  holder.once('error', () => {})
  holder.stdin.on('error', () => {})
  holder.unref()
  ;(holder.stdin as unknown as { unref?: () => void }).unref?.()
  for (const fd of files) closeSync(fd)
}

/** Calls `start`, which starts a program, so that the program has the usual priority and not the agent's. */
export function atUsualPriority<T>(start: () => T): T {
  const own = getPriority()
  if (own === 0 || process.geteuid?.() !== 0) return start()
  // A program inherits the priority of the thread that starts it. Only that thread's priority is changed, and only during `start`.
  const change = (priority: number): void => {
    try {
      setPriority(priority)
    } catch {
      // Root of a container may not raise priorities.
    }
  }
  change(0)
  try {
    return start()
  } finally {
    change(own)
  }
}

/**
 * Lines for /bin/sh that reset what a program should not inherit from the agent: Node raises the agent's own limit of open files as far as
 * it can, and an operator may protect the agent, and not its tasks, from the kernel's OOM killer.
 */
export function resetInheritedScript(): string {
  settling ??= `${filesLine()}${oomLine()}`
  return settling
}

let settling: string | undefined

function filesLine(): string {
  const { hard = 0 } = limitsOf('self').get('Max open files') ?? {}
  return hard > OPEN_FILES ? `ulimit -S -n ${OPEN_FILES}\n` : ''
}

function oomLine(): string {
  try {
    const own = Number(readFileSync('/proc/self/oom_score_adj', 'latin1'))
    return own === 0 ? '' : '{ echo 0 >/proc/self/oom_score_adj; } 2>/dev/null\n'
  } catch {
    return ''
  }
}
