// Parses one service of a Compose file. Each key has a reader, or a reason why it is unsupported.

import { dockerOptions } from './docker-options.ts'
import { type Draft, newDraft } from './draft.ts'
import type { Field, Reader } from './fields.ts'
import { readHealth } from './health.ts'
import { readMounts } from './mounts.ts'
import { noteRestart, readDeploy, readStringMap } from './deploy.ts'
import { readExposed, readPorts } from './ports.ts'
import { plainValue } from './tree.ts'
import type { Lookup } from './variables.ts'
import { readVariables } from './variables.ts'
import { splitWords } from './units.ts'

export interface Sources {
  readonly variables: Lookup
  /** The content of a file beside the Compose file. Undefined if it cannot be read. */
  readonly readFile: (path: string) => string | undefined
  /** All services in the file, with their DNS names. */
  readonly services: ReadonlyMap<string, string>
}

const IGNORED: Readonly<Record<string, string>> = {
  annotations: "has no effect; use 'labels'",
  attach: "has no effect: use 'mesos service logs' to read the output",
  blkio_config: 'has no effect: block I/O is not limited',
  container_name: "has no effect: each instance has a generated id; see 'mesos service list'",
  cpu_count: "has no effect; use 'deploy.resources.limits.cpus'",
  cpu_percent: "has no effect; use 'deploy.resources.limits.cpus'",
  cpu_period: "has no effect; use 'deploy.resources.limits.cpus'",
  cpu_quota: "has no effect; use 'deploy.resources.limits.cpus'",
  cpu_rt_period: "has no effect; use 'deploy.resources.limits.cpus'",
  cpu_rt_runtime: "has no effect; use 'deploy.resources.limits.cpus'",
  cpu_shares: "has no effect; use 'deploy.resources.reservations.cpus'",
  develop: 'has no effect: it applies to local development only',
  external_links: 'has no effect: pass the address of the other service in an environment variable',
  isolation: 'has no effect on Linux',
  logging: "has no effect: agents store the logs; read them with 'mesos service logs'",
  oom_score_adj: "has no effect: agents derive it from 'deploy.resources'",
  tty: 'has no effect: a service has no terminal',
}

const UNSUPPORTED: Readonly<Record<string, string>> = {
  configs:
    'is not supported: add the file to the image, or pass its content in an environment variable',
  credential_spec: 'is for Windows, and agents run Linux',
  gpus: "is not supported: add 'x-marathon: {gpus: 1}' to the service",
  label_file: "is not supported: list the labels under 'labels'",
  models:
    'is not supported: run the model as a service, and pass its address in an environment variable',
  post_start: 'is not supported: do this in the command of the service',
  pre_stop: 'is not supported: handle SIGTERM in the service',
  provider: 'is not supported: only containers and commands run in a cluster',
  secrets: "is not supported: pass the value under 'environment', such as 'PASSWORD: ${PASSWORD}'",
  use_api_socket: "is not supported: services have no access to the agent's Docker API",
  volumes_from:
    'is not supported: the other container may run on another agent. Mount the same directory in both',
}

