// Checks a master's in-memory state after every step: it must be consistent, and a new master must read every registry write
// that was acknowledged to an earlier master.

import type { MasterContext } from '../master/state/context.ts'
import type { Operation } from '../master/registry/operations.ts'
import { Registry } from '../master/registry/registry.ts'
import type { AgentRecord } from '../master/state/records.ts'
import { Resources } from '../resources/resources.ts'

/** Checks the state of the leading master, and compares its registry with the acknowledged writes of earlier masters. */
export class StateCheck {
  #m: MasterContext | undefined
  /** Agents whose resources changed since the last check. */
  readonly #touched = new Set<string>()
  /** The registry after all acknowledged operations. None of them may be forgotten. */
  #acknowledged = new Registry()
  /** Operations without an acknowledgement, in the order of the requests. They may or may not be written. */
  readonly #asked = new Set<Operation>()
  #isCompared = false

  /** For `StartMasterOptions.inspect`: follows a new master, which may be a successor of the last one. */
  readonly attach = (m: MasterContext): void => {
    this.#m = m
    this.#touched.clear()
    this.#isCompared = false
    this.#watchAllocator(m)
    this.#watchRegistry(m)
  }

  /** For `World.check`. */
  readonly look = (): readonly string[] | undefined => {
    const m = this.#m
    if (!m) return undefined
    const found: string[] = []
    if (!this.#isCompared && m.registryView.master?.id === m.info.id) {
      this.#isCompared = true
      found.push(...this.#forgotten(m))
    }
    if (this.#touched.size > 0) {
      for (const id of this.#touched) {
        const agent = m.state.agents.get(id)
        if (agent) lookAt(m, agent, found)
      }
      this.#touched.clear()
    }
    return found
  }

  /** Checks all agents, even those without a reported change. */
  checkAll(): readonly string[] {
    for (const id of this.#m?.state.agents.keys() ?? []) this.#touched.add(id)
    return this.look() ?? []
  }

  agents(): readonly AgentRecord[] {
    return [...(this.#m?.state.agents.values() ?? [])]
  }

  /** Ids of all persistent volumes in the master's state, duplicates included. */
  volumes(): string[] {
    return this.agents().flatMap(({ total }) =>
      total.list().flatMap(({ disk }) => disk?.persistence?.id ?? []),
    )
  }

  #watchAllocator({ allocator }: MasterContext): void {
    const touch = (id: string): unknown => this.#touched.add(id)
    const addAgent = allocator.addAgent.bind(allocator)
    const updateAgent = allocator.updateAgent.bind(allocator)
    const adopt = allocator.adopt.bind(allocator)
    const recover = allocator.recover.bind(allocator)
    const allocate = allocator.allocate.bind(allocator)
    allocator.addAgent = (id, total, traits) => {
      touch(id)
      addAgent(id, total, traits)
    }
    allocator.updateAgent = (id, total, traits) => {
      touch(id)
      updateAgent(id, total, traits)
    }
    allocator.adopt = (framework, id, role, resources) => {
      touch(id)
      adopt(framework, id, role, resources)
    }
    allocator.recover = (framework, id, role, resources, returned) => {
      touch(id)
      recover(framework, id, role, resources, returned)
    }
    allocator.allocate = () => {
      const grants = allocate()
      for (const { agentId } of grants) touch(agentId)
      return grants
    }
  }

  #watchRegistry(m: MasterContext): void {
    const registry = m.registry.bind(m)
    const watched: MasterContext['registry'] = async operation => {
      this.#asked.add(operation)
      const changed = await registry(operation)
      // An acknowledgement counts even if the master has died since: somebody may have acted on it.
      this.#asked.delete(operation)
      if (changed) this.#acknowledged.apply(operation)
      return changed
    }
    Object.assign(m, { registry: watched })
  }

  /** A new master must have read all acknowledged operations, and may have read some of the requested ones. */
  #forgotten(m: MasterContext): string[] {
    const read = contents(m.registryView)
    const expected = Registry.of(this.#acknowledged.snapshot())
    const possible = [contents(expected)]
    for (const operation of this.#asked) {
      // The registry may have refused the operation.
      try {
        expected.apply(operation)
      } catch {
        continue
      }
      possible.push(contents(expected))
    }
    const before = this.#acknowledged
    this.#asked.clear()
    this.#acknowledged = Registry.of(m.registryView.snapshot())
    if (possible.includes(read)) return []
    return [`the new master read ${names(m.registryView)}; acknowledged was ${names(before)}`]
  }
}

/** The registry's contents without the master's name, which differs each time. */
function contents(registry: Registry): string {
  const { master: _, ...rest } = registry.snapshot()
  return JSON.stringify(rest)
}

function names({ agents, unreachable, gone }: Registry): string {
  const lists = { agents, unreachable, gone }
  return Object.entries(lists)
    .map(([name, list]) => `${name} [${[...list.keys()].join(', ')}]`)
    .join(' ')
}

function lookAt(m: MasterContext, agent: AgentRecord, found: string[]): void {
  const machine = text(Resources.of(agent.info.resources))
  if (text(agent.total) !== machine) {
    found.push(`agent ${agent.id} has ${machine}, and with its reservations ${text(agent.total)}`)
  }
  const held: Resources[] = []
  for (const offer of agent.offers.values()) {
    held.push(offer.resources)
    if (m.state.offers.get(offer.id) !== offer) found.push(`${offer.id} is on one list only`)
  }
  for (const [frameworkId, tasks] of agent.tasks) {
    const framework = m.state.frameworks.get(frameworkId)
    for (const [id, record] of tasks) {
      if (record.holdsResources) held.push(record.resources)
      if (framework?.tasks.get(id) === record) continue
      found.push(`task ${id} of ${frameworkId} is on ${agent.id}, and its framework has another`)
    }
  }
  for (const { executors } of m.state.frameworks.values()) {
    for (const { resources } of executors.get(agent.id)?.values() ?? []) held.push(resources)
  }
  // Lent resources are revocable only for their holder.
  const sum = m.allocator.asOwned(agent.id, Resources.sum(held))
  const free = m.allocator.free(agent.id)
  if (!agent.total.contains(sum)) {
    found.push(`agent ${agent.id}: of ${text(agent.total)} it holds ${text(sum)}`)
  } else if (!agent.total.subtract(sum).equals(free)) {
    found.push(
      `agent ${agent.id}: of ${text(agent.total)} it holds ${text(sum)}, and ${text(free)} is free`,
    )
  }
}

function text(resources: Resources): string {
  const scalars = [...resources.scalars()].sort(([one], [other]) => one.localeCompare(other))
  return JSON.stringify(Object.fromEntries(scalars))
}
