// Finds the reserved resources of an agent to unreserve, or to create a volume on. Pure.

import { UserError } from '../../base/errors.ts'
import type { Resource } from '../../messages/resource.ts'
import { fromMilli, toMilli } from '../../resources/milli.ts'

export const isDynamic = ({ reservations = [] }: Resource): boolean =>
  reservations.at(-1)?.type === 'DYNAMIC'

export const isVolume = ({ disk }: Resource): boolean => disk?.persistence !== undefined

const amountOf = ({ scalar }: Resource): number => toMilli(scalar?.value ?? 0)

/**
 * The reservations to release: all without volumes, or the `requested` amounts, taken from as many
 * reservations as needed. Throws a `UserError` if too little is reserved.
 */
export function toUnreserve(
  reserved: readonly Resource[],
  requested: readonly Resource[] | undefined,
): readonly Resource[] {
  const free = reserved.filter(each => isDynamic(each) && !isVolume(each))
  if (!requested) return free
  return requested.flatMap((request): readonly Resource[] => {
    const same = free.filter(({ name }) => name === request.name)
    if (request.type !== 'SCALAR') {
      const { reservations = [] } = same[0] ?? {}
      return [{ ...request, reservations }]
    }
    let missing = amountOf(request)
    const taken = same.flatMap(each => {
      const milli = Math.min(missing, amountOf(each))
      missing -= milli
      return milli > 0 ? [{ ...each, scalar: { value: fromMilli(milli) } }] : []
    })
    if (missing === 0) return taken
    const available = fromMilli(amountOf(request) - missing)
    throw new UserError(
      'conflict',
      `Only ${request.name}:${available} is reserved on this agent, excluding volumes.`,
    )
  })
}

export interface Volume {
  readonly id: string
  readonly sizeMb: number
  readonly path: string
  readonly principal?: string | undefined
}

/** The volume as a resource, on reserved disk that has room for it. Undefined if there is none. */
export function newVolume(
  reserved: readonly Resource[],
  { id, sizeMb, path, principal }: Volume,
): Resource | undefined {
  const disk = reserved.find(
    each => each.name === 'disk' && !isVolume(each) && amountOf(each) >= toMilli(sizeMb),
  )
  if (!disk) return undefined
  return {
    ...disk,
    scalar: { value: sizeMb },
    disk: {
      ...disk.disk,
      persistence: { id, ...(principal !== undefined && { principal }) },
      volume: { container_path: path, mode: 'RW' },
    },
  }
}
