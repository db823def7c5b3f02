// How deep messages may be nested: ContainerIDs can be inside one another.

import { MAX_DEPTH as ON_THE_WIRE } from '../../actors/wire/codec.ts'

/** Levels of lists and messages that a process may wrap around a part of a call when it forwards that part. */
const AROUND = 9

/** A call that is nested deeper is refused: the process that it is forwarded to would reject the message and close the connection. */
export const MAX_DEPTH = ON_THE_WIRE - AROUND
