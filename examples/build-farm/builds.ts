// The builds, in order of submission. Each change is appended to a file, so the builds survive a
// restart of the farm.

import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'

export interface Build {
  readonly id: number
  /** The kind of worker that it needs. */
  readonly label: string
  readonly command: string
  /**
   * lost: the worker terminated during the build. The build is not retried, because it may have had
   * side effects.
   */
  readonly state: 'waiting' | 'running' | 'finished' | 'failed' | 'lost' | 'cancelled'
  readonly postedMs: number
  readonly startedMs?: number
  readonly endedMs?: number | undefined
  readonly worker?: string
  readonly exitStatus?: number
  /** Why it is lost. */
  readonly reason?: string | undefined
}

/** Number of completed builds that are retained, with their output. */
const MAX_RETAINED = 1_000

export class Builds {
  readonly #dir: string
  readonly #file: string
  readonly #builds = new Map<number, Build>()
  #last = 0

  constructor(dir: string) {
    this.#dir = dir
    this.#file = join(dir, 'builds.jsonl')
    mkdirSync(join(dir, 'output'), { recursive: true })
    for (const build of read(this.#file)) this.#take(build)
    // Compacts the file to one line for each build.
    writeFileSync(`${this.#file}.new`, this.all.map(lineOf).join(''))
    renameSync(`${this.#file}.new`, this.#file)
  }

  get all(): Build[] {
    return [...this.#builds.values()]
  }

  get(id: number): Build | undefined {
    return this.#builds.get(id)
  }

  /** Oldest first. */
  waiting(label: string): Build[] {
    return this.all.filter(build => build.state === 'waiting' && build.label === label)
  }

  /** The build that this worker was given last. */
  lastOf(worker: string): Build | undefined {
    return this.all.findLast(build => build.worker === worker)
  }

  add(label: string, command: string, postedMs: number): Build {
    return this.#write({ id: this.#last + 1, label, command, state: 'waiting', postedMs })
  }

  change(build: Build, changes: Partial<Build>): Build {
    return this.#write({ ...build, ...changes })
  }

  /** The file with the build's output. It exists once the build has completed. */
  outputOf({ id }: Build): string {
    return join(this.#dir, 'output', String(id))
  }

  #write(build: Build): Build {
    appendFileSync(this.#file, lineOf(build))
    this.#take(build)
    return build
  }

  #take(build: Build): void {
    this.#builds.set(build.id, build)
    this.#last = Math.max(this.#last, build.id)
    if (this.#builds.size <= MAX_RETAINED) return
    const ended = this.all.filter(({ endedMs }) => endedMs !== undefined)
    for (const old of ended.slice(0, -MAX_RETAINED)) {
      this.#builds.delete(old.id)
      rmSync(this.outputOf(old), { force: true })
    }
  }
}

const lineOf = (build: Build): string => `${JSON.stringify(build)}\n`

function read(file: string): Build[] {
  const text = existsSync(file) ? readFileSync(file, 'utf8') : ''
  // A killed farm may have left an incomplete last line. That change was never confirmed to a
  // client.
  const lines = text.slice(0, text.lastIndexOf('\n') + 1).split('\n')
  return lines.filter(line => line !== '').map(line => JSON.parse(line) as Build)
}
