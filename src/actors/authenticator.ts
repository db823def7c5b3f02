// Mutual authentication of two processes. `trust/handshake.ts` decides when a proof is needed; an
// `Authenticator` defines the proof, so that certificates could replace the shared secret.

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
   * The `features` of this side's claims, used to agree on one of several keys. `nonce` is this
   * side's; `dialler` is undefined if this side connects. Default: none.
   */
  features?(nonce: string, dialler: Claims | undefined): readonly string[]
  /** Whether the other side authenticated with the previous cluster secret. */
  readonly isByOldSecret?: boolean
}
