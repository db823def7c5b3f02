// Detects upgrades that could never finish, because new instances have no room beside the old ones.

import type { Draft } from '../definition/options.ts'
import { type Constraint, fixedHostPorts, isResident, isGlobalApp } from '../model/app.ts'

const isOnHostname = ([field]: Constraint): boolean => field === 'hostname' || field === '@hostname'

/** The reason why no agent can have two instances; undefined if one can. */
function whyOnePerAgent(app: Draft): string | undefined {
  // Instances with data are replaced in place, and so are instances of apps that run on every
  // agent.
  if (app.instances === 0 || isResident(app) || isGlobalApp(app)) return undefined
  const alone = app.constraints.find(
    constraint =>
      isOnHostname(constraint) &&
      (constraint[1] === 'UNIQUE' || (constraint[1] === 'MAX_PER' && constraint[2] === '1')),
  )
  if (alone) return `${alone[0]} ${alone[1]}`
  const [port] = fixedHostPorts(app)
  return port === undefined ? undefined : `host port ${port}`
}

/** Whether upgrades of the app may find no place if there are few agents. */
export const needsAgents = (app: Draft): boolean => whyOnePerAgent(app) !== undefined

/**
 * Says which `minimumHealthCapacity` would work; undefined if the present one may. `agents`: how
 * many there are, if that is known.
 */
export function upgradeProblem(app: Draft, agents = Number.POSITIVE_INFINITY): string | undefined {
  const { instances, upgradeStrategy, constraints } = app
  const why = whyOnePerAgent(app)
  if (why === undefined) return undefined
  const pinned = constraints.find(
    one => isOnHostname(one) && (one[1] === 'CLUSTER' || one[1] === 'IS'),
  )
  const places = pinned ? 1 : agents
  if (Math.ceil(instances * upgradeStrategy.minimumHealthCapacity) < places) return undefined
  const max = Math.floor((Math.max(0, places - 1) / instances) * 100) / 100
  const where = pinned ? `on the one agent that ${pinned[1]} allows` : `on ${places} agents`
  return (
    `must be ${max} or less, not ${upgradeStrategy.minimumHealthCapacity}: with ${why}, ` +
    `an upgrade has no room ${where} while the old instances run`
  )
}
