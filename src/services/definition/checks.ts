// Parses health checks, readiness checks and `check`, whose result is only reported.

import type { Check, HealthCheck, ReadinessCheck } from '../model/app.ts'
import type { AppInput } from './schema.ts'
import { omitUndefined } from './omit-undefined.ts'
import type { Problems } from './problems.ts'

/** The ports that checks can name. */
export interface Ports {
  readonly length: number
  readonly names: ReadonlySet<string>
}

const NEEDED = ['healthChecks', 'container', 'ports', 'portDefinitions', 'networks', 'ipAddress']

export function readHealthChecks(
  { healthChecks = [] }: AppInput,
  ports: Ports,
  problems: Problems,
): readonly HealthCheck[] {
  const found = healthChecks.map((check, i): HealthCheck => {
    const at = `/healthChecks(${i})`
    const { path, port, command, ignoreHttp1xx, ipProtocol } = check
    const protocol = check.protocol ?? (command ? 'COMMAND' : 'HTTP')
    const isCommand = protocol === 'COMMAND'
    const portIndex = check.portIndex ?? (isCommand || port !== undefined ? undefined : 0)
    if (isCommand && (command?.value ?? '') === '') {
      problems.add(`${at}/command`, 'must have a command, such as {"value": "test -e ready"}')
    }
    if (command?.arguments && (command.arguments[0] ?? '') === '') {
      problems.add(`${at}/command/arguments`, 'must start with an executable, or be absent')
    }
    if (!isCommand && port === undefined) checkIndex(portIndex!, ports, `${at}/portIndex`, problems)
    return omitUndefined({
      protocol,
      path,
      portIndex,
      port,
      command:
        command?.value === undefined
          ? undefined
          : omitUndefined({ value: command.value, arguments: command.arguments }),
      gracePeriodSeconds: check.gracePeriodSeconds ?? 300,
      intervalSeconds: check.intervalSeconds ?? 60,
      timeoutSeconds: check.timeoutSeconds ?? 20,
      maxConsecutiveFailures: check.maxConsecutiveFailures ?? 3,
      delaySeconds: check.delaySeconds ?? 15,
      ignoreHttp1xx,
      ipProtocol,
    })
  })
  const onAgent = found.filter(({ protocol }) => protocol.startsWith('MESOS_'))
  if (onAgent.length > 1) {
    const names = onAgent.map(({ protocol }) => protocol).join(', ')
    problems.add(
      '/healthChecks',
      `must have at most one MESOS_ check, not ${names}: HTTP, HTTPS and TCP checks can be added to it`,
    )
  }
  return found
}

function checkIndex(index: number, ports: Ports, path: string, problems: Problems): void {
  if (index < ports.length) return
  problems.rule(
    NEEDED,
    path,
    ports.length === 0
      ? 'must be absent, because the app has no ports: use "port"'
      : `must be less than ${ports.length}, the number of ports`,
  )
}

export function readCheck(
  { check, container }: AppInput,
  ports: Ports,
  problems: Problems,
): Check | undefined {
  if (!check) return undefined
  const { http, tcp, exec } = check
  if ([http, tcp, exec].filter(Boolean).length !== 1) {
    problems.add('/check', 'must have one of http, tcp and exec')
  }
  if (container && (container.type ?? 'DOCKER') === 'DOCKER') {
    problems.rule(
      ['container', 'check'],
      '/check',
      'must be absent with a container of type DOCKER',
    )
  }
  for (const [kind, { port, portIndex = 0 }] of Object.entries(omitUndefined({ http, tcp }))) {
    if (port === undefined) checkIndex(portIndex, ports, `/check/${kind}/portIndex`, problems)
  }
  const shell = exec?.command?.shell
  if (exec && (shell ?? '') === '') problems.add('/check/exec/command/shell', 'must have a command')
  return omitUndefined({
    http: http && omitUndefined(http),
    tcp: tcp && omitUndefined(tcp),
    exec: shell === undefined ? undefined : { command: { shell } },
    intervalSeconds: check.intervalSeconds ?? 60,
    timeoutSeconds: check.timeoutSeconds ?? 20,
    delaySeconds: check.delaySeconds ?? 15,
  })
}

export function readReadinessChecks(
  { readinessChecks = [] }: AppInput,
  ports: Ports,
  problems: Problems,
): readonly ReadinessCheck[] {
  if (readinessChecks.length > 1) problems.add('/readinessChecks', 'must have at most one check')
  return readinessChecks.map((check, i) => {
    const { intervalSeconds = 30, timeoutSeconds = 10, portName = 'http-api' } = check
    const codes = check.httpStatusCodesForReady ?? []
    if (timeoutSeconds >= intervalSeconds) {
      problems.add(
        `/readinessChecks(${i})/timeoutSeconds`,
        `must be less than intervalSeconds, which is ${intervalSeconds}`,
      )
    }
    if (!ports.names.has(portName)) {
      const names = Array.from(ports.names, name => `"${name}"`).join(', ')
      problems.rule(
        [...NEEDED, 'readinessChecks'],
        `/readinessChecks(${i})/portName`,
        `must be the name of a port: ${names === '' ? 'none has a name' : names}, not "${portName}"`,
      )
    }
    return {
      name: check.name ?? 'readinessCheck',
      protocol: check.protocol ?? 'HTTP',
      path: check.path ?? '/',
      portName,
      intervalSeconds,
      timeoutSeconds,
      httpStatusCodesForReady: codes.length > 0 ? codes : [200],
      preserveLastResponse: check.preserveLastResponse ?? false,
    }
  })
}
