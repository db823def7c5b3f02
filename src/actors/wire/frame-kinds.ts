// The kinds of frames, by name. On the wire each frame begins with the number of its kind.

export const FRAME = {
  hello: 0,
  /** [tell, to id, from id, name, body] */
  tell: 1,
  /** [ask, to id, from id, name, body, number] */
  ask: 2,
  /** [reply, number, body] */
  reply: 3,
  /** [fail, number, code, text] */
  fail: 4,
  /** [link, id]: asks to be told when that actor of the receiver ends */
  link: 5,
  /** [unlink, id] */
  unlink: 6,
  /** [exited, id, why]: the actor has ended, or there was none */
  exited: 7,
  /** [ping], answered by [pong]: finds out whether a silent connection is dead */
  ping: 8,
  pong: 9,
  /**
   * [challenge, hello] and [proof, text]: sent between the two greetings if a proof is needed; see trust/handshake.ts
   */
  challenge: 10,
  proof: 11,
  /**
   * [again, body]: a tell with the same beginning as the last tell in the message; `decodeFrames` restores the beginning
   */
  again: 12,
} as const
