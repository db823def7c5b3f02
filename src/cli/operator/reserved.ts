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
  wanted: readonly Resource[] | undefined,
): readonly Resource[] {
  const free = reserved.filter(each => isDynamic(each) && !isVolume(each))
  if (!wanted) return free
  return wanted.flatMap((want): readonly Resource[] => {
    const same = free.filter(({ name }) => name === want.name)
    if (want.type !== 'SCALAR') {
      const { reservations = [] } = same[0] ?? {}
      return [{ ...want, reservations }]
    }
    let missing = amountOf(want)
    const taken = same.flatMap(each => {
      const milli = Math.min(missing, amountOf(each))
      missing -= milli
      return milli > 0 ? [{ ...each, scalar: { value: fromMilli(milli) } }] : []
    })
    if (missing === 0) return taken
    const had = fromMilli(amountOf(want) - missing)
    throw new UserError(
      'conflict',
      `Only ${want.name}:${had} is reserved on this agent, excluding volumes.`,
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
