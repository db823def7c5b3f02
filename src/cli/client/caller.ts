// The credentials of a command's HTTP requests: a principal with its secret, or the cluster secret.

import type { Caller } from './authorization.ts'
import { leaderAddress } from './leader.ts'

/** A server that a command sends requests to. */
export interface Server {
  /** host:port. */
  readonly address: string
  readonly authorization?: string | undefined
}

/** The flag `--master`, and the credentials. */
export type Masters = Caller & { readonly master: string }

export async function findLeader(flags: Masters): Promise<Server> {
  return serverAt(await leaderAddress(flags.master), flags)
}

export async function serverAt(address: string, caller: Caller): Promise<Server> {
  const { cluster_secret, principal, secret } = caller
  const isAnonymous = (cluster_secret ?? principal ?? secret) === undefined
  const authorization = isAnonymous
    ? undefined
    : (await import('./authorization.ts')).authorizationOf(caller)
  return { address, authorization }
}
