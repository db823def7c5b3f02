// Removes the values of secrets from descriptions that everybody may see.

import { redactUrl } from '../base/redact-url.ts'
import type { HealthCheck } from './check.ts'
import type { CommandInfo } from './command.ts'
import type { ContainerInfo } from './container.ts'
import type { Secret } from './values.ts'
import type { Image } from './volume.ts'

/** The container without the values of its secrets. Their names and places stay. */
export function withoutSecrets(container: ContainerInfo): ContainerInfo {
  const { volumes, mesos } = container
  return {
    ...container,
    ...(mesos?.image && { mesos: { ...mesos, image: withoutCredentials(mesos.image) } }),
    ...(volumes && {
      volumes: volumes.map(volume => {
        const { source } = volume
        if (!source?.secret) return volume
        return { ...volume, source: { ...source, secret: withoutValue(source.secret) } }
      }),
    }),
  }
}

function withoutValue(secret: Secret): Secret {
  const { value: _, ...rest } = secret
  return rest
}

/** The image without the credentials for its registry. */
function withoutCredentials(image: Image): Image {
  if (!image.docker) return image
  const { config, credential: _, ...docker } = image.docker
  return { ...image, docker: { ...docker, ...(config && { config: withoutValue(config) }) } }
}

/** The command without the values of secrets in its environment, and without passwords and signatures in its URIs. */
export function withoutCommandSecrets(command: CommandInfo): CommandInfo {
  const { environment, uris } = command
  return {
    ...command,
    ...(uris && { uris: uris.map(uri => ({ ...uri, value: redactUrl(uri.value) })) }),
    ...(environment?.variables && {
      environment: {
        ...environment,
        variables: environment.variables.map(variable => {
          const { secret } = variable
          return secret ? { ...variable, secret: withoutValue(secret) } : variable
        }),
      },
    }),
  }
}

/** The check without the values of secrets in the environment of its command. */
export function withoutCheckSecrets(check: HealthCheck): HealthCheck {
  const { command } = check
  return command ? { ...check, command: withoutCommandSecrets(command) } : check
}
