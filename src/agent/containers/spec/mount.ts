// Mounts of a container, and their mount points.

import { posix } from 'node:path'
import { UserError } from '../../../base/errors.ts'

/** An absolute path in the container's root file system, or a relative one in its sandbox; without `.`, `..` and `//`. */
export interface MountPoint {
  readonly in: 'root' | 'sandbox'
  readonly path: string
}

/** A directory or file of the host that the container sees at another place. */
interface Bind {
  readonly kind: 'bind'
  readonly isFile?: boolean
  /** Absolute path on the host. */
  readonly source: string
  /** A path below `source` that is mounted instead. Missing parts are created; none may be a symbolic link. */
  readonly below?: string
  readonly at: MountPoint
  /** A read-only bind hides other mounts below the source, since they would stay writable. */
  readonly isReadOnly: boolean
}

/** A new file system. */
interface FileSystem {
  readonly kind: 'fs'
  readonly type: 'tmpfs' | 'proc' | 'devpts'
  readonly options: string
  readonly at: MountPoint
}

export type Mount = Bind | FileSystem

export const inRoot = (path: string): MountPoint => ({ in: 'root', path })
const inSandbox = (path: string): MountPoint => ({ in: 'sandbox', path })

/** The place of a `container_path`. Throws a `UserError` if the path could lead out of the root file system or the sandbox. */
export function parseMountPoint(containerPath: string): MountPoint {
  const path = normalizePath(containerPath)
  if (path.startsWith('/')) return inRoot(path)
  return inSandbox(path)
}

/** The path without `.`, `//` and a slash at the end. Throws a `UserError` for any `..`, also where it would do no harm. */
export function normalizePath(path: string): string {
  if (path === '' || path.includes('\0')) throw invalid(path, 'is empty or contains NUL')
  if (path.split('/').includes('..')) throw invalid(path, "contains '..'")
  const clean = posix.normalize(path).replace(/(?<=.)\/$/, '')
  if (clean === '.' || clean === '/') throw invalid(path, "must not be '.' or '/'")
  return clean
}

const invalid = (path: string, why: string): UserError =>
  new UserError('invalid_value', `the path '${path}' of a volume ${why}`)
