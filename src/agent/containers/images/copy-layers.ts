// Creates a root file system by copying an image's layers on top of each other, for hosts without overlayfs.
//
// A layer may have a directory where the layer below has a link, which could lead anywhere on the host. So whatever is in the way of a
// layer is moved aside first, and cp(1) then writes only into real directories. This is safe because no other process writes to the
// target in the meantime.

import { lstat, mkdir, readdir, rename } from 'node:fs/promises'
import { codeOf } from '../../../base/errors.ts'
import { run } from '../../machine/processes/run-program.ts'
import type { TreeLayer } from './merged-tree.ts'

export interface CopyPrograms {
  readonly cp: string
  readonly rm: string
}

/** Moves a file or directory aside. */
type Take = (path: Buffer) => Promise<void>

/** `target` is an existing, empty directory. `aside` must not exist, and has to be on the same file system. */
export async function copyLayers(
  layers: readonly TreeLayer[],
  target: string,
  aside: string,
  { cp, rm }: CopyPrograms,
): Promise<void> {
  const top = Buffer.from(target)
  let count = 0
  await mkdir(aside)
  const take: Take = path => rename(path, `${aside}/${count++}`)
  for (const [index, { path, whiteouts, opaques }] of layers.entries()) {
    if (index > 0) {
      for (const each of opaques) await takeContents(top, each, take)
      for (const each of whiteouts) await takeOne(top, each, take)
      await clear(Buffer.from(path), top, take)
    }
    await run(cp, '--archive', '--remove-destination', '--', `${path}/.`, target)
  }
  await run(rm, '-rf', '--one-file-system', '--', aside)
}

const below = (directory: Buffer, name: Buffer): Buffer =>
  Buffer.concat([directory, Buffer.from('/'), name])

/** Names as bytes, since they need not be UTF-8. */
const namesIn = (directory: Buffer): Promise<Buffer[]> => readdir(directory, { encoding: 'buffer' })

async function kindOf(path: Buffer): Promise<'directory' | 'other' | undefined> {
  try {
    return (await lstat(path)).isDirectory() ? 'directory' : 'other'
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}

/** The directory at a path (one character a byte). Undefined if any part of the path is not a real directory. */
async function directoryAt(top: Buffer, parts: readonly string[]): Promise<Buffer | undefined> {
  let at = top
  for (const part of parts) {
    at = below(at, Buffer.from(part, 'latin1'))
    if ((await kindOf(at)) !== 'directory') return undefined
  }
  return at
}

const partsOf = (path: string): string[] => path.split('/').filter(part => part !== '')

async function takeContents(top: Buffer, path: string, take: Take): Promise<void> {
  const directory = await directoryAt(top, partsOf(path))
  if (!directory) return
  for (const name of await namesIn(directory)) await take(below(directory, name))
}

async function takeOne(top: Buffer, path: string, take: Take): Promise<void> {
  const parts = partsOf(path)
  const directory = await directoryAt(top, parts.slice(0, -1))
  if (!directory) return
  const at = below(directory, Buffer.from(parts.at(-1)!, 'latin1'))
  if (await kindOf(at)) await take(at)
}

/** Moves aside a file where the layer has a directory, and a directory where the layer has a file. */
async function clear(layer: Buffer, target: Buffer, take: Take): Promise<void> {
  for (const name of await namesIn(layer)) {
    const at = below(target, name)
    const had = await kindOf(at)
    if (!had) continue
    const source = below(layer, name)
    const has = await kindOf(source)
    if (had === 'directory' && has === 'directory') await clear(source, at, take)
    else if (had === 'directory' || has === 'directory') await take(at)
  }
}
