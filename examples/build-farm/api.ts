// The part of Mesos' scheduler API that this framework uses, in the types of its JSON. Fields that are only passed on are left out.

export interface Id {
  readonly value: string
}

export interface Resource {
  readonly name: string
  /** Absent in resources of other types, such as ports. */
  readonly scalar?: { readonly value: number }
}

export interface Offer {
  readonly id: Id
  readonly agent_id: Id
  readonly hostname: string
  readonly resources: readonly Resource[]
}

export interface TaskStatus {
  readonly task_id: Id
  readonly state: string
  readonly agent_id?: Id
  readonly reason?: string
  readonly message?: string
  /** Absent in updates from the master itself, which need no acknowledgement. */
  readonly uuid?: string
}

/** The farm ignores the events of the last case. */
export type Event =
  | { readonly type: 'SUBSCRIBED'; readonly subscribed: { readonly framework_id: Id } }
  | { readonly type: 'OFFERS'; readonly offers: { readonly offers: readonly Offer[] } }
  | { readonly type: 'UPDATE'; readonly update: { readonly status: TaskStatus } }
  | { readonly type: 'ERROR'; readonly error: { readonly message: string } }
  | { readonly type: 'HEARTBEAT' | 'RESCIND' | 'FAILURE' }

export interface FrameworkInfo {
  readonly user: string
  readonly name: string
  readonly id?: Id
  readonly [more: string]: unknown
}

export interface Subscription {
  readonly framework_info: FrameworkInfo
  readonly suppressed_roles: readonly string[]
}

/** A call without its `framework_id`. The body is in the field that is named after the type. */
export interface Call {
  readonly type: 'ACCEPT' | 'DECLINE' | 'REVIVE' | 'SUPPRESS' | 'KILL' | 'ACKNOWLEDGE' | 'RECONCILE'
  readonly [body: string]: unknown
}
