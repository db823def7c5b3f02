// Requests of the log's actors to the replica in their own process. These messages never leave the process.

import * as v from 'valibot'
import { call, protocol } from '../../actors/protocol.ts'
import {
  Chosen,
  ChosenMembership,
  FetchRequest,
  FetchResponse,
  LearnedAction,
  Position,
  Proposal,
  ReplicaStatus,
} from '../../messages/log.ts'

const Nothing = v.object({})

const State = v.object({
  status: ReplicaStatus,
  promised: Proposal,
  /** The first position that is not truncated. */
  begin: Position,
  /** The last position known; 0 for a new log. */
  end: Position,
  /** All positions from `begin` to below this one are learned. */
  learnedBelow: Position,
  membership: v.optional(ChosenMembership),
  /** The id of the replica's disk. */
  replica: v.string(),
})

/** A `Home` (disk/storage.ts). */
const Place = v.object({
  self: v.string(),
  kind: v.picklist(['alone', 'list', 'live']),
  members: v.array(v.string()),
  quorum: v.number(),
})

/** One record that the log's user appended. */
export const Entry = v.object({ position: Position, bytes: v.instance(Uint8Array) })
export type Entry = v.InferOutput<typeof Entry>

const Range = v.object({ from: Position, to: Position })

/** The records in a range, or the reason why the range cannot be read. */
export const ReadResult = v.variant('type', [
  v.object({ type: v.literal('entries'), entries: v.array(Entry) }),
  v.object({ type: v.literal('bad range'), reason: v.string() }),
])
export type ReadResult = v.InferOutput<typeof ReadResult>

/** Served by a replica in addition to `LogReplica`. */
export const LocalReplica = protocol(
  'log.replica.local',
  {
    state: call(Nothing, State),
    /**
     * The last `limit` positions in the range (both ends included) that are not learned here. Positions past the end
     * count as not learned.
     */
    missing: call(v.object({ ...Range.entries, limit: Position }), v.array(Position)),
    /**
     * Like `learned` of `LogReplica`, for many values. Answered when the replica has taken them; they may have
     * truncated the log, so `begin` is the position after that.
     */
    learn: call(
      v.object({ actions: v.array(LearnedAction) }),
      v.object({ begin: Position, learnedBelow: Position }),
    ),
    /** Takes over a membership that other replicas know. Answered when it is on disk. */
    adopt: call(v.object({ membership: ChosenMembership }), Nothing),
    /** Records the replica's home: its address and members. */
    settleIn: call(v.object({ home: Place }), Nothing),
    /** From now on the replica answers `fetch` from `guest`, a process that is not a member yet, so that the guest can catch up. */
    welcome: call(v.object({ guest: v.optional(v.string()) }), Nothing),
    /** Like `chosen` of `LogReplica`. The answer says whether some position in the range is still not learned here. */
    chosen: call(Chosen, v.object({ missing: v.boolean() })),
    /**
     * Gives the replica a new status, and raises its promise to `promised` if it was lower. Answered when that is on
     * disk.
     */
    become: call(v.object({ status: ReplicaStatus, promised: v.optional(Proposal) }), Nothing),
    /** Like `fetch` of `LogReplica`. */
    fetch: call(FetchRequest, FetchResponse),
    /** Reads a range, both ends included. */
    read: call(Range, ReadResult),
  },
  { local: true },
)