export function readService(field: Field, reader: Reader, sources: Sources): Draft {
  const draft = newDraft()
  const { notes } = reader
  const files: Field[] = []
  let build: Field | undefined
  let line: Field | undefined
  const words = (at: Field): readonly string[] | undefined => {
    if (at.node.kind === 'list') return reader.texts(at)
    const found = splitWords(reader.text(at) ?? '')
    if (!found) notes.error(at, 'has an unclosed quote')
    return found
  }
  reader.each(field, {
    ...Object.fromEntries(
      Object.entries(IGNORED).map(([key, what]) => [key, (at: Field) => notes.warn(at, what)]),
    ),
    ...Object.fromEntries(
      Object.entries(UNSUPPORTED).map(([key, what]) => [key, (at: Field) => notes.error(at, what)]),
    ),
    ...dockerOptions(draft, reader),
    build: at => (build = at),
    image: at => (draft.image = reader.text(at)),
    command: at => {
      if (at.node.kind === 'text') line = at
      if (at.node.kind !== 'nothing')
        draft.command = at.node.kind === 'list' ? reader.texts(at) : reader.text(at)
    },
    entrypoint: at => {
      if (at.node.kind !== 'nothing') draft.entrypoint = words(at)
    },
    environment: at => {
      for (const [name, { text, place }] of reader.pairs(at)) {
        const value = text ?? sources.variables(name)
        if (value === undefined) continue
        draft.env[name] = value
        const host = hostIn(name, value, sources.services)
        if (host === undefined) continue
        notes.warn(
          place,
          `refers to the host '${host}', which does not resolve in a cluster: use ${sources.services.get(host)}, which mesos-dns resolves, and give '${host}' a host port (ports: [{target: …, published: …, mode: host}])`,
        )
      }
    },
    env_file: at => files.push(...reader.list(at)),
    labels: at => Object.assign(draft.labels, readStringMap(at, reader)),
    ports: at => draft.ports.push(...readPorts(at, reader)),
    expose: at => draft.ports.push(...readExposed(at, reader)),
    volumes: at => {
      const tmpfs = ({ line, path }: Field, value: string) =>
        draft.options.push({ line, path, key: 'tmpfs', value })
      draft.mounts.push(...readMounts(at, reader, tmpfs))
    },
    healthcheck: at => (draft.healthCheck = readHealth(at, reader)),
    deploy: at => readDeploy(at, draft, reader),
    scale: at => (draft.instances = reader.integer(at)),
    depends_on: at => readDependencies(at, draft, reader),
    links: at => {
      for (const link of reader.list(at)) {
        const [name = '', alias = name] = (reader.text(link) ?? '').split(':')
        draft.dependencies.push({ line: link.line, path: link.path, name })
        if (alias !== name)
          notes.warn(
            link,
            `does not create the alias '${alias}': pass the address in an environment variable`,
          )
      }
    },
    networks: at => readNetworks(at, draft, reader),
    network_mode: at => {
      const mode = reader.text(at) ?? ''
      if (mode === 'host') draft.network = { mode }
      else if (mode !== 'bridge' && mode !== 'default') {
        notes.error(at, `is not supported as '${mode.slice(0, 60)}': use 'host' or 'bridge'`)
      }
    },
    restart: at => noteRestart(at, (reader.text(at) ?? '').replace(/:\d+$/, ''), reader),
    stop_grace_period: at => (draft.graceSeconds = reader.seconds(at)),
    user: at => (draft.user = reader.text(at)),
    privileged: at => (draft.isPrivileged = reader.boolean(at)),
    pull_policy: at => {
      const policy = reader.text(at) ?? ''
      draft.forcesPull = policy === 'always'
      if (!['always', 'missing', 'if_not_present'].includes(policy)) {
        notes.warn(
          at,
          `has no effect as '${policy.slice(0, 60)}': an agent pulls an image that it does not have`,
        )
      }
    },
    cpus: at => (draft.limits.cpus = reader.number(at)),
    mem_limit: at => (draft.limits.mem = reader.mebibytes(at)),
    mem_reservation: at => (draft.requests.mem = reader.mebibytes(at)),
    // Services of inactive profiles are skipped earlier.
    profiles: () => {},
    'x-marathon': at => {
      if (at.node.kind === 'map')
        draft.overrides = plainValue(at.node) as Readonly<Record<string, unknown>>
      else notes.error(at, 'must be a mapping with fields of an app definition')
    },
  })
  // If two files define a variable, the later one wins.
  for (const file of files.toReversed()) readEnvironmentFile(file, draft, reader, sources)
  // A command without an image or an entry point goes to a shell as it is. All others are split
  // into words.
  const isSplit = draft.image !== undefined || draft.entrypoint !== undefined
  if (line && isSplit) words(line)
  if (build) noteBuild(build, draft, reader)
  else if (draft.image === undefined && draft.command === undefined) {
    notes.error(field, "needs an 'image', or a 'command' that runs on the agent itself")
  }
  return draft
}

