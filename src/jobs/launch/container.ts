// Converts a job's container to a `ContainerInfo`.

import type { TaskInfo } from '../../framework/framework.ts'
import type { Container, NetworkInfo, Pair, Volume } from '../definition/job.ts'

type ContainerInfo = NonNullable<TaskInfo['container']>

export function containerInfo(container: Container): ContainerInfo {
  const { type, image, network, forcePullImage, parameters, volumes } = container
  const network_infos = networks(container)
  return {
    type,
    volumes: volumes.map(volumeInfo),
    ...(network_infos.length > 0 && { network_infos }),
    ...(type === 'DOCKER'
      ? {
          docker: {
            image,
            network,
            force_pull_image: forcePullImage,
            parameters: [...parameters],
            port_mappings: container.networkInfos.flatMap(portMappings),
          },
        }
      : { mesos: { image: { type: 'DOCKER', docker: { name: image }, cached: !forcePullImage } } }),
  }
}

function networks({ networkInfos, networkName, type, network }: Container) {
  // Only Docker maps ports by itself.
  const described = networkInfos.map(info => ({
    ...(info.name !== undefined && { name: info.name }),
    labels: { labels: [...info.labels] },
    ...(type === 'MESOS' && { port_mappings: portMappings(info) }),
  }))
  if (described.length > 0 || networkName === undefined || network !== 'USER') return described
  return [{ name: networkName }]
}

const portMappings = ({ portMappings: mappings }: NetworkInfo) =>
  mappings.map(({ hostPort, containerPort, protocol }) => ({
    host_port: hostPort,
    container_port: containerPort,
    ...(protocol !== undefined && { protocol }),
  }))

function volumeInfo({ containerPath, hostPath, mode, external }: Volume) {
  const volume = { container_path: containerPath, mode }
  if (!external) return { ...volume, ...(hostPath !== undefined && { host_path: hostPath }) }
  const { name, provider, options } = external
  const parameter = options.map(({ key, value }: Pair) => ({ key, value }))
  const docker_volume = { name, driver: provider, driver_options: { parameter } }
  return { ...volume, source: { type: 'DOCKER_VOLUME' as const, docker_volume } }
}
