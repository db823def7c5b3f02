// Networks of containers. A network is set up for its first container, shared with the containers nested in that one, and taken down
// when the last of them leaves.
//
// Changes of one network run one after the other. So a failed set-up is undone before the next try, and a network is completely down
// before it is set up again.

import { messageOf, UserError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import type { NetworkInfo } from '../../../messages/container.ts'
import { addLoopback, attach, detach } from './attach.ts'
import { mapsPorts } from './config.ts'
import type { NetworkConfigs } from './configs.ts'
import type { NamedNetwork } from '../spec/network-demands.ts'
import { hostsText, resolvText } from './network-files.ts'
import type { Attachment, NetworkRecord, NetworkStore } from './network-store.ts'
import type { Plugins } from './plugins.ts'
import { joinedInfo, type PluginResult } from './result.ts'
import type { Dns } from '../spec/dns.ts'

/** A network that has been set up. */
export interface JoinedNetwork {
  readonly id: string
  /** The networks for the container's status. */
  readonly infos: readonly NetworkInfo[]
  readonly interfaces: ReadonlySet<string>
  readonly hasResolvConf: boolean
}

interface Network {
  readonly id: string
  /** Ids of the containers in the network, and a name for each `hold` that keeps the network up. */
  readonly members: Set<string>
  joined: JoinedNetwork | undefined
  /** Settles when the latest change of the network has ended. Never rejects. */
  last: Promise<unknown>
}

export interface NetworksOptions {
  readonly store: NetworkStore
  readonly configs: NetworkConfigs
  readonly plugins: Plugins
  /** Name servers for a network whose plugins name none. Undefined: use the host's. */
  readonly dnsOf?: (network: string) => Dns | undefined
  /** Token of this work directory's agents. */
  readonly owner: string
  /** Waits before a plugin is retried. Rejects if `stop` is aborted meanwhile. */
  readonly pause: (ms: number, stop?: AbortSignal) => Promise<void>
  readonly log: Logger
}

export class Networks {
  readonly #o: NetworksOptions
  readonly #networks = new Map<string, Network>()
  readonly #networkOf = new Map<string, Network>()

  constructor(options: NetworksOptions) {
    this.#o = options
  }

  /** Adds a container to a network. Rejects with a `UserError` if the set-up fails. `leave` has to be called after success or failure. */
  async join(
    id: string,
    member: string,
    requested: readonly NamedNetwork[],
    hostname: string,
    stop?: AbortSignal,
  ): Promise<JoinedNetwork> {
    const network = this.#addMember(id, member)
    return this.#enqueue(network, async () => {
      network.joined ??= await this.#setUp(id, requested, hostname, stop)
      return network.joined
    })
  }

  /** Adds a container that a previous agent process launched to its network. Undefined if the container has none of its own. */
  rejoin(member: string): JoinedNetwork | undefined {
    const { store } = this.#o
    const id = withParents(member).find(each => store.has(each))
    const record = id === undefined ? undefined : store.read(id)
    if (id === undefined || !record) return undefined
    const network = this.#addMember(id, member)
    network.joined ??= joinedOf(id, record)
    return network.joined
  }

  /** Keeps a network, once it is set up, until the returned function is called. */
  hold(id: string): () => void {
    const holder = `${id} itself`
    this.#addMember(id, holder)
    return () => void this.leave(holder)
  }

  /** Removes a container from its network. When the last member leaves, the network is taken down. */
  async leave(member: string): Promise<void> {
    const network = this.#networkOf.get(member)
    if (!network) return
    this.#networkOf.delete(member)
    network.members.delete(member)
    await this.#enqueue(network, async () => {
      if (network.members.size > 0 || this.#networks.get(network.id) !== network) return
      network.joined = undefined
      await this.#tearDown(network.id)
      // A container that joined meanwhile is waiting, and will set the network up again.
      if (network.members.size === 0) this.#networks.delete(network.id)
    })
  }

  /** Takes down unused networks that belong to this agent, or to agents that no longer run. */
  async collect(isOwnerRunning: (owner: string) => boolean): Promise<void> {
    const { store, owner } = this.#o
    await store.sweep(owner)
    const left = store.list().filter(id => {
      if (this.#networks.has(id)) return false
      const of = store.read(id)?.owner
      return of === undefined || of === owner || !isOwnerRunning(of)
    })
    if (left.length === 0) return
    await store.killPlugins(new Set(left))
    await Promise.all(left.map(id => this.#tearDown(id)))
  }

  /** Called when the agent shuts down: all containers that do not survive the agent leave their networks. */
  async abandon(survives: (member: string) => boolean): Promise<void> {
    const leaving = [...this.#networkOf.keys()].filter(member => !survives(member))
    await Promise.all(leaving.map(member => this.leave(member)))
  }

  #addMember(id: string, member: string): Network {
    let network = this.#networks.get(id)
    if (!network) {
      network = { id, members: new Set(), joined: undefined, last: Promise.resolve() }
      this.#networks.set(id, network)
    }
    network.members.add(member)
    this.#networkOf.set(member, network)
    return network
  }

  #enqueue<T>(network: Network, act: () => Promise<T>): Promise<T> {
    const done = network.last.then(act)
    network.last = done.catch(() => {})
    return done
  }

  async #setUp(
    id: string,
    requested: readonly NamedNetwork[],
    hostname: string,
    stop: AbortSignal | undefined,
  ): Promise<JoinedNetwork> {
    const { store, plugins, owner, pause } = this.#o
    const attachments: Attachment[] = []
    for (const [index, info] of requested.entries()) {
      const config = await this.#o.configs.find(info.name)
      if (info.port_mappings?.length && !mapsPorts(config)) {
        const why = `The CNI network '${info.name}' has no plugin that maps ports`
        throw new UserError('not_implemented', why)
      }
      const dns = this.#o.dnsOf?.(info.name)
      attachments.push({ ifName: `eth${index}`, info, config, ...(dns && { dns }) })
    }
    const record: NetworkRecord = { owner, hostname, attachments }
    try {
      // The record comes first, so that the next agent process can undo everything that follows.
      await store.write(id, record)
      await store.createNamespaces(id, hostname, stop)
      const to = { id, netns: store.path(id, 'ns') }
      await addLoopback(plugins, to, stop)
      for (const one of attachments) one.result = await attach(plugins, to, one, pause, stop)
      await store.write(id, record)
      await this.#writeFiles(id, record)
    } catch (error) {
      await this.#tearDown(id)
      throw error
    }
    return joinedOf(id, record)
  }

  async #writeFiles(id: string, record: NetworkRecord): Promise<void> {
    const { store } = this.#o
    const results = resultsIn(record)
    const resolv = resolvText(results)
    await store.writeFile(id, 'hosts', hostsText(record.hostname, results))
    await store.writeFile(id, 'hostname', `${record.hostname}\n`)
    if (resolv !== undefined) await store.writeFile(id, 'resolv.conf', resolv)
  }

  /** Takes a network down. If a plugin fails the record stays, and the next agent process tries again. */
  async #tearDown(id: string): Promise<void> {
    const { store, plugins, log } = this.#o
    if (!store.has(id)) return
    const problems: string[] = []
    try {
      const netns = await store.namespace(id)
      for (const one of store.read(id)?.attachments.toReversed() ?? []) {
        problems.push(...(await detach(plugins, { id, netns }, one)))
      }
      await store.remove(id, problems.length > 0)
    } catch (error) {
      problems.push(messageOf(error))
    }
    for (const error of problems) {
      log.error({ container_id: id, error }, 'failed to detach container from network')
    }
  }
}

/** Ids of a container and of all containers that it is nested in. */
function withParents(id: string): string[] {
  const parts = id.split('.')
  return parts.map((_, index) => parts.slice(0, parts.length - index).join('.'))
}

const resultsIn = ({ attachments }: NetworkRecord): PluginResult[] =>
  attachments.flatMap(({ result, dns }) => {
    if (!result) return []
    return dns && !result.dns?.nameservers.length ? [{ ...result, dns }] : [result]
  })

function joinedOf(id: string, record: NetworkRecord): JoinedNetwork {
  const { attachments } = record
  return {
    id,
    infos: attachments.map(({ info, result }) => (result ? joinedInfo(info, result) : info)),
    interfaces: new Set(attachments.map(({ ifName }) => ifName)),
    hasResolvConf: resolvText(resultsIn(record)) !== undefined,
  }
}
