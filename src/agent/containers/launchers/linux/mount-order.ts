// The mounts of a container under the linux launcher, in their order. The container's init makes them (mount-script.ts).

import { posix } from 'node:path'
import type { ContainerConfig } from '../../spec/container.ts'
import type { LaunchPlan, Root, Secret } from '../../spec/launch-plan.ts'
import type { Mount, MountPoint } from '../../spec/mount.ts'

/** One mount, as arguments of the script. */
export type MountArgs = readonly [
  kind: 'bind' | 'file' | 'fs' | 'mask' | 'overlay' | 'ram' | 'secret' | 'unram',
  source: string,
  below: string,
  base: string,
  path: string,
  makes: 'make' | '',
  options: string,
]

/** For binds that keep the options of their source: nothing is remounted. */
const AS_IS = ''
const READ_ONLY = 'ro'
/** The toolbox may lie on a file system that allows no devices and no programs. The container sees it with both, but cannot write to it. */
const TOOLBOX_OPTIONS = 'ro,dev,exec,nosuid'

/**
 * All mounts of a container, in an order in which none hides another: a directory comes before what is mounted inside it, the sandbox is
 * complete before it is mounted at a second place, and a root file system has its own mounts before volumes are added.
 */
export function orderedMounts(
  plan: LaunchPlan,
  config: Pick<ContainerConfig, 'sandbox'> & { readonly secretsDir: string },
): MountArgs[] {
  const words = (mount: Mount): MountArgs => mountArgsOf(mount, config.sandbox, plan.root?.path)
  const sorted = (where: MountPoint['in']): Mount[] =>
    plan.mounts
      .filter(({ at }) => at.in === where)
      .toSorted((one, other) => depth(one.at) - depth(other.at))
  const [before, after] = secretWords(plan.secrets, config.secretsDir)
  return [
    ...before,
    ...sorted('sandbox').map(words),
    ...(plan.root ? rootWords(plan.root, plan, config.sandbox) : []),
    ...sorted('root').map(words),
    ...after,
  ]
}

const depth = ({ path }: MountPoint): number => path.split('/').length

/** `rootfs`: undefined if the container shares the host's. */
export function mountArgsOf(mount: Mount, sandbox: string, rootfs: string | undefined): MountArgs {
  const { at } = mount
  // Mount points are made in sandboxes and in root file systems of containers, but never on the host.
  const isMachines = at.in === 'root' && rootfs === undefined
  const base = at.in === 'sandbox' ? sandbox : (rootfs ?? '/')
  const path = posix.join('/', at.path)
  const makes = isMachines ? '' : 'make'
  if (mount.kind === 'fs') {
    // On the host the path comes from an isolator, not from a framework, so links in the path may be followed.
    const [below, rest] = isMachines ? [at.path, ''] : [base, path]
    return ['fs', mount.type, '', below, rest, makes, mount.options]
  }
  const { source, below = '', isFile = false, isReadOnly } = mount
  return [
    isFile ? 'file' : 'bind',
    source,
    below,
    base,
    path,
    makes,
    isReadOnly ? READ_ONLY : AS_IS,
  ]
}

/**
 * Mounts for secrets, which come before and after all others. First a file system in memory is mounted that has the secrets as files.
 * They are then bound to their places as other files are. At the end that file system is unmounted, and only the bound files are left.
 */
function secretWords(
  secrets: readonly Secret[],
  directory: string,
): readonly [readonly MountArgs[], readonly MountArgs[]] {
  if (secrets.length === 0) return [[], []]
  const files = secrets.map(({ path, data, owner }, index): MountArgs => {
    const of = owner ? `${owner.uid}:${owner.gid}` : ''
    return ['secret', `${directory}/${index}`, of, '', path, '', String(data.length)]
  })
  return [
    [['ram', directory, '', '', 'secrets', '', ''], ...files],
    [['unram', directory, '', '', 'secrets', '', '']],
  ]
}

/** Mounts that every root file system gets, so that programs can run in it. */
function rootWords(root: Root, plan: LaunchPlan, sandbox: string): MountArgs[] {
  const { path: rootfs, toolbox } = root
  const at = (kind: MountArgs[0], source: string, path: string, options: string): MountArgs => [
    kind,
    source,
    '',
    rootfs,
    path,
    'make',
    options,
  ]
  return [
    // The kernel accepts only a mount point as a new root.
    root.overlay
      ? ['overlay', root.overlay.directory, '', rootfs, '', '', root.overlay.options]
      : ['bind', rootfs, '', rootfs, '', '', AS_IS],
    at('bind', toolbox.directory, '/dev', TOOLBOX_OPTIONS),
    at('fs', 'devpts', '/dev/pts', 'newinstance,ptmxmode=0666,mode=0620'),
    at('bind', '/dev/shm', '/dev/shm', AS_IS),
    plan.namespaces.has('pid')
      ? at('fs', 'proc', '/proc', 'nosuid,nodev,noexec')
      : at('bind', '/proc', '/proc', AS_IS),
    at('mask', '', '/proc', AS_IS),
    // A new sysfs shows the network interfaces of the container. A bound one would show the host's.
    plan.network
      ? at('fs', 'sysfs', '/sys', 'ro,nosuid,nodev,noexec')
      : at('bind', '/sys', '/sys', READ_ONLY),
    ...toolbox.networkFiles.map(path => at('file', path, path, READ_ONLY)),
    at('bind', sandbox, root.sandbox, AS_IS),
  ]
}
