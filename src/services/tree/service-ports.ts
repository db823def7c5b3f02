// Assigns service ports, on which load balancers expose an app. They are unique in the cluster and
// stable.

import type { Draft } from '../definition/options.ts'
import { validationError } from '../definition/problems.ts'
import { servicePorts } from '../definition/show.ts'
import type { App, AppId } from '../model/app.ts'

export interface Range {
  readonly min: number
  readonly max: number
}

export class ServicePorts {
  readonly #apps: Iterable<App>
  #taken: ReadonlySet<number> | undefined
  readonly #given = new Set<number>()
  readonly #max: number
  #next: number

  /** `apps`: all apps in the tree. They are looked at only if a port needs a number. */
  constructor(apps: Iterable<App>, { min, max }: Range) {
    this.#apps = apps
    this.#next = min
    this.#max = max
  }

  /**
   * Gives a number to each port without one: the app's earlier numbers are reused first, in their
   * order.
   */
  assign(draft: Draft, before: App | undefined): Draft {
    const wanted = servicePorts(draft)
    if (!wanted.includes(0)) return draft
    const named = new Set(wanted)
    const old = before ? servicePorts(before) : []
    const spare = new Set(old.filter(port => !named.has(port)))
    const kept = wanted.map((port, i) => (port === 0 && spare.delete(old[i]!) ? old[i]! : port))
    const all = kept.map(port => {
      if (port !== 0) return port
      const [another] = spare
      if (another === undefined) return this.#free(named)
      spare.delete(another)
      return another
    })
    const { container, portDefinitions } = draft
    return container?.portMappings
      ? {
          ...draft,
          container: {
            ...container,
            portMappings: container.portMappings.map((mapping, i) => ({
              ...mapping,
              servicePort: all[i]!,
            })),
          },
        }
      : { ...draft, portDefinitions: portDefinitions!.map((one, i) => ({ ...one, port: all[i]! })) }
  }

  #free(named: ReadonlySet<number>): number {
    const taken = (this.#taken ??= new Set(Array.from(this.#apps, app => servicePorts(app)).flat()))
    for (; this.#next <= this.#max; this.#next++) {
      const port = this.#next
      if (taken.has(port) || this.#given.has(port) || named.has(port)) continue
      this.#given.add(port)
      return port
    }
    throw validationError([
      {
        path: '/',
        errors: [`needs a service port, but none up to ${this.#max} is free: specify one`],
      },
    ])
  }
}

/**
 * Service ports of these apps that another app has, too. A load balancer can serve only one app on
 * a port.
 */
export function* sharedPorts(
  apps: ReadonlyMap<AppId, App>,
  ids: ReadonlySet<AppId>,
): IterableIterator<{ readonly id: AppId; readonly port: number; readonly other: AppId }> {
  if (ids.size === 0) return
  const owners = new Map<number, AppId>()
  const isLast = (app: App): number => (ids.has(app.id) ? 1 : 0)
  for (const app of [...apps.values()].toSorted((a, b) => isLast(a) - isLast(b))) {
    for (const port of servicePorts(app)) {
      const other = owners.get(port)
      if (other === undefined) owners.set(port, app.id)
      else if (other !== app.id && ids.has(app.id)) yield { id: app.id, port, other }
    }
  }
}
