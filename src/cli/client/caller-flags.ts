// The credential flags of every command that sends requests to masters or agents.

import { trustFlags } from '../../actors/trust/trust-flags.ts'
import { flag } from '../../base/flags.ts'

export const callerFlags = {
  ...trustFlags,
  principal: flag.string({
    group: 'Authentication',
    help: "Principal to authenticate as, from the master's --credentials and the agents' --http_credentials. Requires --secret.",
    example: 'ops',
  }),
  secret: flag.string({
    group: 'Authentication',
    secret: true,
    help: 'Secret of the principal. Prefer a file that only its owner can read.',
    example: 'file:///home/me/.mesos-secret',
  }),
}
