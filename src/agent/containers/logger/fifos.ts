// Keeps a pool of FIFOs (the stock), which are created in batches. Node has no call for mkfifo(3), and starting mkfifo(1) for each
// container would cost more than everything else that the log writer does for it.

import { execFile } from 'node:child_process'
import { mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { promisify } from 'node:util'

const run = promisify(execFile)

const STOCK = 64
const LOW = 16
/** Only the owner may open a FIFO by its name. A container, which has it open already, may reopen it as /dev/stdout. */
const MODE = '0600'

export class Fifos {
  readonly #directory: string
  readonly #stock: string[] = []
  #made = 0
  #making: Promise<void> | undefined

  /** `directory` belongs to this stock alone. */
  constructor(directory: string) {
    this.#directory = directory
    mkdirSync(directory, { recursive: true, mode: 0o700 })
  }

  /** Creates a FIFO at each of these paths. */
  async put(paths: readonly string[]): Promise<void> {
    while (this.#stock.length < paths.length) await this.#make()
    for (const path of paths) renameSync(this.#stock.pop()!, path)
    if (this.#stock.length < LOW) this.#make().catch(() => {})
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true })
  }

  #make(): Promise<void> {
    this.#making ??= this.#fill().finally(() => {
      this.#making = undefined
    })
    return this.#making
  }

  async #fill(): Promise<void> {
    const paths = Array.from({ length: STOCK }, () => `${this.#directory}/${this.#made++}`)
    await run('mkfifo', ['-m', MODE, '--', ...paths])
    this.#stock.push(...paths)
  }
}

/** Removes the stocks of log writers that have ended. */
export function removeStocks(directory: string, isStock: (name: string) => boolean): void {
  for (const name of readdirSync(directory)) {
    if (isStock(name)) rmSync(`${directory}/${name}`, { recursive: true, force: true })
  }
}
