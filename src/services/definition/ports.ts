// Parses the ports of an app: definitions in host mode, and mappings with any other network.

import type { Network, PortDefinition, PortMapping, Protocol } from '../model/app.ts'
import type { AppInput } from './schema.ts'
import { omitUndefined } from './omit-undefined.ts'
import type { Problems } from './problems.ts'

type GivenMapping = NonNullable<NonNullable<AppInput['container']>['portMappings']>[number]

const PORT_FIELDS = ['ports', 'portDefinitions', 'container', 'ipAddress', 'networks']
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,254}$/

const protocolOf = (given: Protocol | 'tcp,udp' = 'tcp'): Protocol =>
  given === 'tcp,udp' ? 'udp,tcp' : given

export function readPortDefinitions(
  given: AppInput,
  problems: Problems,
): readonly PortDefinition[] {
  const { ports, portDefinitions } = given
  const mappings = given.container?.portMappings ?? given.container?.docker?.portMappings
  if (mappings && mappings.length > 0) {
    problems.warn(
      given.container?.portMappings ? '/container/portMappings' : '/container/docker/portMappings',
      'are ignored in host mode: add "networks": [{"mode": "container/bridge"}] to use them',
    )
  }
  if (!portDefinitions) {
    if (!ports) return [{ port: 0, protocol: 'tcp', name: 'default', labels: {} }]
    const found = ports.map((port): PortDefinition => ({ port, protocol: 'tcp', labels: {} }))
    checkUnique(ports, i => `/ports(${i})`, problems)
    return found
  }
  if (ports && ports.length > 0 && portDefinitions.length > 0 && !sameNumbers(ports, given)) {
    problems.add('/ports', 'must be absent or have the same ports as portDefinitions')
  }
  const found = portDefinitions.map(({ port = 0, protocol, name, labels = {} }) =>
    omitUndefined({ port, protocol: protocolOf(protocol), name, labels }),
  )
  const at = (i: number): string => `/portDefinitions(${i})`
  checkUnique(
    found.map(({ port }) => port),
    i => `${at(i)}/port`,
    problems,
  )
  checkNames(found, at, problems)
  return found
}

const sameNumbers = (ports: readonly number[], { portDefinitions = [] }: AppInput): boolean =>
  ports.length === portDefinitions.length &&
  ports.every((port, i) => port === (portDefinitions[i]!.port ?? 0))

export function readPortMappings(
  given: AppInput,
  networks: readonly Network[],
  problems: Problems,
): readonly PortMapping[] {
  const isBridge = networks.some(({ mode }) => mode === 'container/bridge')
  const { mappings, path } = givenMappings(given, problems)
  const found = mappings.map(
    ({ containerPort = 0, hostPort, servicePort = 0, protocol, name, labels = {}, networkNames }) =>
      omitUndefined({
        containerPort,
        hostPort: hostPort ?? (isBridge ? 0 : undefined),
        servicePort,
        protocol: protocolOf(protocol),
        name,
        labels,
        networkNames: networkNames ?? [],
      }),
  )
  const at = (i: number): string => `${path}(${i})`
  checkUnique(
    found.map(({ hostPort = 0 }) => hostPort),
    i => `${at(i)}/hostPort`,
    problems,
  )
  const services = found.map(({ servicePort, protocol }) => ({ servicePort, protocol }))
  checkServicePorts(services, i => `${at(i)}/servicePort`, problems)
  checkNames(found, at, problems)
  checkNetworkNames(found, networks, at, problems)
  return found
}

function givenMappings(
  given: AppInput,
  problems: Problems,
): { readonly mappings: readonly GivenMapping[]; readonly path: string } {
  const { container, ipAddress } = given
  const old = container?.docker?.portMappings
  const discovered = ipAddress?.discovery?.ports ?? []
  if (old && old.length > 0 && container?.portMappings && container.portMappings.length > 0) {
    problems.add(
      '/container/docker/portMappings',
      'must be absent if container/portMappings is given',
    )
  }
  const current = container?.portMappings ?? old
  const path =
    container?.portMappings || !old ? '/container/portMappings' : '/container/docker/portMappings'
  if (discovered.length > 0) {
    if (!current || current.length === 0) {
      return {
        mappings: discovered.map(({ number = 0, name, protocol }) => ({
          containerPort: number,
          name,
          protocol,
        })),
        path: '/ipAddress/discovery/ports',
      }
    }
    problems.add('/ipAddress/discovery/ports', `must be absent if ${path.slice(1)} is given`)
  }
  // Old clients list service ports beside the mappings; each service port beyond the number of
  // mappings adds a port.
  const services = given.portDefinitions?.map(({ port = 0 }) => port) ?? given.ports ?? []
  const mappings = current ?? (services.length > 0 ? [] : [{}])
  const more = services.slice(mappings.length).map(servicePort => ({ servicePort }))
  return { mappings: [...mappings, ...more], path }
}

/** An offer has each host port once, for all protocols. */
function checkUnique(
  ports: readonly number[],
  at: (i: number) => string,
  problems: Problems,
): void {
  const seen = new Set<number>()
  for (const [i, port] of ports.entries()) {
    if (port !== 0 && seen.has(port)) {
      problems.rule(
        PORT_FIELDS,
        at(i),
        `must be unique, but ${port} occurs twice; for both protocols set "protocol": "udp,tcp"`,
      )
    }
    seen.add(port)
  }
}

function checkServicePorts(
  ports: readonly { readonly servicePort: number; readonly protocol: Protocol }[],
  at: (i: number) => string,
  problems: Problems,
): void {
  const seen = new Set<string>()
  for (const [i, { servicePort, protocol }] of ports.entries()) {
    for (const one of servicePort === 0 ? [] : protocol.split(',')) {
      const port = `${servicePort}/${one}`
      if (seen.has(port)) problems.add(at(i), `must be unique, but ${port} occurs twice`)
      seen.add(port)
    }
  }
}

function checkNames(
  ports: readonly { readonly name?: string }[],
  at: (i: number) => string,
  problems: Problems,
): void {
  const seen = new Set<string>()
  for (const [i, { name }] of ports.entries()) {
    if (name === undefined) continue
    if (!NAME.test(name)) {
      problems.add(`${at(i)}/name`, 'must have only letters, digits, hyphens, dots and underscores')
    } else if (seen.has(name)) {
      problems.add(`${at(i)}/name`, `must be unique, but "${name}" occurs twice`)
    }
    seen.add(name)
  }
}

function checkNetworkNames(
  mappings: readonly PortMapping[],
  networks: readonly Network[],
  at: (i: number) => string,
  problems: Problems,
): void {
  const known = new Set(networks.map(({ name }) => name))
  for (const [i, { hostPort, networkNames }] of mappings.entries()) {
    const wrong = networkNames.find(name => !known.has(name))
    if (wrong !== undefined) {
      problems.add(`${at(i)}/networkNames`, 'must have only names of networks of the same app')
    } else if (networks.length > 1 && hostPort !== undefined && networkNames.length !== 1) {
      problems.add(
        `${at(i)}/networkNames`,
        'must name one network, because the app has several and this port has a host port',
      )
    }
  }
}
