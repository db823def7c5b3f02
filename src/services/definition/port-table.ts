// Lists the ports of an app with their three easily confused numbers: container, host and service
// port.

import { type App, isOnHost, type Protocol } from '../model/app.ts'

export interface PortRow {
  /** The variable in which a task finds its port. */
  readonly variable: string
  readonly name?: string
  readonly protocol: Protocol
  /** Where the program listens inside of its container. */
  readonly containerPort: number | 'as hostPort'
  /** The port on the agent. `random`: each instance gets a port from its offer. */
  readonly hostPort: number | 'random' | 'none'
  /** Where load balancers listen. Nothing binds it on agents. */
  readonly servicePort: number
}

export function portTable(app: Omit<App, 'version' | 'versionInfo'>): readonly PortRow[] {
  const { portDefinitions = [], container, requirePorts } = app
  const variable = (i: number): string => `PORT${i}`
  if (isOnHost(app)) {
    return portDefinitions.map(({ port, protocol, name }, i) => ({
      variable: variable(i),
      ...(name !== undefined && { name }),
      protocol,
      containerPort: 'as hostPort',
      hostPort: requirePorts ? port : 'random',
      servicePort: port,
    }))
  }
  const mappings = container?.portMappings ?? []
  return mappings.map(({ containerPort, hostPort, servicePort, protocol, name }, i) => ({
    variable: variable(i),
    ...(name !== undefined && { name }),
    protocol,
    containerPort: containerPort === 0 ? 'as hostPort' : containerPort,
    hostPort: hostPort === undefined ? 'none' : hostPort === 0 ? 'random' : hostPort,
    servicePort,
  }))
}
