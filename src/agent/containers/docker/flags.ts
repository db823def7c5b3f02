// The agent's flags about containerizers and Docker, in Mesos' spelling. `--sandbox_directory`, `--cgroups_enable_cfs` and
// `--cgroups_hierarchy` apply to Docker containers too.

import { hours } from '../../../base/duration.ts'
import { UserError } from '../../../base/errors.ts'
import { defineFlags, flag, type FlagValues } from '../../../base/flags.ts'
import { containerizersOf, parseContainerizers } from '../spec/containerizer-names.ts'

const group = 'Docker'

export const dockerFlags = defineFlags({
  containerizers: flag.string({
    group,
    default: 'mesos',
    help: 'Containerizers, joined by commas. docker runs containers of type DOCKER by the docker command; mesos runs all others.',
    example: 'docker,mesos',
    validate: text => {
      const parsed = parseContainerizers(text)
      return typeof parsed === 'string' ? parsed : undefined
    },
  }),
  docker: flag.string({
    group,
    default: 'docker',
    help: "The docker command: a path, or a name that is looked up in the agent's PATH.",
  }),
  docker_socket: flag.path({
    group,
    default: '/var/run/docker.sock',
    help: "Docker's socket on this machine.",
  }),
  docker_config: flag.json(readConfig, {
    group,
    secret: true,
    help: "The docker command's config.json, with the credentials of registries: JSON, or the path of a file with it. The agent also uses these credentials for images that it fetches itself.",
    example: '/etc/mesos/docker.json',
  }),
  docker_remove_delay: flag.duration({
    group,
    default: hours(6),
    min: 0,
    help: 'How long Docker keeps a container after its end, so that people can inspect it.',
  }),
  docker_stop_timeout: flag.duration({
    group,
    default: 0,
    min: 0,
    help: 'Grace period for killed Docker tasks, unless the task or the kill has its own. 0: the same as for other tasks.',
  }),
  docker_kill_orphans: flag.boolean({
    group,
    default: true,
    help: 'When the agent starts, end containers that earlier agents of this work directory left behind and no checkpoint names.',
  }),
})

export type DockerFlags = FlagValues<typeof dockerFlags>

/** Refuses flags for Docker if the containerizer is not used. `docker_config` is allowed nevertheless if the agent fetches images itself. */
export function dockerErrors(flags: DockerFlags, fetchesImages: boolean): string[] {
  if (containerizersOf(flags.containerizers).has('docker')) return []
  return (Object.keys(dockerFlags) as (keyof DockerFlags)[])
    .filter(name => name !== 'containerizers' && flags[name] !== dockerFlags[name].default)
    .filter(name => name !== 'docker_config' || !fetchesImages)
    .map(
      name => `Flag '--${name}' is for the containerizer 'docker', which --containerizers has not.`,
    )
}

function readConfig(json: unknown): Readonly<Record<string, unknown>> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    throw new UserError('invalid_value', 'it is not a JSON object')
  }
  return json as Record<string, unknown>
}
