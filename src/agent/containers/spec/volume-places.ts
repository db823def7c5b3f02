// Paths at which volumes must not be mounted. When volumes are mounted, the container's init and the programs that drop privileges still
// run as root. A volume that covers a program or file that they use would let a framework run its own code as root.

import { UserError } from '../../../base/errors.ts'

/** Forbidden in a container's own root file system: devices, the programs in /dev/.mesos, and the kernel's files. */
const IN_ROOT: readonly string[] = ['/dev', '/proc', '/sys']
/** Allowed nevertheless: these directories are for containers to write to. */
const FREE: readonly string[] = ['/dev/shm', '/dev/mqueue']

/** Forbidden in a container that shares the machine's files: also the machine's programs and their configuration. */
const ON_MACHINE: readonly string[] = [
  ...IN_ROOT,
  '/bin',
  '/sbin',
  '/lib',
  '/lib32',
  '/lib64',
  '/libx32',
  '/usr',
  '/etc',
  '/run',
  '/nix',
  '/gnu',
]

const isIn = (path: string, directories: readonly string[]): boolean =>
  directories.some(directory => path === directory || path.startsWith(`${directory}/`))

/** Throws a `UserError` if a volume may not be mounted at `path`, an absolute path whose symbolic links are already resolved. */
export function requireFree(path: string, isMachines: boolean): void {
  if (isIn(path, FREE) || !isIn(path, isMachines ? ON_MACHINE : IN_ROOT)) return
  throw new UserError('not_permitted', `a volume must not be mounted at '${path}'`)
}
