// Reasons why an offer is declined for an app.

/** An offer that fails several tests is declined for the first of these reasons. */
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

/** `message` is for display: `needs 2 cpus, this offer has 0.5`. */
export interface OfferMismatch {
  readonly reason: Reason
  readonly message: string
}
