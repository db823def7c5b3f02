// Builds the checks that an agent runs. `agentChecks` selects them; the leader runs the others.

import type { CheckInfo, HealthCheck as AgentCheck } from '../../messages/check.ts'
import {
  agentChecks,
  type App,
  type Check,
  type HealthCheck,
  isForAgents,
  isOnHost,
  toleratedFailures,
} from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import type { Port } from './ports.ts'

/** The largest value of `consecutive_failures`: no check fails so often. */
const NEVER = 0xffff_ffff
/**
 * The leader kills unhealthy instances, since only it sees the health of the others. Without a
 * leader, failure reports would pile up on the agent, so the agent kills the task after this many
 * consecutive failures.
 */
const AGENT_KILL_THRESHOLD = 1_000

type Target = Pick<HealthCheck, 'port' | 'portIndex'>

/**
 * Where the leader finds a port of an instance, for the checks that it does itself: on the host or,
 * if the host has no such port, at the instance's own address. Undefined while that is not known.
 * `portName` is for readiness checks.
 */
export function addressToCheck(
  app: App,
  { port, portIndex = 0, portName }: Target & { readonly portName?: string },
  { host, ports, ipAddresses }: Instance,
): { readonly host: string; readonly port: number } | undefined {
  const mappings = app.container?.portMappings ?? []
  const all = isOnHost(app) ? (app.portDefinitions ?? []) : mappings
  const index = portName === undefined ? portIndex : all.findIndex(({ name }) => name === portName)
  const hasOwnAddress = !isOnHost(app) && mappings[index]?.hostPort === undefined
  const at = hasOwnAddress ? ipAddresses[0]?.ipAddress : host
  const number = port ?? ports[index]
  return at === undefined || number === undefined ? undefined : { host: at, port: number }
}

/**
 * The port as the instance itself sees it, since agents probe from inside the instance's network.
 */
const insidePort = (check: Target, ports: readonly Port[]): number =>
  check.port ?? ports[check.portIndex ?? 0]?.inside ?? 0

export function healthCheck(app: App, ports: readonly Port[]): AgentCheck | undefined {
  const checks = agentChecks(app).map(index => app.healthChecks[index]!)
  const [first] = checks
  if (!first) return undefined
  const { protocol, ipProtocol = 'IPv4', path = '/' } = first
  if (protocol === 'COMMAND') {
    const argv = checks.length === 1 ? first.command?.arguments : undefined
    if (argv) {
      const command = { shell: false, value: argv[0]!, arguments: [...argv] }
      return { ...timingOf(checks), type: 'COMMAND', command }
    }
    const value = all(checks.map(({ command }) => command?.value ?? 'true'))
    return { ...timingOf(checks), type: 'COMMAND', command: { shell: true, value } }
  }
  const port = insidePort(first, ports)
  const timing = timingOf(checks)
  if (protocol.endsWith('TCP'))
    return { ...timing, type: 'TCP', tcp: { protocol: ipProtocol, port } }
  const scheme = protocol.endsWith('HTTPS') ? 'https' : 'http'
  const http = { protocol: ipProtocol, scheme, port, path: absolute(path) }
  return { ...timing, type: 'HTTP', http }
}

/** One command that succeeds if all do. */
const all = (commands: readonly string[]): string =>
  commands.length === 1 ? commands[0]! : commands.map(command => `(${command}\n)`).join(' && ')

const absolute = (path: string): string => (path.startsWith('/') ? path : `/${path}`)

/** Joined commands use the strictest of their settings, and the sum of their timeouts. */
function timingOf(checks: readonly HealthCheck[]) {
  const min = (of: (check: HealthCheck) => number): number => Math.min(...checks.map(of))
  return {
    delay_seconds: min(check => (isForAgents(check) ? check.delaySeconds : 0)),
    interval_seconds: min(check => check.intervalSeconds),
    timeout_seconds: checks.reduce((sum, check) => sum + check.timeoutSeconds, 0),
    grace_period_seconds: min(check => check.gracePeriodSeconds),
    consecutive_failures: min(failuresUntilKill),
  }
}

const failuresUntilKill = (check: HealthCheck): number => {
  const max = toleratedFailures(check)
  return max === undefined ? NEVER : Math.max(AGENT_KILL_THRESHOLD, max + 1)
}

export function checkInfo(check: Check, ports: readonly Port[]): CheckInfo {
  const timing = {
    delay_seconds: check.delaySeconds,
    interval_seconds: check.intervalSeconds,
    timeout_seconds: check.timeoutSeconds,
  }
  const { http, tcp, exec } = check
  if (http) {
    const path = absolute(http.path ?? '/')
    return { ...timing, type: 'HTTP', http: { port: insidePort(http, ports), path } }
  }
  if (tcp) return { ...timing, type: 'TCP', tcp: { port: insidePort(tcp, ports) } }
  const command = { shell: true, value: exec?.command.shell ?? 'true' }
  return { ...timing, type: 'COMMAND', command: { command } }
}
