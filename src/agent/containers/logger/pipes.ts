// Copies the output of one container from its two FIFOs to files. Runs in the log writer.
//
// The container has the FIFOs open for reading and writing. So there is always a reader, and the container gets no SIGPIPE when the
// log writer dies: at worst it waits, with 64 KB in the FIFO, until a new log writer comes. The log writer opens the FIFOs only for
// reading, and so sees their end when the last process of the container ends, with or without an agent.

import { closeSync, constants, fstatSync, openSync } from 'node:fs'
import { Socket } from 'node:net'
import type { Destination } from './protocol.ts'
import { RotatingFile } from './rotating-file.ts'

const { O_DIRECTORY, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants

const STREAMS = ['stdout', 'stderr'] as const

/** Identifies a directory after a restart of the log writer. */
export interface DirectoryId {
  readonly dev: number
  readonly ino: number
}

/** Opens the directory of the output files. It must not be a link, and has to be the `known` directory if that is given. */
export function openDestination(
  path: string,
  known?: DirectoryId,
): { readonly directory: number; readonly known: DirectoryId } {
  const directory = openSync(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
  const { dev, ino } = fstatSync(directory)
  if (known && (known.dev !== dev || known.ino !== ino)) {
    closeSync(directory)
    throw new Error(`the directory '${path}' has been replaced`)
  }
  return { directory, known: { dev, ino } }
}

/**
 * Linux reports the end of a FIFO only to a reader that has seen a writer. There was none if the
 * agent died before it started the container, or if the container ended before the FIFO was opened.
 */
function expectEnd(reader: number): void {
  try {
    closeSync(openSync(`/proc/self/fd/${reader}`, O_WRONLY | O_NONBLOCK))
  } catch {
    // Out of descriptors. The output of a running container is still copied.
  }
}

export interface PipesOptions {
  readonly destination: Destination
  /** Descriptor of the output files' directory. `Pipes` closes it at the end. */
  readonly directory: number
  /** Directory of the FIFOs. */
  readonly at: string
  readonly ended: () => void
  readonly warn: (why: string) => void
}

/** Opens the FIFOs immediately, so that their content is kept, and reads them after `start`. */
export class Pipes {
  readonly #o: PipesOptions
  readonly #readers: readonly number[]
  #open = STREAMS.length
  #isStarted = false

  constructor(options: PipesOptions) {
    this.#o = options
    const readers: number[] = []
    try {
      for (const stream of STREAMS) {
        readers.push(openSync(`${options.at}/${stream}`, O_RDONLY | O_NONBLOCK | O_NOFOLLOW))
      }
    } catch (error) {
      for (const reader of readers) closeSync(reader)
      throw error
    }
    this.#readers = readers
  }

  start(): void {
    if (this.#isStarted) return
    this.#isStarted = true
    const { destination, directory, warn } = this.#o
    for (const [index, name] of STREAMS.entries()) {
      const rotation = destination[name]
      const { owner } = destination
      const file = new RotatingFile({ directory, name, owner, rotation, warn })
      expectEnd(this.#readers[index]!)
      const reader = new Socket({
        fd: this.#readers[index]!,
        readable: true,
        writable: false,
      })
      // Each chunk is written before the next one is read. A container that prints faster waits for the FIFO.
      reader.on('data', (bytes: Buffer) => file.write(bytes))
      reader.on('error', () => reader.destroy())
      reader.on('end', () => reader.destroy())
      reader.on('close', () => {
        file.close()
        this.#closed()
      })
    }
  }

  #closed(): void {
    if (--this.#open > 0) return
    closeSync(this.#o.directory)
    this.#o.ended()
  }
}
