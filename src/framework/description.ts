// The FrameworkInfo that a scheduler sends: the author's description, with defaults filled in. Pure.

import type { FrameworkInfo } from '../messages/framework.ts'

/** A FrameworkInfo of which only the name is required. `roles` defaults to `['*']`, `user` to the user of the process. */
export type FrameworkDescription = Partial<Omit<FrameworkInfo, 'name'>> & { readonly name: string }

/** Capabilities that the library implements, so every framework has them. */
const OWN_CAPABILITIES = ['MULTI_ROLE', 'RESERVATION_REFINEMENT'] as const

export function describe(description: FrameworkDescription): FrameworkInfo {
  const { capabilities = [], roles = ['*'], user = '', ...rest } = description
  const added = OWN_CAPABILITIES.filter(type => !capabilities.some(given => given.type === type))
  return {
    user,
    ...rest,
    roles,
    capabilities: [...capabilities, ...added.map(type => ({ type }))],
  }
}

/** Fills in the fields that depend on the process, where the author left them out. */
export function withDefaults(
  framework: FrameworkInfo,
  { user, hostname }: { readonly user: string; readonly hostname: string },
): FrameworkInfo {
  return {
    ...framework,
    user: framework.user === '' ? user : framework.user,
    hostname: framework.hostname ?? hostname,
  }
}
