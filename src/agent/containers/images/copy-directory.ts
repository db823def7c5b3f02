// Copies a directory of a provisioned image, to seed a persistent volume.

import { run } from '../../machine/processes/run-program.ts'
import { findProgram } from '../../machine/programs.ts'
import type { Overlay } from '../spec/container.ts'

// Arguments: rootfs, path, target, and for overlayfs its directory and options. Links in the path
// are not followed, since they could lead out of the image. Files lose their setuid and setgid
// bits and their capabilities, since accounts of the host may reach a volume.
const SCRIPT = `
if [ "$4" ]; then
  cd -P "$4" && LIBMOUNT_FORCE_MOUNT2=always "$0" -c -t overlay -o "$5" overlay "$1" || exit
fi
cd -P "$1" || exit
wanted=$PWD$2
cd -P "$wanted" 2>/dev/null && [ "$PWD" = "$wanted" ] || exit 0
cp -RP --preserve=mode,ownership,timestamps,links . "$3" &&
  find "$3" -type f -perm /6000 -exec chmod ug-s {} +
`

/**
 * Gives `target` the files, owner and mode of `path`, which is absolute and normalized. Does nothing
 * if the image has no such directory. The container must not have started.
 */
export function copyDirectory(
  { rootfs, overlay }: { readonly rootfs: string; readonly overlay?: Overlay | undefined },
  path: string,
  target: string,
): Promise<void> {
  const program = (name: string): string => findProgram(name, 'images')
  const layers = overlay ? [overlay.directory, overlay.options] : []
  const script = ['/bin/sh', '-c', SCRIPT, program('mount'), rootfs, path, target, ...layers]
  // The layers are mounted in a namespace that ends with the script.
  return run(program('unshare'), '--mount', '--propagation=private', ...script)
}