function noteBuild(build: Field, draft: Draft, { notes }: Reader): void {
  const { image } = draft
  if (image === undefined) {
    // A placeholder, so that the missing image causes no further notes.
    draft.image = 'missing'
    notes.error(
      build,
      "is not supported: agents do not build images. Add an 'image', then build it and push it to a registry: docker compose build --push",
    )
  } else {
    notes.warn(
      build,
      `is skipped: agents pull ${image.slice(0, 200)}. Push it first: docker compose build --push`,
    )
  }
}

/** Variables in the service's `environment` override those of the file. */
function readEnvironmentFile(
  field: Field,
  draft: Draft,
  reader: Reader,
  { variables, readFile }: Sources,
): void {
  const file: { path?: string | undefined; isRequired?: boolean | undefined } = {}
  if (field.node.kind === 'map') {
    reader.each(field, {
      path: at => (file.path = reader.text(at)),
      required: at => (file.isRequired = reader.boolean(at)),
      format: at => reader.oneOf(at, 'raw'),
    })
  } else file.path = reader.text(field)
  const { path, isRequired } = file
  if (path === undefined) return
  const content = readFile(path)
  if (content !== undefined) {
    for (const [name, value] of readVariables(content, variables)) draft.env[name] ??= value
  } else if (isRequired !== false)
    reader.notes.error(field, `refers to '${path.slice(0, 200)}', which cannot be read`)
}

function readDependencies(field: Field, draft: Draft, reader: Reader): void {
  if (field.node.kind !== 'map') {
    for (const item of reader.list(field)) {
      const name = reader.text(item)
      if (name !== undefined) draft.dependencies.push({ line: item.line, path: item.path, name })
    }
    return
  }
  for (const [name, item] of reader.map(field)) {
    const found: { isRequired?: boolean | undefined } = {}
    reader.each(item, {
      condition: at => {
        const condition = reader.oneOf(
          at,
          'service_started',
          'service_healthy',
          'service_completed_successfully',
        )
        if (condition !== 'service_completed_successfully') return
        reader.notes.error(
          at,
          'is not supported: services are always restarted. Do that work first in the command of this service',
        )
      },
      restart: at => {
        if (reader.boolean(at))
          reader.notes.warn(at, 'has no effect: each service is restarted for its own changes only')
      },
      required: at => (found.isRequired = reader.boolean(at)),
    })
    if (found.isRequired !== false)
      draft.dependencies.push({ line: item.line, path: item.path, name })
  }
}

/** Records network names; the top-level `networks` says which of them are external. */
function readNetworks(field: Field, draft: Draft, reader: Reader): void {
  const items =
    field.node.kind === 'map'
      ? [...reader.map(field)]
      : reader.texts(field).map(name => [name, field] as const)
  for (const [name, item] of items) {
    draft.networks.push({ line: item.line, path: item.path, name })
    if (item.node.kind === 'map') {
      for (const [, option] of reader.map(item)) {
        reader.notes.warn(option, 'has no effect: agents choose the addresses of instances')
      }
    }
  }
}

/** The service that a variable's value names as a host. `POSTGRES_DB: db` names none. */
function hostIn(name: string, value: string, services: Sources['services']): string | undefined {
  if (/(HOST|HOSTNAME|SERVER|ADDR|ADDRESS)S?$/i.test(name) && services.has(value)) return value
  const hosts = value.matchAll(/(?:^|[/@,\s])([A-Za-z0-9][\w.-]*)(?=:\d|\/|,|$)/g)
  for (const { 0: found, 1: host = '', index } of hosts) {
    const isAddress = /[/@]/.test(found) || value[index + found.length] === ':'
    if (isAddress && services.has(host)) return host
  }
  return undefined
}
