// Defaults for containers: the agent's flags `--default_container_info` and `--default_container_dns`, in the same form as in Mesos.

import * as v from 'valibot'
import { checked } from '../../../base/checked.ts'
import { UserError } from '../../../base/errors.ts'
import { defineFlags, flag, type FlagValues } from '../../../base/flags.ts'
import { ContainerInfo } from '../../../messages/container.ts'
import { withoutSecrets } from '../../../messages/redacted.ts'
import type { ExecutorInfo, TaskInfo } from '../../../messages/task.ts'
import { whyNoNetworks } from './network-demands.ts'
import { Dns } from './dns.ts'
import { type Isolation, parseIsolation } from './isolation.ts'
import { containerizersOf } from './containerizer-names.ts'
import { whyUnsupported } from './demands.ts'

const group = 'Isolation'

/** DNS of one network; or, without a name, of all networks of its mode that have no entry of their own. */
const entry = <const M extends readonly string[]>(modes: M) =>
  v.strictObject({
    network_mode: v.picklist(modes),
    network_name: v.optional(v.string()),
    dns: Dns,
  })

const ContainerDns = v.strictObject({
  mesos: v.optional(v.array(entry(['CNI'])), []),
  docker: v.optional(v.array(entry(['BRIDGE', 'USER'])), []),
})
export type ContainerDns = v.InferOutput<typeof ContainerDns>
export type DnsEntries = ContainerDns['mesos' | 'docker']

export const defaultContainerFlags = defineFlags({
  default_container_info: flag.json(readContainer, {
    group,
    help: 'Default ContainerInfo for tasks and executors that specify none.',
    shown: container => JSON.stringify(withoutSecrets(container)),
    example: '{"type":"MESOS","volumes":[{"host_path":"tmp","container_path":"/tmp","mode":"RW"}]}',
  }),
  default_container_dns: flag.json(readDns, {
    group,
    help: "Default DNS settings for containers whose network provides none: `mesos` for CNI networks, `docker` for Docker networks (BRIDGE, USER) unless the container's parameters set DNS. An entry without `network_name` applies to all other networks of its `network_mode`.",
    example:
      '{"mesos":[{"network_mode":"CNI","network_name":"net1","dns":{"nameservers":["10.0.0.53"]}}]}',
  }),
})

export type DefaultContainerFlags = FlagValues<typeof defaultContainerFlags>

/** Parts of the default container that this agent does not support. They are reported when the agent starts, instead of for each task. */
export function defaultContainerErrors(
  flags: DefaultContainerFlags & { readonly isolation: string; readonly containerizers: string },
): string[] {
  const { default_container_info: info, default_container_dns: dns } = flags
  const isolation = parseIsolation(flags.isolation)
  if (typeof isolation === 'string') return []
  const hasDocker = containerizersOf(flags.containerizers).has('docker')
  const errors: string[] = []
  const why = info && whyNot(info, isolation, hasDocker)
  if (why !== undefined) errors.push(`Flag '--default_container_info': ${why}.`)
  if (dns?.mesos.length && !isolation.has('network/cni')) {
    errors.push(
      "Flag '--default_container_dns': `mesos` requires the isolator 'network/cni' in '--isolation'.",
    )
  }
  if (dns?.docker.length && !hasDocker) {
    errors.push("Flag '--default_container_dns': `docker` requires 'docker' in '--containerizers'.")
  }
  return errors
}

/** The default DNS of a network. */
export function dnsFor(entries: DnsEntries, mode: string, name: string): Dns | undefined {
  const ofMode = entries.filter(({ network_mode }) => network_mode === mode)
  const found =
    ofMode.find(({ network_name }) => network_name === name) ??
    ofMode.find(({ network_name }) => network_name === undefined)
  return found?.dns
}

/** The task with the default container; if it has an executor, the executor gets that container. */
export function withDefaultContainer(
  task: TaskInfo,
  container: ContainerInfo | undefined,
): TaskInfo {
  return task.executor
    ? { ...task, executor: inside(task.executor, container) }
    : inside(task, container)
}

/**
 * As `withDefaultContainer`, for a task group. The default executor has no process: it gets only the default network, which all tasks of the group
 * share. Each task gets the rest of the default container.
 */
export function groupWithDefaultContainer(
  executor: ExecutorInfo,
  tasks: readonly TaskInfo[],
  container: ContainerInfo | undefined,
): { readonly executor: ExecutorInfo; readonly tasks: readonly TaskInfo[] } {
  // Docker does not run task groups.
  if (container?.type !== 'MESOS') return { executor, tasks }
  if (executor.type !== 'DEFAULT') return { executor: inside(executor, container), tasks }
  const { network_infos, hostname, ...own } = container
  const shared = {
    type: own.type,
    ...(network_infos && { network_infos }),
    ...(hostname !== undefined && { hostname }),
  }
  return { executor: inside(executor, shared), tasks: tasks.map(task => inside(task, own)) }
}

function inside<T extends { readonly container?: ContainerInfo | undefined }>(
  one: T,
  container: ContainerInfo | undefined,
): T {
  return one.container || !container ? one : { ...one, container }
}

function whyNot(
  container: ContainerInfo,
  isolation: Isolation,
  hasDocker: boolean,
): string | undefined {
  if (container.type === 'DOCKER') {
    if (!hasDocker) return "type DOCKER needs 'docker' in --containerizers"
    return container.docker ? undefined : 'type DOCKER needs `docker` with an image'
  }
  const what = whyUnsupported(container, isolation) ?? whyNoNetworks(container, isolation)
  return what === undefined ? undefined : `this agent does not support ${what}`
}

function readContainer(json: unknown): ContainerInfo {
  return checked(ContainerInfo, json)
}

function readDns(json: unknown): ContainerDns {
  const dns = checked(ContainerDns, json)
  for (const entries of [dns.mesos, dns.docker]) {
    const names = entries.map(({ network_mode, network_name = '' }) =>
      `${network_mode} ${network_name}`.trim(),
    )
    const duplicate = names.find((name, index) => names.indexOf(name) !== index)
    if (duplicate !== undefined)
      throw new UserError('invalid_value', `duplicate entry '${duplicate}'`)
  }
  const bridge = dns.docker.find(
    ({ network_mode, network_name }) => network_mode === 'BRIDGE' && network_name !== undefined,
  )
  if (bridge)
    throw new UserError(
      'invalid_value',
      'an entry with network_mode BRIDGE must not have a network_name',
    )
  if (dns.docker.some(({ dns: { domain } }) => domain !== undefined)) {
    throw new UserError('invalid_value', 'Docker does not support `domain`; use `search`')
  }
  return dns
}
