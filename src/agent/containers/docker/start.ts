// Assembles the Docker containerizer in front of the inner one, and checks that Docker answers.

import type { Clock } from '../../../actors/clock.ts'
import { type MetricsScope, timedBy } from '../../../actors/metrics.ts'
import { UserError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import type { IsolationFlags } from '../spec/isolation-flags.ts'
import { cpuIsolator } from '../isolators/cgroups-cpu.ts'
import { memoryIsolator } from '../isolators/cgroups-mem.ts'
import { blkioIsolator } from '../isolators/cgroups-pids-cpuset-blkio.ts'
import type { SandboxFetch } from '../spec/processes.ts'
import type { DefaultContainerFlags } from '../spec/default-container.ts'
import type { Processes } from '../spec/processes.ts'
import type { Resume } from '../spec/local-actor.ts'
import type { VolumeUse } from '../spec/volume-use.ts'
import { DockerCgroups } from './docker-cgroups.ts'
import { commandEnvironment, DockerCommand, findCommand } from './docker-command.ts'
import { DockerContainerizer } from './docker-containerizer.ts'
import { DockerRecords } from './docker-records.ts'
import { errorSummary } from './docker-state.ts'
import type { DockerFlags } from './flags.ts'
import { containerizersOf } from '../spec/containerizer-names.ts'
import { ImagePulls } from './image-pulls.ts'
import { DockerQueries } from './docker-queries.ts'
import { Removals } from './removals.ts'

const VERSION_TIMEOUT_MS = 30_000

export type Closable = Processes & { close(): Promise<void> }

export interface DockerStart {
  readonly flags: DockerFlags & IsolationFlags & DefaultContainerFlags
  readonly runtimeDir: string
  readonly volumes: VolumeUse
  readonly token: string
  readonly machineBytes: number
  /** The agent's PATH. */
  readonly path: string
  readonly metrics?: Pick<MetricsScope, 'timing'>
  readonly resume?: Resume
  readonly clock: Clock
  readonly log: Logger
  /** Fills sandboxes before a launch. */
  readonly fetch?: SandboxFetch
  /** Starts the containerizer for all other containers. */
  readonly inner: () => Promise<Closable>
}

/** Rejects with a `UserError` if `--containerizers` names docker and Docker does not respond. Nothing has been started then. */
export async function startDocker(start: DockerStart): Promise<Closable> {
  const { flags, runtimeDir, token, machineBytes, path, clock, log, inner } = start
  if (!containerizersOf(flags.containerizers).has('docker')) return inner()
  const program = findCommand(flags.docker, path)
  if (program === undefined) {
    throw new UserError('not_found', `The Docker command '${flags.docker}' was not found.`, {
      hint: "Set '--docker' to its path, or remove docker from '--containerizers'.",
    })
  }
  const records = new DockerRecords(runtimeDir, token)
  const config = flags.docker_config
  if (config) records.config(config)
  const docker = new DockerCommand(
    [
      program,
      '--host',
      `unix://${flags.docker_socket}`,
      ...(config ? ['--config', records.configDir] : []),
    ],
    commandEnvironment(path),
  )
  const { ok, stdout, stderr } = await docker.run(['version', '--format={{.Server.Version}}'], {
    timeoutMs: VERSION_TIMEOUT_MS,
  })
  if (!ok || !/^\d+\./.test(stdout)) {
    throw new UserError('unavailable', `Cannot connect to Docker: ${errorSummary(stderr)}`, {
      hint: "Start the Docker daemon, set '--docker_socket' to its socket, or remove docker from '--containerizers'.",
    })
  }
  log.info({ version: stdout.trim(), socket: flags.docker_socket }, 'connected to Docker')
  // The guard reads this record, so it has to exist before `inner` starts the guard.
  records.command(docker.words)
  const queries = new DockerQueries(docker, token)
  const timing = start.metrics?.timing(
    'containerizer/docker/image_pull_ms',
    'How long Docker takes to pull an image.',
  )
  const cgroups = new DockerCgroups(flags.cgroups_hierarchy)
  return new DockerContainerizer({
    inner: await inner(),
    docker,
    queries,
    pulls: new ImagePulls(docker, timing && timedBy(clock, timing)),
    records,
    removals: new Removals({ docker, queries, delayMs: flags.docker_remove_delay, clock, log }),
    cgroups,
    isolators: [
      cpuIsolator(cgroups, flags.cgroups_enable_cfs),
      memoryIsolator({ cgroups, machineBytes }),
      blkioIsolator(cgroups),
    ],
    settings: {
      token,
      sandboxDirectory: flags.sandbox_directory,
      isCpuBounded: flags.cgroups_enable_cfs,
      machineBytes,
      dns: flags.default_container_dns?.docker ?? [],
    },
    volumes: start.volumes,
    killsOrphans: flags.docker_kill_orphans,
    fetch: start.fetch,
    resume: start.resume,
    clock,
    log,
  })
}
