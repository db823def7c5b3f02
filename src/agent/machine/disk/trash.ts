// A trash directory: a path is moved there immediately, and deleted later.

import { readdirSync } from 'node:fs'
import { mkdir, rename } from 'node:fs/promises'
import { messageOf } from '../../../base/errors.ts'
import { run } from '../processes/run-program.ts'
import { makeDirectories } from './make-directories.ts'

export interface TrashOptions {
  /** The trash directory. It must be on the same file system as what is put there. */
  readonly directory: string
  /** Path of rm(1). */
  readonly rm: string
  readonly failed: (error: string) => void
  /** Paths that come within this time are removed by one rm: a process for each of many small directories would cost more than the deletions. */
  readonly gatherMs?: number
}

export class Trash {
  readonly #o: TrashOptions
  #gathered: string[] = []
  #removal: Promise<void> | undefined
  /** Number for the next name. It is above the names that a previous agent process used, whose removal may be in progress. */
  #count: number

  /** Also removes what a previous agent process left in the trash. */
  constructor(options: TrashOptions) {
    this.#o = options
    const { directory } = options
    makeDirectories(directory)
    const old = readdirSync(directory)
    this.#count = Math.max(0, ...old.map(name => Number.parseInt(name, 10) + 1 || 0))
    for (const name of old) this.#remove(`${directory}/${name}`)
  }

  /** Resolves when `path` has been moved to the trash. Does nothing if it does not exist. */
  async take(path: string): Promise<void> {
    const aside = `${this.#o.directory}/${this.#count++}`
    if (!(await isMoved(path, aside))) {
      // Either `path` does not exist, or somebody has removed the trash directory.
      await mkdir(this.#o.directory, { recursive: true })
      if (!(await isMoved(path, aside))) return
    }
    this.#remove(aside)
  }

  /** Resolves when everything in the trash has been removed. */
  async emptied(): Promise<void> {
    while (this.#removal) await this.#removal
  }

  #remove(path: string): void {
    this.#gathered.push(path)
    this.#removal ??= this.#removeAll().finally(() => {
      this.#removal = undefined
    })
  }

  async #removeAll(): Promise<void> {
    const { rm, failed, gatherMs = 0 } = this.#o
    while (this.#gathered.length > 0) {
      // If the agent ends meanwhile, the next agent process empties the trash.
      if (gatherMs > 0) await new Promise(resolve => setTimeout(resolve, gatherMs).unref())
      const paths = this.#gathered.splice(0, MAX_PATHS_PER_RM)
      try {
        // `--one-file-system`: what is mounted inside belongs to somebody else.
        await run(rm, '-rf', '--one-file-system', '--', ...paths)
      } catch (error) {
        failed(messageOf(error))
      }
    }
  }
}

/** How many paths one rm is given, since the length of a command line is limited. */
const MAX_PATHS_PER_RM = 1_000

async function isMoved(path: string, aside: string): Promise<boolean> {
  try {
    await rename(path, aside)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false
    throw error
  }
}
