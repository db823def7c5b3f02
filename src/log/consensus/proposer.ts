// The decisions of a proposer: what follows from the answers of the replicas. Pure.
//
// One collector serves both phases. It waits for a quorum of replicas that vote. One rejection among their answers is
// enough to give up, as in Mesos: a replica has promised a higher proposal, so a write could fail anyway.

import { UserError } from '../../base/errors.ts'
import {
  type Action,
  type ChosenMembership,
  type LearnedAction,
  MAX_PROPOSAL,
  type Position,
  type PromiseResponse,
  type Proposal,
  type Value,
  type WriteResponse,
} from '../../messages/log.ts'

/**
 * The outcome of a round.
 * - `accept`: a quorum agreed.
 * - `reject`: `proposal` is the highest that was promised to somebody else; a retry needs a higher one.
 * - `ignored`: no quorum of voting replicas answered. That decides nothing: a retry may succeed.
 */
export type Outcome<Accepted> =
  | ({ readonly type: 'accept' } & Accepted)
  | { readonly type: 'reject'; readonly proposal: Proposal }
  | { readonly type: 'ignored' }

/**
 * Result of a quorum of promises: the highest position that one of the replicas reported, and the action that binds
 * the proposer.
 */
export interface Promised {
  readonly position: Position
  /** A learned action if there is one; else the one accepted under the highest proposal; absent if none was accepted. */
  readonly action?: Action
  /** The latest membership that one of the quorum knows to be chosen. */
  readonly membership?: ChosenMembership
  /** The first position at which any of the quorum has accepted a change of members that it does not know to be chosen. */
  readonly changeAt?: Position
}
export type PromiseOutcome = Outcome<Promised>
export type WriteOutcome = Outcome<unknown>

type Response =
  | { readonly type: 'accept' }
  | { readonly type: 'reject'; readonly proposal: Proposal }
  | { readonly type: 'ignored' }

/** How a phase combines the answers that agree. `settled` may end the round before a quorum has answered. */
interface Fold<R extends Response, Accepted> {
  agree(response: Extract<R, { type: 'accept' }>): void
  settled(): boolean
  result(): Accepted
}

/** Counts answers until the round's outcome is certain. Each member counts once. */
export class Collector<R extends Response, Accepted> {
  readonly #quorum: number
  readonly #asked: number
  readonly #fold: Fold<R, Accepted>
  readonly #heard = new Set<string>()
  #answers = 0
  #ignored = 0
  #highestReject: Proposal | undefined

  /** `asked`: how many members were asked. With fewer than `quorum` the round cannot succeed. */
  constructor(quorum: number, asked: number, fold: Fold<R, Accepted>) {
    this.#quorum = quorum
    this.#asked = asked
    this.#fold = fold
  }

