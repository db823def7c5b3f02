// Why an offer is of no use for an app.

/** A funnel: an offer that fails several tests is declined for the first of these reasons. */
export const REASONS = [
  'UnfulfilledRole',
  'UnfulfilledConstraint',
  'NoCorrespondingReservationFound',
  'AgentMaintenance',
  'InsufficientCpus',
  'InsufficientMemory',
  'InsufficientDisk',
  'InsufficientGpus',
  'InsufficientPorts',
  'DeclinedScarceResources',
] as const
export type Reason = (typeof REASONS)[number]

/** `message` is for people: `needs 2 cpus, this offer has 0.5`. */
export interface Miss {
  readonly reason: Reason
  readonly message: string
}
