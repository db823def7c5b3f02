// Decides which entries of a layer's archive are unpacked, and keeps an image inside of its directory. Pure: `take` gets one entry after
// the other, and returns the header that tar(1) gets instead. `rest` returns what is written at the end.
//
// - A name, absolute or not, is a path below the layer's directory. A name with `..` is refused.
// - A name that leads through a link of the same layer is replaced by the name to which the link leads with the layer as its root, since
//   tar(1) would follow the link out of the directory.
// - A hard link names a file of the same layer, under the same rules.
// - Devices are left out. A container has the devices of its /dev, and the agent decides about others.
// - `.wh.NAME` marks a removed file of a lower layer, and `.wh..wh..opq` a directory whose lower content is removed. Neither removes
//   anything of the same layer, wherever it stands in the archive.
// - A directory that has files in the archive, and no entry of its own, is implied: in an image it keeps the owner and mode that it has in
//   lower layers.

import { UserError } from '../../../base/errors.ts'
import { Links } from './links.ts'
import type { EntryType, TarHeader } from './tar.ts'

const WHITEOUT = '.wh.'
const OPAQUE = '.wh..wh..opq'
/** Prefix of other marks of aufs, which are ignored. */
const AUFS_PREFIX = '.wh..wh.'

const OPAQUE_XATTR = 'trusted.overlay.opaque'
/** Attributes that an image may set. Others control the host: `trusted.overlay.` tells overlayfs what to show. */
const XATTRS = /^(user\.|security\.capability$)/

export interface LayerLimits {
  readonly entries: number
  readonly bytes: number
}

/** How an unpacked layer marks removed files: as overlayfs does, or only by the lists in `LayerMarks`. */
export type MarkStyle = 'overlay' | 'list'

/** What a layer changes in lower layers, as lists of paths (latin1: one character per byte). */
export interface LayerMarks {
  /** Removed files of lower layers. */
  readonly whiteouts: readonly string[]
  /** Directories whose lower content is removed. */
  readonly opaques: readonly string[]
  /** Directories that the archive has no entry for. Absent in layers that older agents unpacked. */
  readonly implied?: readonly string[]
}

export class LayerEntries {
  readonly #style: MarkStyle
  readonly #limits: LayerLimits
  readonly #links = new Links()
  readonly #directories = new Map<string, TarHeader>()
  readonly #others = new Map<string, Exclude<EntryType, 'directory'>>()
  /** Implied directories, with the time of the first entry in them. */
  readonly #implied = new Map<string, number>()
  readonly #whiteouts = new Set<string>()
  readonly #opaques = new Set<string>()
  #entries = 0
  #bytes = 0
  devices = 0

  constructor(style: MarkStyle, limits: LayerLimits) {
    this.#style = style
    this.#limits = limits
  }

