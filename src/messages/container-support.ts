// What an agent can run. The agent reports it when it registers, and the master copies it into
// offers. It is not part of the v1 API, nor of AgentInfo, whose changes restrict a restart.

import type * as v from 'valibot'
import { repeated, text } from './schema.ts'

/**
 * A flat list of names, because every offer carries it; `["mesos"]` for an agent without flags:
 * - the containerizers, `docker` and `mesos`;
 * - those of `CONTAINER_ISOLATORS` that the agent uses;
 * - `cniNetwork(name)` for each CNI network, or `ANY_CNI_NETWORK` if they are unknown;
 * - `DEFAULT_CONTAINER` if tasks without a container get one from the agent.
 *
 * Absent if the agent or the master is too old to tell.
 */
export const ContainerSupport = repeated(text)
export type ContainerSupport = NonNullable<v.InferOutput<typeof ContainerSupport>>

/** The isolators that a ContainerInfo can require. */
export const CONTAINER_ISOLATORS = [
  'docker/runtime',
  'volume/sandbox_path',
  'volume/host_path',
  'volume/secret',
  'network/cni',
  'namespaces/pid',
  'namespaces/ipc',
  'posix/rlimits',
  'linux/capabilities',
] as const
export type ContainerIsolator = (typeof CONTAINER_ISOLATORS)[number]

export const cniNetwork = (name: string): string => `cni:${name}`
export const ANY_CNI_NETWORK = cniNetwork('*')
export const DEFAULT_CONTAINER = 'default'
