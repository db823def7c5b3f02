// The labels by which the scheduler recognizes its reservations in offers.

import type { Labels } from '../../messages/values.ts'
import type { Kind } from '../../resources/kind.ts'

/** What a reservation is for: the resources of an instance's tasks, or the disk of a volume. */
export type Owner = 'instance' | 'volume'

/** Another framework of the same role may have reservations with the same keys. */
export const labelsFor = (frameworkId: string, key: Owner, value: string): Labels => ({
  labels: [
    { key: 'framework', value: frameworkId },
    { key, value },
  ],
})

export const labelOf = (
  { reservations }: Pick<Kind, 'reservations'>,
  name: Owner | 'framework',
): string | undefined => reservations.at(-1)?.labels?.labels?.find(({ key }) => key === name)?.value
