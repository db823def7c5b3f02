// The agent's flags for container images, named as in Mesos.

import { defineFlags, type FlagValues, flag } from '../../../base/flags.ts'
import type { IsolationFlags } from '../spec/isolation-flags.ts'
import { parseIsolation } from '../spec/isolation.ts'
import type { DockerFlags } from '../docker/flags.ts'
import { readGcConfig } from './image-gc.ts'
import { DOCKER_HUB, validateRegistryUrl } from './registry-url.ts'

const group = 'Images'

export const BACKENDS = ['overlay', 'copy'] as const
export type Backend = (typeof BACKENDS)[number]

export const imageFlags = defineFlags({
  image_providers: flag.string({
    group,
    help: "Image types that containers may use as their root file system. Only 'docker' is supported. Requires the isolators filesystem/linux and docker/runtime.",
    example: 'docker',
    validate: text => (text === 'docker' ? undefined : `'${text}' is not supported; use 'docker'`),
  }),
  docker_registry: flag.string({
    group,
    help: 'URL of the default registry, or a directory of images. The directory holds archives NAME:TAG.tar as written by `docker save`, and OCI image layouts (a directory NAME:TAG, or an archive). Names with slashes map to subdirectories.',
    example: '/var/lib/images',
    defaultText: `${DOCKER_HUB}, Docker Hub`,
    validate: text =>
      isUrl(text)
        ? validateRegistryUrl(text)
        : text.startsWith('/')
          ? undefined
          : `'${text}' is neither a URL nor an absolute path`,
  }),
  docker_store_dir: flag.path({
    group,
    help: 'Directory for unpacked image layers. Agents cannot share it.',
    defaultText: '<work_dir>/store/docker',
  }),
  image_provisioner_backend: flag.choice(BACKENDS, {
    group,
    help: 'How a root file system is built from image layers. overlay: mount them with overlayfs (fast). copy: copy them.',
    defaultText: 'overlay if the kernel and the file system of --work_dir support it, else copy',
  }),
  docker_ignore_runtime: flag.boolean({
    group,
    default: false,
    help: "Use only an image's files, and ignore its Entrypoint, Cmd, Env and WorkingDir.",
  }),
  image_gc_config: flag.json(readGcConfig, {
    group,
    help: 'Garbage collection of unused images: the fraction of the disk to keep free, the check interval, and images to exclude. By default images are never removed.',
    example:
      '{"image_disk_headroom":0.1,"image_disk_watch_interval":{"nanoseconds":3600000000000},"excluded_images":[]}',
  }),
})

export type ImageFlags = FlagValues<typeof imageFlags>
/** The flag with the credentials of registries. */
export type Credentials = Partial<Pick<DockerFlags, 'docker_config'>>

export const isUrl = (text: string): boolean => /^\w+:\/\//.test(text)

/** Errors in the combination of these flags with `--isolation`. */
export function imageErrors(flags: ImageFlags & IsolationFlags): string[] {
  const isolation = parseIsolation(flags.isolation)
  if (typeof isolation === 'string') return []
  const errors: string[] = []
  if (flags.image_providers === undefined) {
    for (const name of Object.keys(imageFlags) as (keyof ImageFlags)[]) {
      if (flags[name] === imageFlags[name].default) continue
      errors.push(`Flag '--${name}' requires '--image_providers'.`)
    }
    if (isolation.has('docker/runtime')) {
      errors.push("Flag '--isolation': the isolator 'docker/runtime' needs '--image_providers'.")
    }
    return errors
  }
  for (const name of ['filesystem/linux', 'docker/runtime'] as const) {
    if (isolation.has(name)) continue
    errors.push(`Flag '--image_providers': images need the isolator '${name}'.`)
  }
  return errors
}
