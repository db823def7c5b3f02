// The flags of mesos-execute about the container of its task, and the ContainerInfo that they describe. Pure.

import { parseReference } from '../../agent/containers/spec/image-reference.ts'
import { messageOf } from '../../base/errors.ts'
import { defineFlags, flag, type FlagValues } from '../../base/flags.ts'
import type { CommandInfo } from '../../messages/command.ts'
import type { ContainerInfo } from '../../messages/container.ts'

export const containerFlags = defineFlags({
  containerizer: flag.choice(['mesos', 'docker'] as const, {
    default: 'mesos',
    help: 'Containerizer that runs the task. docker requires --docker_image.',
  }),
  docker_image: flag.string({
    help: "Image to run the command in. With --no-shell or --containerizer=docker, --command may be omitted to run the image's default command.",
    example: 'busybox:1.36',
    validate: validateImage,
  }),
  networks: flag.list({
    help: 'Networks that the container joins. With --containerizer=docker, only one: host, bridge, none or a user-defined network.',
    example: 'bridge',
  }),
  tty: flag.boolean({
    help: "Allocate a terminal, which 'mesos task attach' can connect to.",
  }),
})

export type ContainerFlags = FlagValues<typeof containerFlags>

/** Errors in the combination of these flags. */
export function containerErrors({
  containerizer,
  docker_image,
  networks = [],
  tty,
}: ContainerFlags) {
  if (containerizer === 'mesos') return []
  const errors: string[] = []
  if (docker_image === undefined) errors.push("'--containerizer=docker' requires '--docker_image'.")
  if (networks.length > 1) errors.push("'--containerizer=docker' supports only one network.")
  if (tty) errors.push("'--containerizer=docker' does not support '--tty'.")
  return errors
}

/** Undefined if the flags ask for nothing special. */
export function containerOf(flags: ContainerFlags): ContainerInfo | undefined {
  const { containerizer, docker_image: image, networks = [], tty } = flags
  if (containerizer === 'docker') {
    const [name = 'host'] = networks
    const network = (['HOST', 'BRIDGE', 'NONE'] as const).find(each => each.toLowerCase() === name)
    return {
      type: 'DOCKER',
      docker: { image: image ?? '', network: network ?? 'USER' },
      ...(network === undefined && { network_infos: [{ name }] }),
    }
  }
  if (image === undefined && networks.length === 0 && !tty) return undefined
  return {
    type: 'MESOS',
    ...(image !== undefined && { mesos: { image: { type: 'DOCKER', docker: { name: image } } } }),
    ...(networks.length > 0 && { network_infos: networks.map(name => ({ name })) }),
    ...(tty && { tty_info: {} }),
  }
}

/** A command without a shell. For Docker, `arguments` omits the program's name; for the Mesos containerizer the name comes first. */
export function execCommandOf(
  command: string | undefined,
  { containerizer }: ContainerFlags,
): CommandInfo {
  const words = (command ?? '').split(/\s+/).filter(word => word !== '')
  if (words.length === 0) return { shell: false }
  if (containerizer === 'mesos') return { shell: false, value: words[0]!, arguments: words }
  return { shell: false, value: words[0]!, arguments: words.slice(1) }
}

function validateImage(text: string): string | undefined {
  try {
    parseReference(text)
    return undefined
  } catch (error) {
    return messageOf(error)
  }
}