  /** The marks by which this layer changes lower layers. Complete after `rest`. */
  get marks(): LayerMarks {
    return {
      whiteouts: [...this.#whiteouts],
      opaques: [...this.#opaques],
      implied: [...this.#implied.keys()],
    }
  }

  /** The header to unpack for this entry, or undefined to skip the entry and its data. Throws if the entry is unsafe. */
  take(header: TarHeader): TarHeader | undefined {
    this.#count(header)
    const parts = partsOf(header.name)
    const last = parts.pop()
    if (last === undefined) {
      return header.type === 'directory' ? this.#directory('', header) : undefined
    }
    if (parts.some(part => part.startsWith(WHITEOUT))) return undefined
    const parent = this.#follow(parts.join('/'), header.name)
    if (last.startsWith(AUFS_PREFIX) && last !== OPAQUE) return undefined
    this.#imply(parent, header.mtime)
    const path = below(parent, last)
    if (last === OPAQUE) this.#opaques.add(parent)
    else if (last.startsWith(WHITEOUT)) {
      const name = last.slice(WHITEOUT.length)
      if (name === '' || name === '.' || name === '..')
        throw unsafe(header.name, 'is a whiteout without a name')
      this.#whiteouts.add(below(parent, name))
    } else {
      return header.type === 'directory' ? this.#directory(path, header) : this.#other(path, header)
    }
    return undefined
  }

  /** Headers for the end of the archive: implied directories, and marks for overlayfs. */
  rest(): TarHeader[] {
    const headers: TarHeader[] = []
    const isDirectory = (path: string): boolean =>
      path === '' || this.#directories.has(path) || this.#implied.has(path)
    for (const path of this.#opaques) if (!isDirectory(path)) this.#opaques.delete(path)
    const removed = [...this.#whiteouts].filter(path => {
      const type = this.#others.get(path)
      return type === undefined || type === 'device'
    })
    const replaced = removed.filter(isDirectory)
    for (const [path, mtime] of this.#implied) {
      this.#directories.set(path, plain(path, 'directory', mtime))
      headers.push(this.#directories.get(path)!)
    }
    for (const path of replaced) {
      this.#opaques.add(path)
      // This layer removes the lower directory, so the new directory does not inherit its owner and mode.
      this.#implied.delete(path)
    }
    if (this.#style === 'list') return headers
    for (const path of this.#opaques) {
      const directory = this.#directories.get(path)
      // overlayfs cannot mark a root as opaque. The provisioner leaves out the lower layers instead.
      if (!directory || path === '') continue
      const xattrs = new Map([...directory.xattrs, [OPAQUE_XATTR, Buffer.from('y')]])
      headers.push({ ...directory, xattrs })
    }
    for (const path of removed) if (!isDirectory(path)) headers.push(plain(path, 'device', 0))
    return headers
  }

  #count({ size }: TarHeader): void {
    this.#entries++
    this.#bytes += size
    if (this.#entries > this.#limits.entries) throw tooLarge('files', this.#limits.entries)
    if (this.#bytes > this.#limits.bytes) throw tooLarge('bytes', this.#limits.bytes)
  }

  #follow(path: string, name: string): string {
    const found = this.#links.follow(path, 'in root')
    if (typeof found === 'string') return found
    throw unsafe(name, `goes through the symlink '${found.link}', which is part of a loop`)
  }

  #imply(directory: string, mtime: number): void {
    for (
      let path = directory;
      path !== '';
      path = path.slice(0, Math.max(0, path.lastIndexOf('/')))
    ) {
      if (this.#directories.has(path) || this.#implied.has(path)) return
      this.#implied.set(path, mtime)
    }
  }

  #directory(path: string, header: TarHeader): TarHeader {
    const name = path === '' ? './' : `${path}/`
    const directory: TarHeader = { ...header, name, xattrs: allowed(header.xattrs) }
    this.#links.delete(path)
    this.#others.delete(path)
    this.#implied.delete(path)
    this.#directories.set(path, directory)
    return directory
  }

  #other(path: string, header: TarHeader): TarHeader | undefined {
    const type = header.type as Exclude<EntryType, 'directory'>
    const accepted = { ...header, name: path, xattrs: allowed(header.xattrs) }
    if (type === 'link') return this.#hardLink(path, accepted)
    if (type === 'device') this.devices++
    this.#replace(path, type)
    if (type === 'symlink') {
      if (header.linkName === '') throw unsafe(header.name, 'is a symlink with an empty target')
      this.#links.set(path, header.linkName)
    }
    return type === 'device' ? undefined : accepted
  }

  #hardLink(path: string, header: TarHeader): TarHeader | undefined {
    const parts = partsOf(header.linkName)
    const last = parts.pop()
    if (last === undefined) throw unsafe(header.name, 'is a hard link to the root')
    const target = below(this.#follow(parts.join('/'), header.linkName), last)
    const type = this.#others.get(target)
    this.#replace(path, type ?? 'file')
    // A hard link to a symbolic link is a symbolic link too.
    const linkName = this.#links.get(target)
    if (linkName !== undefined) this.#links.set(path, linkName)
    return type === 'device' ? undefined : { ...header, linkName: target }
  }

  #replace(path: string, type: Exclude<EntryType, 'directory'>): void {
    this.#directories.delete(path)
    this.#links.delete(path)
    this.#others.set(path, type)
  }
}

function plain(path: string, type: 'directory' | 'device', mtime: number): TarHeader {
  const [name, mode] = type === 'directory' ? [`${path}/`, 0o755] : [path, 0]
  return { name, type, mode, linkName: '', uid: 0, gid: 0, size: 0, mtime, xattrs: new Map() }
}

const below = (directory: string, name: string): string =>
  directory === '' ? name : `${directory}/${name}`

/** The parts of a name without `.` and empty ones. */
function partsOf(name: string): string[] {
  const parts = name.split('/').filter(part => part !== '' && part !== '.')
  if (parts.includes('..')) throw unsafe(name, "contains '..'")
  return parts
}

const allowed = (xattrs: ReadonlyMap<string, Buffer>): Map<string, Buffer> =>
  new Map([...xattrs].filter(([name]) => XATTRS.test(name)))

const unsafe = (name: string, why: string): UserError =>
  new UserError(
    'invalid_value',
    `the image is not safe to unpack: '${Buffer.from(name, 'latin1').toString().slice(0, 200)}' ${why}`,
  )

const tooLarge = (what: string, limit: number): UserError =>
  new UserError('too_large', `a layer of the image has more than ${limit} ${what}`)
