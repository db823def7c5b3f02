// Patches copies of the host's executables so that they read nothing from the root file system that they run in.
//
// These programs run as root inside images. An image could contain an /etc/ld.so.preload for their loader, modules for the C
// library named in its /etc/nsswitch.conf, and an /etc/passwd in which the account '65534' is root.
//
// So the paths of such files are replaced by that of /dev/null, in the copies (toolbox.ts) of the programs, of their loader and of their
// libraries. /dev/null is empty, and is the toolbox's own. The loader's default directories of libraries are replaced by /dev, where it
// finds none. Every replacement is as long as what it replaces, so that no offset in the file changes.

/** Configuration files of the system, and the sockets of nscd. */
const FILES: readonly string[] = [
  '/etc/ld.so.preload',
  '/etc/ld.so.cache',
  '/etc/ld-musl-',
  '/etc/nsswitch.conf',
  '/etc/passwd',
  '/etc/group',
  '/etc/shadow',
  '/etc/selinux/config',
  '/etc/mtab',
  '/etc/fstab',
  '/run/mount/utab',
  '/var/run/nscd/socket',
  '/run/nscd/socket',
]
const NOTHING = '/dev/null'
/** When a program copies a path, compilers split the path into register-sized pieces. So only the first piece is searched for. */
const REGISTER = 16

/** Directories of libraries, as they are written in a loader: with a trailing slash. */
const LIBRARIES = /\/(?:usr\/)?(?:local\/)?lib(?:x?32|64)?\/(?:[\w.-]+\/)*\0/g
const DEV = '/dev'

/** Returns the changed copy of a program, loader or library. */
export function patchExecutable(program: Buffer): Buffer {
  let text = program.toString('latin1')
  for (const file of FILES) {
    const beginning = file.slice(0, REGISTER)
    text = text.replaceAll(beginning, NOTHING.padEnd(beginning.length, '\0'))
  }
  text = text.replace(LIBRARIES, path => `${DEV.padEnd(path.length - 1, '/')}\0`)
  return Buffer.from(text, 'latin1')
}