  /**
   * Takes one member's answer; `undefined` for a member that will not answer. Returns the outcome as soon as it is
   * certain.
   */
  add(member: string, response: R | undefined): Outcome<Accepted> | undefined {
    if (this.#heard.has(member)) return undefined
    this.#heard.add(member)
    if (response) this.#count(response)
    if (this.#fold.settled()) return { type: 'accept', ...this.#fold.result() }
    if (this.#answers >= this.#quorum) {
      return this.#highestReject === undefined
        ? { type: 'accept', ...this.#fold.result() }
        : { type: 'reject', proposal: this.#highestReject }
    }
    const silent = this.#asked - this.#heard.size
    if (this.#ignored >= this.#quorum || this.#answers + silent < this.#quorum) {
      return this.#highestReject === undefined
        ? { type: 'ignored' }
        : { type: 'reject', proposal: this.#highestReject }
    }
    return undefined
  }

  #count(response: R): void {
    switch (response.type) {
      case 'accept':
        this.#answers++
        this.#fold.agree(response as Extract<R, { type: 'accept' }>)
        return
      case 'reject':
        this.#answers++
        this.#highestReject = Math.max(this.#highestReject ?? 0, response.proposal)
        return
      case 'ignored':
        this.#ignored++
    }
  }
}

/** Collects the answers to implicit and explicit promise requests. */
export function collectPromises(
  quorum: number,
  asked: number,
): Collector<PromiseResponse, Promised> {
  let position = 0
  let action: Action | undefined
  let membership: ChosenMembership | undefined
  let changeAt: Position | undefined
  return new Collector<PromiseResponse, Promised>(quorum, asked, {
    agree(response) {
      position = Math.max(position, response.position)
      if (bindsMore(response.action, action)) action = response.action
      if ((response.membership?.version ?? 0) > (membership?.version ?? 0))
        membership = response.membership
      if (response.changeAt !== undefined)
        changeAt = Math.min(changeAt ?? response.changeAt, response.changeAt)
    },
    // What is chosen stays chosen: the word of one replica that has learned the value is enough, whatever others
    // reject. Two of them may name different proposals for the same value; the first one will do.
    settled: () => action?.performed?.learned === true,
    result: () => ({
      position,
      ...(action && { action }),
      ...(membership && { membership }),
      ...(changeAt !== undefined && { changeAt }),
    }),
  })
}

/** Whether `candidate` binds a proposer more than `current`: rule P2c of "Paxos Made Simple". */
function bindsMore(candidate: Action | undefined, current: Action | undefined): boolean {
  if (!candidate?.performed) return false
  if (!current?.performed) return true
  if (current.performed.learned !== candidate.performed.learned) return candidate.performed.learned
  return candidate.performed.proposal > current.performed.proposal
}

/** Collects the answers to a write request. */
export function collectWrites(quorum: number, asked: number): Collector<WriteResponse, unknown> {
  return new Collector<WriteResponse, unknown>(quorum, asked, {
    agree() {},
    settled: () => false,
    result: () => ({}),
  })
}

/** The next step of a proposer that fills a position, after the promise phase. */
export type FillStep =
  | { readonly type: 'learn'; readonly action: LearnedAction }
  | { readonly type: 'write'; readonly value: Value }
  | { readonly type: 'choose' }
  | { readonly type: 'retry'; readonly above: Proposal }

/**
 * The proposer is free to choose a value only if no member of the quorum accepted one. Then the position is a hole that
 * an append left, and nobody was told that this append succeeded. `since`: no value can be chosen there under a lower
 * proposal, so a value that was accepted under a lower proposal does not bind the proposer.
 */
export function fillStep(
  outcome: PromiseOutcome,
  proposal: Proposal,
  since: Proposal = 0,
): FillStep {
  switch (outcome.type) {
    case 'accept': {
      const action = outcome.action
      if (!action?.performed) return { type: 'choose' }
      const { performed } = action
      if (!performed.learned && performed.proposal < since) return { type: 'choose' }
      if (!performed.learned) return { type: 'write', value: performed.value }
      return { type: 'learn', action: { ...action, performed: { ...performed, learned: true } } }
    }
    case 'reject':
      return { type: 'retry', above: Math.max(outcome.proposal, proposal) }
    case 'ignored':
      // Some replicas may have granted this proposal, and a replica grants a proposal only once.
      return { type: 'retry', above: proposal }
  }
}

/** The next proposal above all of these. Throws a `UserError` if there is none: then nothing can be decided any more. */
export function proposalAbove(...proposals: readonly Proposal[]): Proposal {
  const highest = Math.max(...proposals)
  if (highest < MAX_PROPOSAL) return highest + 1
  throw new UserError(
    'data_damaged',
    `The replicated log cannot elect a writer: proposal ${highest} was made, and the maximum is ${MAX_PROPOSAL}.`,
    {
      hint: 'Normal elections cannot reach this value; a faulty process has proposed it. Restore all replicas from an earlier backup.',
    },
  )
}

/** The learned action that follows from a successful write. */
export function chosen(position: Position, proposal: Proposal, value: Value): LearnedAction {
  return { position, promised: proposal, performed: { proposal, learned: true, value } }
}
