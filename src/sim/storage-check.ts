// Checks the reservations and volumes that agents checkpoint: each change is the result of one operation, which is performed once, and in
// the end master and agents agree.

import type { Address } from '../actors/pid.ts'
import { StoredRecord } from '../agent/checkpoint/records.ts'
import { fromOneLine } from '../agent/checkpoint/lines.ts'
import { storedResourcesPath } from '../agent/machine/disk/meta-paths.ts'
import { checked } from '../base/checked.ts'
import type { AgentRecord } from '../master/state/records.ts'
import type { Operation } from '../messages/operation.ts'
import { convert, toBeStored } from '../resources/conversions.ts'
import { describe } from '../resources/format.ts'
import { Resources } from '../resources/resources.ts'
import { type Cluster, WORK_DIR } from './cluster.ts'

const disk = (value: number, source: object): object => ({
  name: 'disk',
  type: 'SCALAR',
  scalar: { value },
  disk: { source },
})
const WITH_DISKS = JSON.stringify([
  { name: 'cpus', type: 'SCALAR', scalar: { value: 4 } },
  { name: 'mem', type: 'SCALAR', scalar: { value: 4096 } },
  { name: 'disk', type: 'SCALAR', scalar: { value: 10_000 } },
  disk(1_000, { type: 'PATH', path: { root: '/disks/path' } }),
  disk(1_000, { type: 'MOUNT', mount: { root: '/disks/whole' } }),
])

/** The checks of all machines of a cluster. */
export class StorageCheck {
  readonly #machines = new Map<Address, RecordCheck>()
  readonly #problem: (text: string) => void

  constructor(problem: (text: string) => void) {
    this.#problem = problem
  }

  /** Starts an agent on a new machine, which may have disks of kind PATH and MOUNT. */
  startAgent(cluster: Cluster, hasDisks: boolean): void {
    const { address, checkpoints, volumes } = cluster.startAgent(hasDisks ? WITH_DISKS : undefined)
    const problem = (text: string): void => this.#problem(`${address}: ${text}`)
    const check = new RecordCheck(WORK_DIR, problem)
    volumes.onProblem = problem
    checkpoints.watch = check.written
    this.#machines.set(address, check)
  }

  /** Finds agents whose reservations and volumes differ from the master's state, and operations that never ended. */
  findMismatches(
    agents: readonly Pick<AgentRecord, 'id' | 'pid' | 'total' | 'operations'>[],
  ): string[] {
    return agents.flatMap(({ id, operations, pid, total }) => {
      const ours = toBeStored(total)
      const theirs = this.#machines.get(pid.slice(pid.indexOf('@') + 1))?.resources ?? ours
      const found = [...operations.values()]
        .filter(({ ended }) => !ended)
        .map(({ operation }) => `${operation.info.type} on agent ${id} never ended`)
      if (!ours.equals(theirs)) {
        found.push(`agent ${id} has ${describe(theirs)}, and the master has ${describe(ours)}`)
      }
      return found
    })
  }
}

/** Checks the checkpointed resources of one machine, in the order in which its agents write them. */
export class RecordCheck {
  readonly #path: string
  readonly #problem: (text: string) => void
  readonly #performed = new Set<string>()
  #operations: ReadonlySet<string> = new Set()
  resources = Resources.empty

  constructor(workDir: string, problem: (text: string) => void) {
    this.#path = storedResourcesPath(workDir)
    this.#problem = problem
  }

  /** For `MemoryCheckpoints.watch`. */
  readonly written = (path: string, text: string): void => {
    if (path !== this.#path) return
    const { operations, resources } = checked(StoredRecord, fromOneLine(text))
    const fresh = operations.filter(
      ({ latest_status, uuid }) =>
        latest_status.state === 'OPERATION_FINISHED' && !this.#operations.has(uuid.value),
    )
    let expected = this.resources
    for (const operation of fresh) expected = this.#after(expected, operation)
    const next = Resources.of(resources)
    if (!next.equals(expected)) {
      const done = fresh.map(({ info }) => info.type).join() || 'nothing'
      this.#problem(`after ${done} there is ${describe(next)}, not ${describe(expected)}`)
    }
    this.resources = next
    this.#operations = new Set(operations.map(({ uuid }) => uuid.value))
  }

  #after(before: Resources, { info, uuid }: Operation): Resources {
    if (this.#performed.has(uuid.value)) this.#problem(`${info.type} was performed twice`)
    this.#performed.add(uuid.value)
    const conversion = convert(info)
    if ('error' in conversion) {
      this.#problem(conversion.error)
      return before
    }
    const [from, to] = [conversion.from, conversion.to].map(toBeStored) as [Resources, Resources]
    if (!before.contains(from))
      this.#problem(`${info.type} of ${describe(from)}, which is not there`)
    return before.subtract(from).add(to)
  }
}
