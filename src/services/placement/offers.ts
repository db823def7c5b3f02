// Places the queued instances on a round of offers.

import type { Space } from '../../framework/packing.ts'
import type { Offer } from '../../messages/offer.ts'
import type { OfferOperation } from '../../messages/operation.ts'
import type { Random } from '../../base/random.ts'
import type { OfferedAgents } from '../state/offered-agents.ts'
import { place } from './place.ts'
import { misplaced } from './rebalance.ts'
import { release } from './reservation.ts'
import { Spread } from './spread.ts'
import type { App, AppId } from '../model/app.ts'
import { type Instance, isCurrent } from '../model/instance.ts'
import { isHealthy } from '../model/health.ts'
import { weakestFirst } from '../reconcile/kill-order.ts'
import type { Launches } from '../reconcile/waits.ts'
import type { ServiceState } from '../state/state.ts'
import type { Wanted } from '../reconcile/reconciler.ts'
import { OfferNotes } from '../state/offer-notes.ts'
import type { Settings } from '../state/settings.ts'

/** An offer and the operations on it. Without operations the offer is unused. */
export interface Use {
  readonly offer: Offer
  readonly operations: readonly OfferOperation[]
}

export interface Placed {
  readonly uses: readonly Use[]
  /** Instances that are still wanted, by app. Apps for which nothing was placed are left out. */
  readonly left: ReadonlyMap<AppId, Launches>
  /** More instances are wanted, and the limit of instances per offer was reached. The rest of the offers is requested at once. */
  readonly isCut: boolean
}

/**
 * With this many agents or fewer, more may be about to register, as after a power failure, and should get their share. So the rest of an offer is not
 * requested: the master offers it again in a second.
 */
const FEW_AGENTS = 5

interface Room {
  readonly space: Space
  readonly operations: OfferOperation[]
  instances: number
}

/** An offer, with the number of instances of one app on its agent. The lowest numbers come first, so that the loss of an agent ends few instances. */
interface Place {
  readonly room: Room
  count: number
}

export class Placements {
  readonly notes = new OfferNotes()
  readonly agents: OfferedAgents
  readonly #books: ServiceState
  readonly #settings: Settings
  readonly #random: Random

  constructor(books: ServiceState, settings: Settings, random: Random, agents: OfferedAgents) {
    this.agents = agents
    this.#books = books
    this.#settings = settings
    this.#random = random
  }

  /**
   * Writes the new instances into the books. The books must be stored before the offers are answered. `spaces`: as `agents.offered` returned them.
   */
  place(spaces: readonly Space[], queue: ReadonlyMap<AppId, Wanted>, nowMs: number): Placed {
    this.notes.keepOnly(queue)
    const rooms = spaces.map((space): Room => {
      const operations = release(space, id => this.#books.instances.has(id))
      if (operations.length > 0) this.#books.abandoned.delete(space.offer.agent_id.value)
      return { space, operations: [...operations], instances: 0 }
    })
    const mixed = this.#random.shuffle(rooms)
    const left = new Map<AppId, Launches>()
    let isMore = false
    for (const [id, wanted] of queue) {
      if ((wanted.heldUntilMs ?? 0) > nowMs) continue
      const rest = this.#placeApp(wanted, mixed, nowMs)
      if (rest.start < wanted.start || rest.resume.length < wanted.resume.length) left.set(id, rest)
      isMore ||= rest.start > 0
    }
    const { maxInstancesPerOffer: most } = this.#settings
    const isCut =
      isMore && this.agents.size > FEW_AGENTS && rooms.some(({ instances }) => instances >= most)
    const uses = rooms.map(({ space: { offer }, operations }) => ({ offer, operations }))
    return { uses, left, isCut }
  }

  /** Instances that should move for an even spread, given the agents' free resources. */
  misplaced(app: App, nowMs: number): readonly Instance[] {
    const running = [...this.#books.instancesOf(app.id).values()].filter(
      ({ goal, state }) => goal === 'run' && state === 'TASK_RUNNING',
    )
    const order = weakestFirst(app, running, instance => isHealthy(app, instance))
    const { defaults } = this.#settings
    return misplaced(app, order, this.agents, { random: this.#random, nowMs, defaults })
  }

  /** Places the instances of one app, and returns those that are still wanted. */
  #placeApp({ app, start, resume }: Wanted, rooms: readonly Room[], nowMs: number): Launches {
    const { defaults, maxInstancesPerOffer } = this.#settings
    const instances = new Spread(this.#books.instancesOf(app.id).values(), this.agents)
    const group = this.#books.tree.groups.get(`/${app.id.split('/')[1]}`)
    const common = {
      instances,
      enforcesRole: group?.enforceRole ?? false,
      random: this.#random,
      nowMs,
      defaults,
    }
    this.notes.round(app.id)
    const put = (room: Room, resumed?: Instance): boolean => {
      const placed = place(app, room.space, resumed ? { ...common, resumed } : common)
      if ('reason' in placed) {
        this.notes.unused(app.id, room.space.offer, placed, nowMs)
        return false
      }
      this.notes.used(app.id, nowMs)
      room.operations.push(...placed.operations)
      room.instances++
      this.#books.put(placed.instance)
      return true
    }
    const resting = resume.filter(resumed => {
      const own = rooms.filter(({ space }) => space.offer.agent_id.value === resumed.agentId)
      return !own.some(room => put(room, resumed))
    })
    let left = start
    if (left === 0) return { start: 0, resume: resting }
    const hasRoom = ({ room }: Place): boolean => room.instances < maxInstancesPerOffer
    let open = this.#placesFor(app, rooms).filter(hasRoom)
    // An offer that did not fit may fit once other agents have their share.
    while (left > 0) {
      open = open.toSorted((a, b) => a.count - b.count)
      let level: number | undefined
      for (const one of open) {
        if (left === 0 || one.count > (level ?? Infinity)) break
        if (!put(one.room)) continue
        level = one.count++
        left--
      }
      if (level === undefined) break
      open = open.filter(hasRoom)
    }
    return { start: left, resume: resting }
  }

  /** Instances of earlier versions do not count: an upgrade ends them, and the new ones have to be spread well without them. */
  #placesFor(app: App, rooms: readonly Room[]): Place[] {
    const counts = new Map<string, number>()
    for (const instance of this.#books.instancesOf(app.id).values()) {
      const { agentId, goal } = instance
      const stays = goal === 'rest' || (goal === 'run' && isCurrent(app, instance))
      if (stays) counts.set(agentId, (counts.get(agentId) ?? 0) + 1)
    }
    return rooms.map(room => ({ room, count: counts.get(room.space.offer.agent_id.value) ?? 0 }))
  }
}
