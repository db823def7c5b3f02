// An app, offers and a round of placing for the tests of launches.

import { SeededRandom } from '../../../src/base/random.ts'
import { Space } from '../../../src/framework/packing.ts'
import type { Offer } from '../../../src/messages/offer.ts'
import type { TaskInfo } from '../../../src/messages/task.ts'
import { parseAttributes, parseResourceList } from '../../../src/resources/parse.ts'
import { place, type Placed } from '../../../src/services/placement/place.ts'
import type { PlacementContext } from '../../../src/services/placement/context.ts'
import type { Defaults } from '../../../src/services/state/settings.ts'
import type { OfferMismatch } from '../../../src/services/model/reason.ts'
import { Spread } from '../../../src/services/placement/spread.ts'
import type { App, Container } from '../../../src/services/model/app.ts'
import type { Instance } from '../../../src/services/model/instance.ts'

const VERSION = '2030-01-01T00:00:00.000Z'
export const NOW_MS = Date.parse(VERSION)

export const appWith = (changes: Partial<App> = {}): App => ({
  id: '/shop/web',
  cmd: 'serve',
  instances: 1,
  cpus: 1,
  mem: 128,
  disk: 0,
  gpus: 0,
  env: {},
  secrets: {},
  labels: {},
  fetch: [],
  constraints: [],
  role: '*',
  dependencies: [],
  healthChecks: [],
  readinessChecks: [],
  backoffSeconds: 1,
  backoffFactor: 1.15,
  maxLaunchDelaySeconds: 300,
  upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
  killSelection: 'YOUNGEST_FIRST',
  unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
  executor: '',
  requirePorts: false,
  networks: [{ mode: 'host' }],
  portDefinitions: [],
  version: VERSION,
  versionInfo: { lastScalingAt: VERSION, lastConfigChangeAt: VERSION },
  ...changes,
})

export const docker = (changes: Partial<Container> = {}): Container => ({
  type: 'DOCKER',
  docker: { image: 'nginx', forcePullImage: false, privileged: false, parameters: [] },
  volumes: [],
  ...changes,
})

interface Given {
  readonly resources?: string
  readonly attributes?: string
  readonly role?: string
  readonly more?: Partial<Offer>
}

const RESOURCES = 'cpus:4;mem:4096;disk:10000;ports:[31000-31099]'

export function offerOf(host: string, given: Given = {}): Offer {
  const { resources = RESOURCES, attributes = '', role = '*', more } = given
  return {
    id: { value: `O-${host}` },
    framework_id: { value: 'F' },
    agent_id: { value: `S-${host}` },
    hostname: host,
    allocation_info: { role },
    resources: parseResourceList(resources).map(resource => ({
      ...resource,
      allocation_info: { role },
    })),
    attributes: parseAttributes(attributes),
    ...more,
  }
}

export const spaceOf = (host: string, given?: Given): Space => new Space(offerOf(host, given))

/** Places instances one after the other, as a scheduler does in a round of offers. */
export class Round {
  readonly spread: Spread
  readonly #random = new SeededRandom(1)
  readonly #defaults: Defaults

  constructor(
    instances: readonly Instance[] = [],
    spaces: readonly Space[] = [],
    defaults: Defaults = {},
  ) {
    this.spread = new Spread(instances, spaces)
    this.#defaults = defaults
  }

  place(app: App, space: Space, more: Partial<PlacementContext> = {}): Placed | OfferMismatch {
    return place(app, space, {
      instances: this.spread,
      random: this.#random,
      nowMs: NOW_MS,
      defaults: this.#defaults,
      ...more,
    })
  }

  /**
   * Offers all spaces again and again, until as many instances are placed or none fits any more.
   */
  fill(app: App, count: number, spaces: readonly Space[]): Instance[] {
    const placed: Instance[] = []
    for (let before = -1; before < placed.length && placed.length < count; ) {
      before = placed.length
      for (const space of spaces) {
        if (placed.length === count) break
        const result = this.place(app, space)
        if ('instance' in result) placed.push(result.instance)
      }
    }
    return placed
  }
}

export function placed(result: Placed | OfferMismatch): Placed {
  if ('reason' in result) throw new Error(`${result.reason}: ${result.message}`)
  return result
}

export function taskOf(result: Placed | OfferMismatch): TaskInfo {
  const last = placed(result).operations.at(-1)
  if (last?.type !== 'LAUNCH') throw new Error('the last operation is no launch')
  return last.launch.task_infos![0]!
}

/** `web.shop` on an agent with the usual resources. */
export const launched = (app: App, defaults?: Defaults): TaskInfo =>
  taskOf(new Round([], [], defaults).place(app, spaceOf('h1')))

/** How many instances there are of each text. */
export function countBy(instances: readonly Instance[], of: (instance: Instance) => string) {
  const counts: Record<string, number> = {}
  for (const instance of instances) counts[of(instance)] = (counts[of(instance)] ?? 0) + 1
  return counts
}
