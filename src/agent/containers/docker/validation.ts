// Finds the parts of a task's ContainerInfo that the docker command cannot or must not carry out. Pure. Errors that also exist in Mesos use
// Mesos' wording.

import type { ContainerInfo } from '../../../messages/container.ts'
import type { CommandInfo } from '../../../messages/command.ts'
import type { Resource } from '../../../messages/resource.ts'
import type { Volume } from '../../../messages/volume.ts'

/**
 * Options that frameworks may not set, because the agent would lose track of the container or its exit status. All others are allowed:
 * whoever can run Docker containers can become root anyway.
 */
const RESERVED_PARAMETERS: ReadonlySet<string> = new Set([
  'name',
  'rm',
  'restart',
  'cidfile',
  'detach',
  'd',
  'attach',
  'a',
  'sig-proxy',
  'detach-keys',
  'env-file',
  'pull',
])

/** Why Docker cannot run this container. Undefined if Docker can try. */
export function dockerValidationError(
  container: ContainerInfo,
  command: CommandInfo | undefined,
  resources: readonly Resource[],
): string | undefined {
  const { docker, network_infos: networks = [] } = container
  if (!docker) return 'No docker info found in container info'
  if (docker.image === '' || docker.image.startsWith('-') || /[\s\0]/.test(docker.image)) {
    return `'${docker.image}' is not a valid image name`
  }
  const isShell = command?.shell !== false
  if (isShell && !command?.value) return 'Shell specified but no command value provided'
  return (
    networkError(container) ??
    portsError(docker, resources) ??
    docker.parameters?.map(({ key }) => parameterError(key)).find(why => why !== undefined) ??
    container.volumes?.map(volumeError).find(why => why !== undefined) ??
    (networks.length > 1 ? 'Multiple network infos are not supported' : undefined) ??
    unsupportedFieldError(container)
  )
}

function networkError({ docker, hostname, network_infos: networks = [] }: ContainerInfo) {
  const { network = 'HOST' } = docker!
  if (network === 'HOST' && hostname !== undefined)
    return 'Unable to set hostname with host network mode'
  if (network !== 'USER') return undefined
  if (networks.length === 0) return 'No network info found in container info'
  const name = networks[0]?.name
  return name ? undefined : 'No network name found in network info'
}

function portsError(
  { network = 'HOST', port_mappings: mappings = [] }: NonNullable<ContainerInfo['docker']>,
  resources: readonly Resource[],
): string | undefined {
  if (mappings.length === 0) return undefined
  if (network === 'HOST' || network === 'NONE') {
    return 'Port mappings are only supported for bridge and user-defined networks'
  }
  const ranges = resources
    .filter(({ name }) => name === 'ports')
    .flatMap(resource => resource.ranges?.range ?? [])
  if (ranges.length === 0) return 'Port mappings require port resources'
  for (const { host_port: port, protocol } of mappings) {
    if (!ranges.some(({ begin, end }) => port >= begin && port <= end)) {
      return `Port [${port}] not included in resources`
    }
    if (protocol !== undefined && !/^(tcp|udp)$/i.test(protocol)) {
      return `Protocol '${protocol}' is not supported for port mappings`
    }
  }
  return undefined
}

function parameterError(key: string): string | undefined {
  if (!/^[a-zA-Z][\w-]*$/.test(key)) return `'${key}' is not a valid Docker parameter name`
  return RESERVED_PARAMETERS.has(key)
    ? `the Docker parameter '${key}' is reserved for the agent`
    : undefined
}

function volumeError({ container_path, host_path, image, source }: Volume): string | undefined {
  if (image) return 'volumes from images are not supported by Docker'
  const name =
    source?.docker_volume?.name ??
    source?.host_path?.path ??
    source?.sandbox_path?.path ??
    host_path
  for (const path of [container_path, name ?? 'x']) {
    // A colon would start the next field of the option.
    if (path === '' || /[:\0\n]/.test(path))
      return `invalid volume path '${path}': it must not be empty, or contain a colon, NUL or newline`
    if (path.split('/').includes('..')) return `the volume path '${path}' must not contain '..'`
  }
  switch (source?.type) {
    case undefined:
    case 'HOST_PATH':
      return undefined
    case 'DOCKER_VOLUME':
      if (source.docker_volume?.name.includes('/'))
        return `'${source.docker_volume.name}' is not a valid volume name`
      return source.docker_volume?.driver_options?.parameter?.length
        ? 'volume driver options are not supported'
        : undefined
    case 'SANDBOX_PATH':
      if (source.sandbox_path?.type === 'PARENT') break
      return undefined
    default:
  }
  return `volumes of type ${source?.type} are not supported for Docker containers`
}

function unsupportedFieldError(container: ContainerInfo): string | undefined {
  if (container.tty_info) return 'terminals (tty_info) are not supported for Docker containers'
  if (container.rlimit_info)
    return "rlimit_info is not supported for Docker containers; use the Docker parameter 'ulimit'"
  if (container.linux_info)
    return 'linux_info is not supported for Docker containers; use Docker parameters'
  return undefined
}
