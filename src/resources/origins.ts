// An origin records when a reservation or a volume was made, and by whom. Agent and master both keep origins with these functions.

import type { FrameworkID } from '../messages/ids.ts'
import type { OfferOperation } from '../messages/operation.ts'
import type { Origin } from '../messages/origin.ts'
import { convert } from './conversions.ts'
import { canonical, type Kind } from './kind.ts'
import type { Resources } from './resources.ts'

/** Resources of an agent, and where reservations and volumes among them come from. */
export interface Held {
  readonly resources: Resources
  readonly origins: readonly Origin[]
}

/** The origin of a reservation or volume that is made now. */
export const originNow = (
  made_ms: number,
  framework_id: FrameworkID | undefined,
  by: string | undefined,
): Omit<Origin, 'reservations' | 'volume'> => ({
  made_ms,
  ...(framework_id && { framework_id }),
  ...(by !== undefined && { by }),
})

/** The origins after an operation that leaves the agent with `resources`. Adding to an existing reservation keeps its origin. */
export function originsAfter(
  before: Held,
  operation: OfferOperation,
  who: ReturnType<typeof originNow>,
  resources: Resources,
): readonly Origin[] {
  const existing = keysOf(resources)
  const left = before.origins.filter(origin => existing.has(keyOfOrigin(origin)))
  // Other operations make no new origin: they resize a volume, or turn it back into reserved disk.
  if (operation.type !== 'RESERVE' && operation.type !== 'CREATE') return left
  const conversion = convert(operation)
  if ('error' in conversion) return left
  const earlier = keysOf(before.resources)
  const made = new Map<string, Origin>()
  for (const { disk, reservations } of conversion.to.kinds()) {
    const volume = disk?.persistence?.id
    const origin = {
      ...who,
      reservations: [...reservations],
      ...(volume !== undefined && { volume }),
    }
    // Checks the resources, not the origins: a reservation or volume from before origins were recorded has no origin, and must not get one now.
    if (!earlier.has(keyOfOrigin(origin))) made.set(keyOfOrigin(origin), origin)
  }
  return [...left, ...made.values()]
}

/** The origin of a reservation, or of a volume. */
export function originOf(
  origins: readonly Origin[],
  { disk, reservations }: Pick<Kind, 'disk' | 'reservations'>,
): Origin | undefined {
  const key = canonical(reservations)
  return origins.find(
    origin =>
      origin.volume === disk?.persistence?.id && canonical(origin.reservations ?? []) === key,
  )
}

const keyOf = (reservations: Kind['reservations'], volume?: string): string =>
  canonical([reservations, volume ?? null])

// An agent's origins and kinds are looked at with each operation, and hardly change in between.
const originKeys = new WeakMap<Origin, string>()
const kindKeys = new WeakMap<Kind, readonly string[]>()

function keyOfOrigin(origin: Origin): string {
  if (!originKeys.has(origin))
    originKeys.set(origin, keyOf(origin.reservations ?? [], origin.volume))
  return originKeys.get(origin)!
}

/** The reservations and volumes that exist. A reservation does also while only a volume or a refined reservation is built on it. */
function keysOf(resources: Resources): ReadonlySet<string> {
  return new Set(
    resources.kinds().flatMap(kind => {
      const { reservations, disk } = kind
      if (!kindKeys.has(kind)) {
        const stacks = Array.from({ length: reservations.length + 1 }, (_, i) =>
          reservations.slice(0, i),
        )
        kindKeys.set(kind, [
          ...stacks.map(stack => keyOf(stack)),
          keyOf(reservations, disk?.persistence?.id),
        ])
      }
      return kindKeys.get(kind)!
    }),
  )
}
