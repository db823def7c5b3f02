// The protocol between a log and the actors of its process that use it, through `Reader` and `Writer`.

import * as v from 'valibot'
import { call, protocol, type Ref } from '../actors/protocol.ts'
import { MAX_POSITIONS, Position } from '../messages/log.ts'
import { ChangeResult, LogMembers, MembersChange } from '../messages/log-membership.ts'
import { ReadResult } from './replica/local.ts'

const Nothing = v.object({})
const Term = v.number()
const Records = v.pipe(v.array(v.instance(Uint8Array)), v.minLength(1), v.maxLength(MAX_POSITIONS))
/** The position of the record, or of the first of several. Absent: leadership was lost. */
const Written = v.object({ position: v.optional(Position) })

const Standing = v.picklist(['VOTING', 'RECOVERING', 'STARTING', 'EMPTY', 'silent', 'stranger'])

/** Service of a log for actors of its own process. */
export const LogService = protocol(
  'log',
  {
    start: call(Nothing, v.object({ term: Term, position: v.optional(Position) })),
    /** Appends records at consecutive positions. */
    append: call(v.object({ term: Term, records: Records }), Written),
    truncate: call(v.object({ term: Term, to: Position }), Written),
    /** Answered when the replica votes. Everything from `begin` to below `learnedBelow` is learned here. */
    range: call(Nothing, v.object({ begin: Position, end: Position, learnedBelow: Position })),
    read: call(v.object({ from: Position, to: Position }), ReadResult),
    /** The status of each member's replica. Answered within a second or so. */
    standings: call(
      Nothing,
      v.array(v.object({ member: v.string(), standing: Standing, end: v.optional(Position) })),
    ),
    /** The members, as far as this process knows them. */
    members: call(Nothing, LogMembers),
    /** Changes the members (consensus/reconfigure.ts). Only the process that is elected can do that. */
    change: call(MembersChange, ChangeResult),
  },
  { local: true },
)

export type LogRef = Ref<typeof LogService.entries>
