// Finds directories whose times tar(1) would not keep. tar sets a directory's time as soon as the archive moves on to another directory.
// That is too early for archives that come back to a directory, as those of bsdtar do.

import type { TarHeader } from './tar.ts'

export class RevisitedDirectories {
  readonly #directories = new Map<string, TarHeader>()
  readonly #late = new Set<string>()
  /** The path of the last entry. */
  #last = ''

  /** Gets every header that is written. */
  note(header: TarHeader): void {
    const path = header.name.replace(/\/$/, '')
    const parent = path.slice(0, Math.max(0, path.lastIndexOf('/')))
    if (!`${this.#last}/`.startsWith(`${parent}/`)) this.#late.add(parent)
    if (header.type === 'directory') this.#directories.set(path, header)
    this.#last = path
  }

  /** Headers to write once more at the end. */
  get headersToRewrite(): TarHeader[] {
    return [...this.#late].flatMap(path => this.#directories.get(path) ?? [])
  }
}
