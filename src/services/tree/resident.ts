// Limits on changes of apps that own data.

import { isDeepStrictEqual } from 'node:util'
import type { Draft } from '../definition/options.ts'
import { isResident, type App } from '../model/app.ts'

/** Parts of a definition that must not change, because reservations and volumes were made for them. */
const KEPT: Readonly<Record<string, (app: Draft) => unknown>> = {
  'persistent volumes': ({ container }) =>
    container?.volumes.filter(volume => 'persistent' in volume) ?? [],
  'cpus, mem, disk and gpus': ({ cpus, mem, disk, gpus }) => [cpus, mem, disk, gpus],
  'fixed host ports': app => fixedHostPorts(app),
  role: ({ role }) => role,
}

/** Host ports that every instance needs. */
export const fixedHostPorts = ({
  container,
  requirePorts,
  portDefinitions = [],
}: Draft): readonly number[] =>
  (
    container?.portMappings?.map(({ hostPort = 0 }) => hostPort) ??
    (requirePorts ? portDefinitions.map(({ port }) => port) : [])
  ).filter(port => port !== 0)

/** Says what a new definition may not change; empty if it is fine. */
export function mistakesInResident(before: App, after: Draft): readonly string[] {
  if (!isResident(before)) return []
  return Object.entries(KEPT)
    .filter(([, part]) => !isDeepStrictEqual(part(before), part(after)))
    .map(
      ([name]) => `must keep its ${name}, which belong to its data: only a new app can have others`,
    )
}
