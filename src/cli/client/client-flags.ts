// Flags and arguments shared by the commands that query a master.

import { callerFlags } from './caller-flags.ts'
import { masterFlag } from './master-flag.ts'

export const clientFlags = { master: masterFlag, ...callerFlags }

/** An argument for `resolveAgent`. */
export const AGENT = {
  name: 'AGENT',
  required: true,
  help: 'Agent ID, host name or address, or a unique part of the ID or host name.',
}
