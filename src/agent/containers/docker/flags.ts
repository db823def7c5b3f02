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
    help: 'Comma-separated list of containerizers. docker runs containers of type DOCKER with the docker command; mesos runs all others.',
    example: 'docker,mesos',
    validate: text => {
      const parsed = parseContainerizers(text)
      return typeof parsed === 'string' ? parsed : undefined
    },
  }),
  docker: flag.string({
    group,
    default: 'docker',
    help: "Path of the docker command, or a name to look up in the agent's PATH.",
  }),
  docker_socket: flag.path({
    group,
    default: '/var/run/docker.sock',
    help: "Path of the Docker daemon's socket.",
  }),
  docker_config: flag.json(readConfig, {
    group,
    secret: true,
    help: 'Docker config.json with registry credentials, as JSON or as the path of a file. Also used for images that the agent pulls itself.',
    example: '/etc/mesos/docker.json',
  }),
  docker_remove_delay: flag.duration({
    group,
    default: hours(6),
    min: 0,
    help: 'How long to retain an exited Docker container for inspection before removing it.',
  }),
  docker_stop_timeout: flag.duration({
    group,
    default: 0,
    min: 0,
    help: 'Grace period for killing Docker tasks, unless the task or the kill request sets one. 0 uses the same default as other tasks.',
  }),
  docker_kill_orphans: flag.boolean({
    group,
    default: true,
    help: 'Kill orphaned Docker containers at start-up: those that an earlier agent of this work directory left and no checkpoint lists.',
  }),
})

export type DockerFlags = FlagValues<typeof dockerFlags>

/** Refuses flags for Docker if the containerizer is not used. `docker_config` is allowed nevertheless if the agent fetches images itself. */
export function dockerErrors(flags: DockerFlags, fetchesImages: boolean): string[] {
  if (containerizersOf(flags.containerizers).has('docker')) return []
  return (Object.keys(dockerFlags) as (keyof DockerFlags)[])
    .filter(name => name !== 'containerizers' && flags[name] !== dockerFlags[name].default)
    .filter(name => name !== 'docker_config' || !fetchesImages)
    .map(name => `Flag '--${name}' requires 'docker' in --containerizers.`)
}

function readConfig(json: unknown): Readonly<Record<string, unknown>> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    throw new UserError('invalid_value', 'expected a JSON object')
  }
  return json as Record<string, unknown>
}
