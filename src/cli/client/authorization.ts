// The `Authorization` header of commands. Needs Node's crypto module, whose loading costs more CPU time than most requests.

import { operatorToken } from '../../actors/trust/shared-secret.ts'
import { UserError } from '../../base/errors.ts'
import { agentCredentials } from './settings.ts'

export interface Caller {
  readonly cluster_secret?: string | undefined
  readonly principal?: string | undefined
  readonly secret?: string | undefined
}

/** The header `Authorization` of a command's requests. A principal takes precedence over the cluster's secret. */
export function authorizationOf({ cluster_secret, principal, secret }: Caller): string | undefined {
  if (secret !== undefined && principal === undefined) {
    throw new UserError('invalid_value', "Flag '--secret' requires '--principal'.", {
      hint: "For the cluster-wide secret, use '--cluster_secret'.",
    })
  }
  if (secret !== undefined) {
    return `Basic ${Buffer.from(`${principal}:${secret}`).toString('base64')}`
  }
  return cluster_secret === undefined ? undefined : `Bearer ${operatorToken(cluster_secret)}`
}

/** As `authorizationOf`, for agents: the configuration file may have other credentials for them. */
export function agentAuthorization(caller: Caller): string | undefined {
  const usesClusterSecret = caller.cluster_secret !== undefined && caller.principal === undefined
  return authorizationOf(
    (usesClusterSecret ? undefined : agentCredentials(caller.principal)) ?? caller,
  )
}
