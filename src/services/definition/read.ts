// Parses an app definition, in the current or a legacy form.

import { type App, isOnHost } from '../model/app.ts'
import { readCheck, readHealthChecks, readReadinessChecks } from './checks.ts'
import { readCommand } from './command.ts'
import { readConstraints } from './constraints.ts'
import { readContainer } from './container.ts'
import { Definition, type Given } from './given.ts'
import { mistakeInId, resolveId } from './ids.ts'
import { readNetworks } from './networks.ts'
import type { Draft, ReadOptions, Warning } from './options.ts'
import { parse } from './parse.ts'
import { readPortDefinitions, readPortMappings } from './ports.ts'
import { present } from './present.ts'
import { Problems } from './problems.ts'
import { readRoles } from './roles.ts'
import { readStrategies } from './strategies.ts'

export interface ReadApp {
  readonly app: Draft
  readonly warnings: readonly Warning[]
}

/** Throws `Invalid` with all errors. */
export function readApp(json: unknown, options: ReadOptions): ReadApp {
  const problems = new Problems()
  const given = parse(Definition, json, problems)
  const app = fromGiven(given, options, problems)
  return { app, warnings: problems.settle(options.strict) }
}

export function fromGiven(given: Given, options: ReadOptions, problems: Problems): Draft {
  const id = readId(given, options, problems)
  const networks = readNetworks(given, options, problems)
  const isHost = isOnHost({ networks })
  const portDefinitions = isHost ? readPortDefinitions(given, problems) : undefined
  const portMappings = isHost ? undefined : readPortMappings(given, networks, problems)
  const container = readContainer(given, networks, portMappings, options, problems)
  const ports = portDefinitions ?? portMappings ?? []
  const named = {
    length: ports.length,
    names: new Set(ports.flatMap(({ name }) => name ?? [])),
  }
  const volumes = container?.volumes ?? []
  return present({
    id,
    ...readCommand(given, options, problems),
    instances: given.instances ?? 1,
    ...readResources(given, options, problems),
    user: given.user ?? options.user,
    labels: given.labels ?? {},
    constraints: readConstraints(given.constraints ?? [], problems),
    ...readRoles(given, id, volumes, options, problems),
    dependencies: readDependencies(given, id, options, problems),
    healthChecks: readHealthChecks(given, named, problems),
    check: readCheck(given, named, problems),
    readinessChecks: readReadinessChecks(given, named, problems),
    backoffSeconds: given.backoffSeconds ?? 1,
    backoffFactor: given.backoffFactor ?? 1.15,
    maxLaunchDelaySeconds: given.maxLaunchDelaySeconds ?? 300,
    ...readStrategies(given, volumes, problems),
    killSelection: given.killSelection ?? 'YOUNGEST_FIRST',
    taskKillGracePeriodSeconds: given.taskKillGracePeriodSeconds,
    residency: given.residency && {
      relaunchEscalationTimeoutSeconds: given.residency.relaunchEscalationTimeoutSeconds ?? 3600,
      taskLostBehavior: given.residency.taskLostBehavior ?? 'WAIT_FOREVER',
    },
    requirePorts: isHost && (given.requirePorts ?? false),
    tty: given.tty,
    networks,
    container,
    portDefinitions,
  })
}

function readId(given: Given, options: ReadOptions, problems: Problems): string {
  const id = resolveId(given.id ?? '', options.group)
  const isMissing = given.id === undefined || given.id.trim() === ''
  const mistake = isMissing ? 'must name the app, such as "/shop/web"' : mistakeInId(id)
  if (mistake !== undefined) problems.rule(['id'], '/id', mistake)
  return id
}

function readDependencies(
  { dependencies = [] }: Given,
  id: string,
  { group }: ReadOptions,
  problems: Problems,
): readonly string[] {
  return dependencies.map((given, i) => {
    const found = resolveId(given, group)
    const mistake = found === id ? 'must not be the app itself' : mistakeInId(found)
    if (mistake !== undefined) problems.add(`/dependencies(${i})`, mistake)
    return found
  })
}

function readResources(
  given: Given,
  { features }: ReadOptions,
  problems: Problems,
): Pick<App, 'cpus' | 'mem' | 'disk' | 'gpus' | 'resourceLimits'> {
  const { cpus = 1, mem = 128, disk = 0, gpus = 0, resourceLimits: limits } = given
  if (gpus > 0) {
    if (!features?.has('gpu_resources')) {
      problems.add('/gpus', 'needs --enable_features=gpu_resources')
    }
    if (given.container && (given.container.type ?? 'DOCKER') === 'DOCKER') {
      problems.rule(['container'], '/gpus', 'needs a container of type MESOS, or none')
    }
  }
  for (const [name, least] of Object.entries({ cpus, mem })) {
    const limit = limits?.[name as 'cpus' | 'mem']
    if (typeof limit === 'number' && limit < least) {
      problems.rule(
        [name],
        `/resourceLimits/${name}`,
        `must be at least ${name} (${least}), or "unlimited"`,
      )
    }
  }
  return present({ cpus, mem, disk, gpus, resourceLimits: limits && present(limits) })
}
