// How two processes prove to each other who they are. `trust/handshake.ts` decides when a proof is needed. What a proof
// is made of is up to an `Authenticator`, so that certificates, say, can take the place of the shared secret.

import type { Address } from './pid.ts'

/** A process' description of itself in the handshake. Its proof covers all fields, so nobody can change one on the way. */
export interface Claims {
  readonly address: Address
  readonly incarnation: string
  readonly generation: number
  readonly version: number
  readonly features: readonly string[]
  readonly scheme: string
  readonly principal: string
  readonly nonce: string
}

export type Role = 'dialler' | 'acceptor'

/** The claims of both processes in one handshake. They travel unencrypted. */
export interface Exchange {
  readonly dialler: Claims
  readonly acceptor: Claims
}

export interface Authenticator {
  /** Name of the authentication scheme. Both sides must use the same one. */
  readonly scheme: string
  /** Principal of this process, such as `cluster` or `executor/<framework>/<executor>`. */
  readonly principal: string
  /** Returns a fresh, unpredictable string of at most 64 characters. */
  nonce(): string
  /** The proof that this process, in the role `own`, is who it claims to be; undefined to refuse the other side. */
  prove(own: Role, exchange: Exchange): string | undefined
  /** Whether the other side, in the role `others`, has proved its claims. */
  verify(others: Role, exchange: Exchange, proof: string): boolean
  /**
   * Makes an authenticator for one connection, which may keep state between the steps of the handshake. Absent: this object serves all
   * connections.
   */
  connect?(): Authenticator
  /**
   * The `features` of this side's claims, by which both sides agree on a key if they have several. `nonce`: the one in these claims.
   * `dialler`: the claims of the side that dialled; undefined if this side dials. Absent: none.
   */
  features?(nonce: string, dialler: Claims | undefined): readonly string[]
  /** Whether the other side has proved its claims by an old secret, which is about to be refused. */
  readonly isByOldSecret?: boolean
}
