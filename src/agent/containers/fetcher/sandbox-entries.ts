// Decides which entries of archives are unpacked into a sandbox. Pure: `take` gets the entries of all archives for one sandbox, one
// by one, and returns the header that tar(1) gets instead.
//
// - A name, absolute or not, is a path below the sandbox. A name with `..` is refused.
// - A name that leads through an unpacked link is replaced by the name to which the link leads. It is refused if that is outside of the
//   sandbox. The links themselves may lead anywhere: the task follows them with its own rights.
// - A hard link names a file that was unpacked before.
// - Devices, owners and setuid bits are left out.

import { UserError } from '../../../base/errors.ts'
import { Links } from '../images/links.ts'
import type { TarHeader } from '../images/tar.ts'

export interface ArchiveLimits {
  readonly entries: number
  readonly bytes: number
}

const PERMISSIONS = 0o777
/** The agent writes the task's output to these files. */
const LOG_FILES: readonly string[] = ['stdout', 'stderr']

/** Permissions that every directory gets: tar(1) must be able to write into it, and an agent without root must be able to remove it. */
const OWNER_RWX = 0o700

export class SandboxEntries {
  readonly #limits: ArchiveLimits
  readonly #links = new Links()
  #entries = 0
  #bytes = 0

  constructor(limits: ArchiveLimits) {
    this.#limits = limits
  }

  /** The header to unpack for this entry, or undefined to leave it out. Throws a `UserError` if the entry is unsafe or too large. */
  take(header: TarHeader): TarHeader | undefined {
    const { type, size } = header
    this.#entries++
    const { entries: max } = this.#limits
    if (this.#entries > max) throw refused(`has more than ${max} files`)
    this.count(size)
    const name = this.resolve(header.name)
    if (type === 'device' || name === '') return undefined
    const mode =
      type === 'directory' ? (header.mode & PERMISSIONS) | OWNER_RWX : header.mode & PERMISSIONS
    const plain = { ...header, name, mode, uid: 0, gid: 0, xattrs: new Map<string, Buffer>() }
    if (type === 'link') return this.#hardLink(plain)
    this.#links.delete(name)
    if (type === 'symlink') this.#links.set(name, header.linkName)
    return plain
  }

  #hardLink(header: TarHeader): TarHeader {
    const { name } = header
    const linkName = this.resolve(header.linkName)
    // A hard link to a symbolic link is a symbolic link too.
    const target = this.#links.get(linkName)
    if (target === undefined) this.#links.delete(name)
    else this.#links.set(name, target)
    return { ...header, linkName }
  }

  /** Counts bytes. Throws a `UserError` above the limit. */
  count(bytes: number): void {
    this.#bytes += bytes
    const { bytes: max } = this.#limits
    if (this.#bytes > max)
      throw refused(`is larger than ${max} bytes when extracted (--fetcher_size_limit)`)
  }

  /** Turns a name into a path below the sandbox that leads through no link. Empty: the sandbox itself. */
  resolve(path: string): string {
    const parts = path.split('/').filter(part => part !== '' && part !== '.')
    if (parts.includes('..')) throw refused(`has an entry '${shown(path)}' that contains '..'`)
    const last = parts.pop()
    if (last === undefined) return ''
    const parent = this.#links.follow(parts.join('/'), 'below')
    if (typeof parent !== 'string') {
      throw refused(`has an entry '${shown(path)}' that leaves the sandbox through a symlink`)
    }
    const name = parent === '' ? last : `${parent}/${last}`
    if (LOG_FILES.includes(name)) {
      throw refused(`has an entry '${shown(path)}' that would overwrite the task's log file`)
    }
    return name
  }
}

const shown = (path: string): string => Buffer.from(path, 'latin1').toString().slice(0, 200)

const refused = (reason: string): UserError =>
  new UserError('invalid_value', `the archive ${reason}`)
