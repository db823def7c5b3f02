// The account that a command runs under.

import type { CommandInfo } from '../../../messages/command.ts'
import type { FrameworkInfo } from '../../../messages/framework.ts'

export interface UserSwitching {
  /** The agent's own account. */
  readonly user: string
  /** `--switch_user`. */
  readonly switchUser: boolean
}

/** Only root may start a process under another account. */
const MAY_SWITCH = 'root'

/** The account that a command is to run under; undefined if that is the agent's own. */
export function otherUser(
  command: CommandInfo | undefined,
  framework: FrameworkInfo,
  { user, switchUser }: UserSwitching,
): string | undefined {
  const requested = command?.user ?? framework.user
  return switchUser && requested !== '' && requested !== user ? requested : undefined
}

/** Why the agent cannot run a command under another account; undefined if it can. */
export function whyNotSwitched(
  other: string | undefined,
  { user }: UserSwitching,
): string | undefined {
  if (other === undefined || user === MAY_SWITCH) return undefined
  return `cannot run as user '${other}': the agent runs as '${user}', and only root can switch users`
}
