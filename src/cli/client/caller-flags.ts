// The flags with a command's credentials.

import { trustFlags } from '../../actors/trust/trust-flags.ts'
import { flag } from '../../base/flags.ts'

/** Part of the flags of every command that asks masters or agents. */
export const callerFlags = {
  ...trustFlags,
  principal: flag.string({
    group: 'Trust',
    help: "Who calls: a principal of the master's --credentials and the agents' --http_credentials. Needs --secret.",
    example: 'ops',
  }),
  secret: flag.string({
    group: 'Trust',
    secret: true,
    help: "The principal's secret. Best in a file that only its owner can read.",
    example: 'file:///home/me/.mesos-secret',
  }),
}
