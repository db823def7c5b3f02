// Whether an agent has room for the next version of an instance that cannot leave it. The old task
// has to end first, so without this check a definition that does not fit would stop a database.

import { containsRanges } from '../../resources/ranges.ts'
import { type App, fixedHostPorts } from '../model/app.ts'
import { unfit } from '../model/constraints.ts'
import type { Instance } from '../model/instance.ts'
import type { ServiceContext } from '../state/context.ts'
import { unsupported } from './fit.ts'

/** Judges by the agent's last offer. Undefined if the version may fit, or if there was no offer. */
export function whyNotInPlace(
  { state, agents }: ServiceContext,
  app: App,
  instance: Instance,
  replica: number,
): string | undefined {
  const space = agents.of(instance.agentId, app.role)
  const old = state.definitionOf(instance)
  if (!space || !old) return undefined
  const free = space.resources.unreserved()
  const growth = state.volumes.claims(app).reduce((sum, { name, persistent: { size } }) => {
    const volume = state.volumes.replica(name, replica)
    return sum + Math.max(0, size - (volume?.sizeMb ?? 0))
  }, 0)
  const more = {
    cpus: app.cpus - old.cpus,
    mem: app.mem - old.mem,
    disk: app.disk - old.disk + growth,
  }
  for (const [name, amount] of Object.entries(more)) {
    const needed = Number(amount.toFixed(3))
    if (needed > free.get(name))
      return `needs ${needed} more ${name}, and ${free.get(name)} are free`
  }
  const port = fixedHostPorts(app).find(
    it => !instance.ports.includes(it) && !containsRanges(free.ports(), [{ begin: it, end: it }]),
  )
  if (port !== undefined) return `needs the port ${port}, which the agent does not offer`
  return unfit(app, instance) ?? unsupported(app, space.offer)
}
