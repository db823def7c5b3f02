// Looks up paths in an image's layers as they are seen on top of each other, before they are mounted or copied.
//
// Paths are relative to the root, without `.` and `..`, and have one character a byte.

import type { Stats } from 'node:fs'
import { lstat, readlink } from 'node:fs/promises'
import { codeOf } from '../../../base/errors.ts'
import type { LayerMarks } from './layer-entries.ts'

export interface TreeLayer extends LayerMarks {
  /** Directory of the layer's files. */
  readonly path: string
}

export type Found =
  | {
      readonly kind: 'directory'
      /** Owner, mode and times of the directory. */
      readonly like: Stats
      /** The topmost layer that has the directory only implies it, so its owner and mode come from a lower layer. */
      readonly isImplied: boolean
    }
  | { readonly kind: 'link'; readonly target: string }
  | { readonly kind: 'other' }

interface Layer {
  readonly path: string
  readonly whiteouts: ReadonlySet<string>
  readonly opaques: ReadonlySet<string>
  readonly implied: ReadonlySet<string>
}

/** The path of a file below a directory, as bytes. */
export const bytesBelow = (directory: string, path: string): Buffer =>
  Buffer.concat([Buffer.from(`${directory}/`), Buffer.from(path, 'latin1')])

export class MergedTree {
  readonly #topmostFirst: readonly Layer[]

  /** The lowest layer comes first. */
  constructor(layers: readonly TreeLayer[]) {
    this.#topmostFirst = layers.toReversed().map(({ path, whiteouts, opaques, implied = [] }) => ({
      path,
      whiteouts: new Set(whiteouts),
      opaques: new Set(opaques),
      implied: new Set(implied),
    }))
  }

  /** Undefined if the image has no such file. */
  async find(path: string): Promise<Found | undefined> {
    let implied: Stats | undefined
    for (const layer of this.#topmostFirst) {
      const file = await statInLayer(layer, path)
      if (file === 'hidden') break
      if (file?.isDirectory()) {
        if (!layer.implied.has(path)) {
          return { kind: 'directory', like: file, isImplied: implied !== undefined }
        }
        implied ??= file
      } else if (file) {
        // A directory replaces what is in lower layers.
        if (implied || isWhiteout(file)) break
        if (!file.isSymbolicLink()) return { kind: 'other' }
        const target = await readlink(bytesBelow(layer.path, path), { encoding: 'latin1' })
        return { kind: 'link', target }
      }
      if (hides(layer, path)) break
    }
    return implied && { kind: 'directory', like: implied, isImplied: false }
  }
}

/** overlayfs marks a removed file by a character device with the numbers 0:0. */
const isWhiteout = (file: Stats): boolean => file.isCharacterDevice() && file.rdev === 0

/** All directories above a path, the topmost first. */
export function parentsOf(path: string): string[] {
  const parts = path.split('/').slice(0, -1)
  return parts.map((_, i) => parts.slice(0, i + 1).join('/'))
}

/** The file at a path in one layer. 'hidden' if a parent is not a directory, which also hides the path in lower layers. */
async function statInLayer(layer: Layer, path: string): Promise<Stats | 'hidden' | undefined> {
  for (const each of [...parentsOf(path), path]) {
    const file = await lstat(bytesBelow(layer.path, each)).catch(ifMissing)
    if (!file || each === path) return file
    if (!file.isDirectory()) return 'hidden'
  }
  return undefined
}

function ifMissing(error: unknown): undefined {
  if (codeOf(error) !== 'ENOENT') throw error
}

/** Whether a layer hides this path in lower layers, by a whiteout or an opaque directory. */
function hides({ whiteouts, opaques }: Layer, path: string): boolean {
  const parents = parentsOf(path)
  return (
    opaques.has('') ||
    [...parents, path].some(each => whiteouts.has(each)) ||
    parents.some(each => opaques.has(each))
  )
}
