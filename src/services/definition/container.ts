// Parses the container of an app.

import { type Container, isOnHost, type Network, type PortMapping } from '../model/app.ts'
import type { AppInput } from './schema.ts'
import type { ReadOptions } from './options.ts'
import { omitUndefined } from './omit-undefined.ts'
import type { Problems } from './problems.ts'
import { readVolumes } from './volumes.ts'

export function readContainer(
  given: AppInput,
  networks: readonly Network[],
  portMappings: readonly PortMapping[] | undefined,
  options: ReadOptions,
  problems: Problems,
): Container | undefined {
  const { container } = given
  if (!container) {
    // A non-host network needs a container, even if the definition has none.
    return isOnHost({ networks })
      ? undefined
      : { type: 'MESOS', portMappings: portMappings ?? [], volumes: [] }
  }
  const { type = 'DOCKER', docker, linuxInfo } = container
  if (container.appc !== undefined) {
    problems.add('/container/appc', 'is not supported: use a Docker or OCI image in docker')
  }
  if (type === 'DOCKER' && !docker) {
    problems.add(
      '/container/docker',
      'must name an image; for a container without one, set "type": "MESOS"',
    )
  }
  if (docker && (docker.image ?? '') === '') {
    problems.add('/container/docker/image', 'must name an image')
  }
  const only = (kind: Container['type'], isGiven: boolean, path: string): void => {
    if (type !== kind && isGiven) {
      problems.add(`/container/${path}`, `must be absent: only containers of type ${kind} have it`)
    }
  }
  only('DOCKER', docker?.privileged === true, 'docker/privileged')
  only('DOCKER', (docker?.parameters ?? []).length > 0, 'docker/parameters')
  only('MESOS', docker?.pullConfig !== undefined, 'docker/pullConfig')
  only('MESOS', linuxInfo !== undefined, 'linuxInfo')
  const secret = docker?.pullConfig?.secret
  if (docker?.pullConfig && (secret === undefined || !given.secrets?.[secret])) {
    problems.rule(
      ['secrets', 'container'],
      '/container/docker/pullConfig/secret',
      'must be one of the names in secrets',
    )
  }
  return omitUndefined({
    type,
    docker: docker && {
      image: docker.image ?? '',
      forcePullImage: docker.forcePullImage ?? false,
      privileged: docker.privileged ?? false,
      parameters: (docker.parameters ?? []).map(({ key = '', value = '' }, i) => {
        if (key === '') problems.add(`/container/docker/parameters(${i})/key`, 'must not be empty')
        return { key, value }
      }),
      ...(secret === undefined ? {} : { pullConfig: { secret } }),
    },
    linuxInfo,
    portMappings,
    volumes: readVolumes(given, options, problems),
  })
}
