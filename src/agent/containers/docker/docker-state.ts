// Reads the docker command's output about containers. They are checked, since other versions of Docker may answer otherwise.

import * as v from 'valibot'
import { exitedWith } from '../../machine/processes/wait-status.ts'
import { parseAddresses, InspectedNetworks } from './docker-networks.ts'

/** Podman before version 5 answers with the signal's number. */
const StopSignal = v.optional(
  v.nullable(v.union([v.string(), v.pipe(v.number(), v.transform(String))])),
)

const Inspected = v.array(
  v.object({
    Name: v.string(),
    State: v.object({
      Running: v.boolean(),
      OOMKilled: v.optional(v.boolean(), false),
      Pid: v.pipe(v.number(), v.integer(), v.minValue(0)),
      ExitCode: v.pipe(v.number(), v.integer()),
      Error: v.optional(v.string(), ''),
      StartedAt: v.string(),
    }),
    Config: v.object({ StopSignal }),
    ...InspectedNetworks,
  }),
)

export interface DockerState {
  readonly name: string
  readonly isRunning: boolean
  /** The container runs or has run. */
  readonly hasStarted: boolean
  readonly isOutOfMemory: boolean
  /** Pid of the container's first process, as the host sees it. 0: none. */
  readonly pid: number
  readonly waitStatus: number
  /** Why the container did not start. */
  readonly error: string
  /** Signal by which the image asks to be stopped. */
  readonly stopSignal: string
  /** Addresses in the container's network. Undefined: it uses the host's. */
  readonly addresses: readonly string[] | undefined
  /** The whole output of `docker inspect` for this container. */
  readonly text: string
}

/** Reads the output of `docker inspect`. Throws if it has another form. */
export function parseInspect(text: string): DockerState[] {
  const json: unknown = JSON.parse(text)
  const parsed = v.parse(Inspected, json)
  return parsed.map(({ Name, State, Config, ...networks }, i) => ({
    name: Name.replace(/^\//, ''),
    isRunning: State.Running,
    // A container that never started has a time in the year 1.
    hasStarted: !State.StartedAt.startsWith('0001-'),
    isOutOfMemory: State.OOMKilled,
    pid: State.Pid,
    waitStatus: exitedWith(State.ExitCode),
    error: State.Error,
    stopSignal: /^[A-Z0-9+-]{1,16}$/.test(Config.StopSignal ?? '') ? Config.StopSignal! : 'SIGTERM',
    addresses: parseAddresses(networks),
    text: JSON.stringify([(json as unknown[])[i]]),
  }))
}

/**
 * Reads the names of this agent's containers from the output of `docker ps --no-trunc`: a line for each container, with its own name and
 * those that other containers have for it by `--link`, such as `mesos-a,web/db`.
 */
export function parseNames(text: string): string[] {
  return text.split(/[\n,]/).filter(name => /^mesos-[\w.-]+$/.test(name))
}

const MAX_MESSAGE = 1_000

/** The useful part of what a failed docker command printed. */
export function errorSummary(stderr: string): string {
  const lines = stderr
    .split('\n')
    .map(line => line.replaceAll(/[^\x20-\x7e\u00a0-\uffff]/g, ' ').trim())
    .filter(line => line !== '' && !line.startsWith('time=') && !line.startsWith('See '))
  return lines.join(' ').slice(0, MAX_MESSAGE)
}
