// The rules of a lease: what one member grants, and what follows for the candidate from the answers of all members. Pure.
//
// The lease keeps two processes from leading at the same time. The log is safe without it, because of its own
// proposals. The lease relies on clocks that run at about the same speed, never on the time that they show. See Gray
// and Cheriton, "Leases" (1989).
//
// A member grants the lease to one candidate at a time, for `ttlMs` by its own clock from the moment at which it is
// asked. The candidate counts from the moment at which it began to ask, which is earlier, and takes the lease to be a tenth shorter. So
// its lease ends before any member can grant one to somebody else.
//
// A member that has just started may have granted a lease before it ended. So it grants nothing until `ttlMs` have
// passed, unless the candidate is `sure`: all members have told it that they do not lead.

/** A candidate's request to a member. */
export interface LeaseRequest {
  /** Identifies one run of one process: after a restart the same address asks under another name. */
  readonly candidate: string
  /** The candidate's description of itself for the other members, while it leads. */
  readonly about: string
  readonly sure: boolean
}

/**
 * - `granted`.
 * - `held`: another candidate has the lease, or may still have it, for `leftMs`.
 * - `fresh`: like `held`, but only because this member has just started. This member does not lead.
 */
export type LeaseResponse =
  | { readonly type: 'granted' }
  | { readonly type: 'held'; readonly leftMs: number }
  | { readonly type: 'fresh'; readonly leftMs: number }

export interface Holder {
  readonly candidate: string
  readonly about: string
}

/** The lease that one member has granted. */
export class Grants {
  readonly #ttlMs: number
  #freshUntilMs: number
  #holder: Holder | undefined
  #untilMs = 0

  constructor(ttlMs: number, nowMs: number) {
    this.#ttlMs = ttlMs
    this.#freshUntilMs = nowMs + ttlMs
  }

  /** The candidate that leads, as far as this member knows. */
  holder(nowMs: number): Holder | undefined {
    return nowMs < this.#untilMs ? this.#holder : undefined
  }

  ask({ candidate, about, sure }: LeaseRequest, nowMs: number): LeaseResponse {
    const holder = this.holder(nowMs)
    if (holder && holder.candidate !== candidate) {
      return { type: 'held', leftMs: this.#untilMs - nowMs }
    }
    if (!holder && nowMs < this.#freshUntilMs && !sure) {
      return { type: 'fresh', leftMs: this.#freshUntilMs - nowMs }
    }
    // A candidate that is sure, or that leads, is the only one that can lead. An earlier holder has no use for its
    // grant.
    if (sure) this.#freshUntilMs = 0
    this.#holder = { candidate, about }
    this.#untilMs = nowMs + this.#ttlMs
    return { type: 'granted' }
  }

  /** Ends a grant that was given back, or whose holder's process is gone. Returns false if `candidate` did not hold it. */
  release(candidate: string): boolean {
    if (this.#holder?.candidate !== candidate) return false
    this.#holder = undefined
    this.#untilMs = 0
    return true
  }
}

/** The time at which a lease expires, if the candidate asked for it at `askedAtMs` and a quorum granted it. */
export const validUntil = (askedAtMs: number, ttlMs: number): number => askedAtMs + ttlMs * 0.9

/**
 * - `won`: a quorum has granted the lease.
 * - `sure`: all members have answered, and those that did not grant have only just started. The candidate asks again,
 *   as `sure`.
 * - `lost`: too many members have granted the lease to another candidate, or do not answer. No member that answered changes its answer
 *   before `leftMs` have passed.
 */
export type Candidacy =
  | { readonly type: 'won' }
  | { readonly type: 'sure' }
  | { readonly type: 'lost'; readonly leftMs: number }

/** Result of all members' answers; undefined stands for a member that did not answer. */
export function candidacy(
  answers: readonly (LeaseResponse | undefined)[],
  quorum: number,
): Candidacy {
  let granted = 0
  let fresh = 0
  let leftMs = 0
  for (const answer of answers) {
    if (answer?.type === 'granted') granted++
    else if (answer) {
      if (answer.type === 'fresh') fresh++
      leftMs = Math.max(leftMs, answer.leftMs)
    }
  }
  if (granted >= quorum) return { type: 'won' }
  if (granted + fresh === answers.length) return { type: 'sure' }
  return { type: 'lost', leftMs }
}
