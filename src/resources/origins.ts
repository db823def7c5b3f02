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
  const left = before.origins.filter(origin => has(resources, origin))
  // Other operations make no new origin: they resize a volume, or turn it back into reserved disk.
  if (operation.type !== 'RESERVE' && operation.type !== 'CREATE') return left
  const conversion = convert(operation)
  if ('error' in conversion) return left
  const made = new Map<string, Origin>()
  for (const { disk, reservations } of conversion.to.kinds()) {
    const volume = disk?.persistence?.id
    const origin = {
      ...who,
      reservations: [...reservations],
      ...(volume !== undefined && { volume }),
    }
    // Checks the resources, not the origins: a reservation or volume from before origins were recorded has no origin, and must not get one now.
    if (!has(before.resources, origin)) made.set(canonical([reservations, volume]), origin)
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

/** Whether a reservation or a volume exists. A reservation also exists while only a volume or a refined reservation is built on it. */
function has(resources: Resources, { reservations = [], volume }: Origin): boolean {
  return resources.kinds().some(({ disk, reservations: stack }) => {
    if (volume !== undefined && volume !== disk?.persistence?.id) return false
    if (volume !== undefined && reservations.length !== stack.length) return false
    return reservations.every((each, at) => canonical(each) === canonical(stack[at]))
  })
}
