// A machine that exists for one test: its processes are files in a directory that takes the place of /proc, programs are not started,
// signals are only noted, and time passes when the test says so. The agent's code that calls Node directly can be tested with it.

import childProcess, { type SpawnOptions } from 'node:child_process'
import { EventEmitter } from 'node:events'
import fs, { mkdirSync, readdirSync, readlinkSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { dirname, resolve } from 'node:path'
import { PassThrough } from 'node:stream'
import { setTimeout as reallyAfter } from 'node:timers'
import type { Test } from 'tap'

/** Replaces a function of one of Node's modules or globals until the test ends. Returns the function that was there. */
export function replace<O extends object, K extends keyof O>(
  t: Test,
  object: O,
  name: K,
  replacement: unknown,
): O[K] {
  const before = object[name]
  if (!replaced.has(t)) {
    const undoings: (() => void)[] = []
    replaced.set(t, undoings)
    t.teardown(() => {
      for (const undo of undoings) undo()
      syncBuiltinESMExports()
    })
  }
  const own = Object.getOwnPropertyDescriptor(object, name)
  replaced.get(t)!.unshift(() => {
    if (own) Object.defineProperty(object, name, own)
    else delete object[name]
  })
  const enumerable = own?.enumerable ?? false
  const value = replacement
  Object.defineProperty(object, name, { value, enumerable, writable: true, configurable: true })
  syncBuiltinESMExports()
  return before
}

const replaced = new WeakMap<Test, (() => void)[]>()

/** An error as a system call throws it. */
export const systemError = (code: string): Error => Object.assign(new Error(code), { code })

/** Lets everything happen that waits for no timer and no disk. */
export async function turns(): Promise<void> {
  for (let i = 0; i < 3; i++) await new Promise(go => setImmediate(go))
}

/** Waits for the real disk, for at most ten seconds. */
export async function soon(reached: () => boolean, what: string): Promise<void> {
  for (let i = 0; i < 5_000; i++) {
    if (reached()) return
    await new Promise(go => reallyAfter(go, 2))
  }
  throw new Error(`not within ten seconds: ${what}`)
}

/** What has become of a promise so far: its value, its error, or the word `pending`. */
export async function stateOf<T>(promise: Promise<T>): Promise<T | Error | 'pending'> {
  const ended = promise.catch((error: Error) => error)
  return Promise.race([ended, turns().then(() => 'pending' as const)])
}

/** The files at or below a path that this process has open. */
export function opened(path: string): string[] {
  return readdirSync('/proc/self/fd').flatMap(fd => {
    try {
      const target = readlinkSync(`/proc/self/fd/${fd}`)
      return `${target}/`.startsWith(`${resolve(path)}/`) ? [target] : []
    } catch {
      return []
    }
  })
}

/** Something that keeps a process alive, or does not. */
class Handle {
  holds = true

  ref(): this {
    this.holds = true
    return this
  }

  unref(): this {
    this.holds = false
    return this
  }
}

export class PretendedTime {
  nowMs = 0
  readonly #timers = new Map<Handle, { readonly atMs: number; readonly act: () => void }>()

  constructor(t: Test) {
    replace(t, globalThis, 'setTimeout', (act: (...all: unknown[]) => void, ms = 0, ...all: []) => {
      const timer = new Handle()
      this.#timers.set(timer, { atMs: this.nowMs + Math.max(1, ms), act: () => act(...all) })
      return timer
    })
    const clear = replace(t, globalThis, 'clearTimeout', (timer: never) => {
      if (!this.#timers.delete(timer) && !((timer as unknown) instanceof Handle)) clear(timer)
    })
    replace(t, performance, 'now', () => 1_000_000 + this.nowMs)
  }

  /** In how many milliseconds the timers are due. */
  get due(): number[] {
    return [...this.#timers.values()].map(({ atMs }) => atMs - this.nowMs)
  }

  /** Whether a timer would keep this process alive. */
  get holds(): boolean {
    return [...this.#timers.keys()].some(({ holds }) => holds)
  }

  async pass(ms: number): Promise<void> {
    const endMs = this.nowMs + ms
    for (;;) {
      await turns()
      const [next] = [...this.#timers].toSorted(([, one], [, other]) => one.atMs - other.atMs)
      if (!next || next[1].atMs > endMs) break
      this.#timers.delete(next[0])
      this.nowMs = Math.max(this.nowMs, next[1].atMs)
      next[1].act()
    }
    this.nowMs = Math.max(this.nowMs, endMs)
  }
}

class Pipe extends PassThrough {
  holds = true
  readonly ref = (): void => void (this.holds = true)
  readonly unref = (): void => void (this.holds = false)
}

/** What `spawn` returns. */
export class Child extends EventEmitter {
  pid: number | undefined
  readonly argv: readonly string[]
  readonly options: SpawnOptions
  readonly stdin = new Pipe()
  readonly stdout = new Pipe()
  readonly stderr = new Pipe()
  exitCode: number | null = null
  holds = true
  readonly #gone: () => void

  constructor(pid: number, argv: readonly string[], options: SpawnOptions, gone: () => void) {
    super()
    this.pid = pid
    this.argv = argv
    this.options = options
    this.#gone = gone
  }

  readonly ref = (): void => void (this.holds = true)
  readonly unref = (): void => void (this.holds = false)

  /** Ends with an exit status, or by a signal. */
  exit(how: number | NodeJS.Signals): void {
    this.#gone()
    this.exitCode = typeof how === 'number' ? how : null
    this.emit('exit', this.exitCode, typeof how === 'number' ? null : how)
  }

  /** As a program that could not be started. */
  fail(code: string): void {
    this.#gone()
    this.pid = undefined
    process.nextTick(() => this.emit('error', systemError(code)))
  }
}

export interface Facts {
  readonly parent?: number
  /** Default: the process leads its group, and its session. */
  readonly group?: number
  readonly session?: number
  readonly start?: string
  readonly state?: string
  readonly argv?: readonly string[]
  readonly env?: Readonly<Record<string, string | undefined>>
  /** Processor time in ticks, and memory in pages. */
  readonly uses?: readonly [user: number, system: number, pages: number]
}

/** The start time of pretended processes. */
export const START = '777'

/** No real process has such a number. */
const FIRST_PID = 5_000_000

export class PretendedMachine {
  readonly top: string
  readonly time: PretendedTime
  /** All programs that were started. */
  readonly children: Child[] = []
  onSpawn: (child: Child) => void = () => {}
  /** Called for each signal; it may throw as the kernel would. */
  onSignal: (pid: number, signal: string | number) => void = () => {}
  readonly #names = new Map<number, string>()
  readonly #signals: string[] = []
  readonly #shown = new Map<string, string>()

  /** `files`: more for the test's directory, which is `top`. */
  constructor(t: Test, files: object = {}) {
    this.top = t.testdir({ ...files, proc: {} })
    this.time = new PretendedTime(t)
    const lead = <O extends object>(object: O, name: keyof O): void => {
      const real = replace(t, object, name, (path: unknown, ...rest: unknown[]) =>
        (real as (...all: unknown[]) => unknown)(this.#real(path), ...rest),
      )
    }
    for (const name of ['existsSync', 'openSync', 'readdirSync', 'readFileSync', 'statSync']) {
      lead(fs, name as keyof typeof fs)
    }
    for (const name of ['readdir', 'readFile', 'readlink'] as const) lead(fs.promises, name)
    replace(t, process, 'kill', (pid: number, signal: string | number) => {
      const name = this.#names.get(Math.abs(pid)) ?? String(pid)
      if (signal !== 0) this.#signals.push(`${signal} ${pid < 0 ? 'group of ' : ''}${name}`)
      this.onSignal(pid, signal)
      if (pid > 0 && !fs.existsSync(`/proc/${pid}`)) throw systemError('ESRCH')
    })
    replace(
      t,
      childProcess,
      'spawn',
      (program: string, args: string[], options: SpawnOptions = {}) => {
        const argv = [program, ...args]
        const pid = this.add(`child ${this.children.length}`, { argv, env: options.env ?? {} })
        const child = new Child(pid, argv, options, () => this.remove(pid))
        this.children.push(child)
        this.onSpawn(child)
        return child
      },
    )
  }

  #real(path: unknown): unknown {
    if (typeof path !== 'string') return path
    return this.#shown.get(path) ?? (/^\/proc(\/\d.*)?$/.test(path) ? this.top + path : path)
  }

  /** Gives a file of the machine this text; without a text the file is missing. */
  show(path: string, text?: string): void {
    const real = this.top + path
    this.#shown.set(path, real)
    mkdirSync(dirname(real), { recursive: true })
    if (text === undefined) rmSync(real, { force: true })
    else writeFileSync(real, text)
  }

  /** Makes a process. Signals name it by `name`. */
  add(name: string, facts: Facts = {}): number {
    const pid = FIRST_PID + this.#names.size
    this.#names.set(pid, name)
    this.set(pid, facts)
    return pid
  }

  /** Replaces all that /proc says of a process. */
  set(pid: number, facts: Facts): void {
    const { parent = 1, group = pid, session = pid, start = START, state = 'S' } = facts
    const { argv = ['program'], env = { HOME: '/' }, uses = [0, 0, 0] } = facts
    const [user, system, pages] = uses
    const ended = (words: readonly string[]): string => words.map(word => `${word}\0`).join('')
    const stat = `${state} ${parent} ${group} ${session} 0 0 0 0 0 0 0 ${user} ${system} 0 0 0 0 0 0 ${start} 0 ${pages} 0`
    const directory = `${this.top}/proc/${pid}`
    mkdirSync(directory, { recursive: true })
    writeFileSync(`${directory}/stat`, `${pid} (a (b) c) ${stat}\n`)
    writeFileSync(`${directory}/cmdline`, ended(argv))
    writeFileSync(`${directory}/environ`, ended(Object.entries(env).map(each => each.join('='))))
  }

  remove(pid: number): void {
    rmSync(`${this.top}/proc/${pid}`, { recursive: true, force: true })
  }

  nameOf(pid: number): string | undefined {
    return this.#names.get(pid)
  }

  /** The signals since the last call, such as `SIGTERM init` and `SIGKILL group of child 0`. */
  signals(): string[] {
    return this.#signals.splice(0)
  }
}

/** Notes the moments at which containers' outputs are opened and closed. */
export function notingLogger() {
  const noted: string[] = []
  const open = async ({ containerId }: { readonly containerId: string }) => {
    noted.push(`open ${containerId}`)
    return { stdout: 101, stderr: 102, close: () => void noted.push(`close ${containerId}`) }
  }
  return { noted, open }
}
