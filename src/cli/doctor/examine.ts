// Queries all masters and agents of a cluster, and collects findings.

import * as v from 'valibot'
import { addressOf, parsePid } from '../../actors/pid.ts'
import { UserError } from '../../base/errors.ts'
import { VERSION } from '../../base/version.ts'
import { isList } from '../../detector/location.ts'
import { ListedAgent, ListedFramework, Overview, TaskPage } from '../../messages/list.ts'
import { LeaderResponse } from '../client/ask-master.ts'
import { authorizationOf } from '../client/authorization.ts'
import type { Server } from '../client/caller.ts'
import { readFromMaster } from '../client/request.ts'
import { leaderAddress } from '../client/leader.ts'
import { fetchList } from '../client/lists.ts'
import { locate } from '../client/locate.ts'
import { clockFindings } from './clocks.ts'
import { failureFindings, type RecentTasks } from './failures.ts'
import { type Finding, note, problem } from './finding.ts'
import { isLocal, inodeFindings, systemdFindings } from './local.ts'
import { get, probe, type Probe, parseOrUndefined } from './probe.ts'
import { advertisedAddress, masterFindings, type MasterProbe } from './masters.ts'
import { agentFinding, frameworkFinding, overviewFindings } from './members.ts'
import { checkSchedulers, type ClusterView, type Targets } from './schedulers.ts'
import { diskFindings, isLoopback, isolationFindings, versionFindings } from './servers.ts'

export interface Report {
  readonly findings: readonly Finding[]
  /** Numbers of masters and agents that were checked. */
  readonly masters: number
  readonly agents: number
}

const CONCURRENCY = 64
const MAX_MASTERS = 64
/** Maximum number of failed tasks, and of others, that are compared. */
const MAX_TASKS = 1_000

export async function examine(given: Targets): Promise<Report> {
  const authorization = authorizationOf(given)
  const masters = await probeMasters(await startingPoints(given.master), authorization)
  const leader = masters.find(({ leadership }) => leadership?.leading)
  const master = leader && { address: leader.address, authorization }
  const cluster = master && (await queryLeader(master))
  const agents = leader && cluster ? await probeAgents(cluster.pids, advertisedAddress(leader)) : []
  const own = { own: VERSION, hasAgents: (cluster?.pids.size ?? 0) > 0 }
  const schedulers = await checkSchedulers(given, cluster?.view)
  const definedSince = new Map(schedulers.flatMap(report => report.definedSince ?? []))
  const findings = [
    ...masterFindings(masters, own),
    ...masters.flatMap(seen => (isLocal(seen.address) ? inodeFindings(seen.address, seen) : [])),
    ...(cluster?.findings ?? []),
    ...(cluster?.recent ? failureFindings({ ...cluster.recent, definedSince }) : []),
    ...schedulers.flatMap(report => report.findings),
    ...agents.flatMap(agentProbeFindings),
    ...clockFindings([
      ...masters,
      ...agents.map(({ seen, where }) => ({ ...seen, address: where })),
    ]),
    ...systemdFindings(
      'master',
      masters.filter(({ leadership }) => leadership).map(({ address }) => address),
    ),
    ...(cluster ? systemdFindings('agent', [...cluster.pids.values()]) : []),
  ]
  return { findings, masters: masters.length, agents: agents.length }
}

/** The masters to ask first. With ZooKeeper that is only the leader, which knows the other masters. */
async function startingPoints(text: string): Promise<readonly string[]> {
  const masters = await locate(text)
  return isList(masters) ? masters : [await leaderAddress(text)]
}

/** Asks the given masters, and all further masters that they report. */
async function probeMasters(
  from: readonly string[],
  authorization: string | undefined,
): Promise<readonly MasterProbe[]> {
  const probed = new Map<string, MasterProbe>()
  for (let next = from; next.length > 0; ) {
    const probes = await Promise.all(next.map(address => probeMaster({ address, authorization })))
    for (const answer of probes) probed.set(answer.address, answer)
    const known = probes.flatMap(({ leadership }) => leadership?.masters ?? [])
    next = [...new Set(known)].filter(each => !probed.has(each)).slice(0, MAX_MASTERS - probed.size)
  }
  return [...probed.values()]
}

async function probeMaster(server: Server): Promise<MasterProbe> {
  const seen = await probe(server)
  if (seen.failure) return seen
  const [leader, health] = await Promise.all(
    ['/leader', '/replicated-log/health'].map(path => get(server, path).catch(() => undefined)),
  )
  const unhealthy = health?.status === 503 ? health.text : undefined
  return { ...seen, leadership: parseOrUndefined(leader, LeaderResponse), unhealthy }
}

interface Cluster {
  readonly findings: readonly Finding[]
  /** Addresses of the active agents, keyed by `hostname:port`. */
  readonly pids: ReadonlyMap<string, string>
  readonly view?: ClusterView | undefined
  readonly recent?: RecentTasks | undefined
}

const Agents = v.object({
  slaves: v.array(
    v.object({ hostname: v.string(), port: v.number(), pid: v.string(), active: v.boolean() }),
  ),
})
const Maintenance = v.object({
  down_machines: v.optional(
    v.array(v.object({ hostname: v.optional(v.string()), ip: v.optional(v.string()) })),
    [],
  ),
})

async function queryLeader(leader: Server): Promise<Cluster> {
  try {
    const [overview, agents, frameworks, { slaves }, { down_machines: down }] = await Promise.all([
      readFromMaster(leader, '/list/overview', Overview),
      fetchList(leader, 'agents', '', ListedAgent),
      fetchList(leader, 'frameworks', '', ListedFramework),
      readFromMaster(leader, '/slaves', Agents),
      readFromMaster(leader, '/maintenance/status', Maintenance),
    ])
    const now = Date.now()
    const findings = [
      ...overviewFindings(overview, leader.address),
      ...(agents ?? []).flatMap(agent => agentFinding(agent, now, agents) ?? []),
      ...(frameworks ?? []).flatMap(framework => frameworkFinding(framework, frameworks) ?? []),
      ...down.map(({ hostname, ip }) => {
        const host = hostname ?? ip ?? ''
        return note(
          host,
          'the machine is down for maintenance, so its agent cannot register',
          `To end the maintenance: mesos maintenance stop ${host}`,
        )
      }),
    ]
    const pids = slaves.flatMap(({ hostname, port, pid, active }) => {
      const parsed = parsePid(pid)
      return active && parsed ? [[`${hostname}:${port}`, addressOf(parsed)] as const] : []
    })
    const view = frameworks && { master: leader, frameworks, agents }
    return { findings, pids: new Map(pids), view, recent: await recentTasks(leader, overview) }
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    if (error.code === 'unauthenticated' && leader.authorization !== undefined) {
      const todo =
        "Correct '--principal' and '--secret', or '--cluster_secret'; 'mesos config' shows where they are set."
      return {
        findings: [problem(leader.address, 'the master rejects these credentials', todo)],
        pids: new Map(),
      }
    }
    const todo = error.hint ?? "Check the master's log."
    const what = `cannot list agents, frameworks and tasks: ${error.message.replace(/\.$/, '')}`
    return { findings: [problem(leader.address, what, todo)], pids: new Map() }
  }
}

async function recentTasks(leader: Server, overview: Overview): Promise<RecentTasks | undefined> {
  const { count } = overview.failed
  if (count === 0) return undefined
  const tasks = async (query: string, limit: number) =>
    (await readFromMaster(leader, `/list/tasks?${query}&limit=${limit}`, TaskPage)).rows
  const [failed, others] = await Promise.all([
    tasks(
      'state=failed,error,lost,dropped,gone,gone_by_operator&sort=-ended',
      Math.min(count, MAX_TASKS),
    ),
    tasks('state=running,finished,killed&sort=-started', MAX_TASKS),
  ])
  const activeAgents = overview.agents['active'] ?? 0
  return { failed, others, activeAgents, nowSeconds: Date.now() / 1000 }
}

interface AgentProbe {
  readonly where: string
  readonly seen: Probe
}

/**
 * Agents get no credentials: without a cluster secret, any process can register as an agent. `master`: the leader's address. An agent on
 * another machine that advertises a loopback address is not asked, since the response would come from this machine.
 */
async function probeAgents(
  pids: ReadonlyMap<string, string>,
  master: string | undefined,
): Promise<readonly AgentProbe[]> {
  const left = [...pids]
  const found: AgentProbe[] = []
  const worker = async () => {
    for (let next = left.pop(); next; next = left.pop()) {
      const [where, address] = next
      const isElsewhere = isLoopback(address) && master !== undefined && !isLoopback(master)
      found.push({ where, seen: isElsewhere ? { address } : await probe({ address }) })
    }
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, worker))
  return found.toSorted((a, b) => (a.where < b.where ? -1 : 1))
}

function agentProbeFindings({ where, seen }: AgentProbe): readonly Finding[] {
  const { address, failure, version } = seen
  if (failure) {
    const what = `the agent is registered, but ${address} cannot be reached from here: ${failure.why}`
    return [
      problem(
        where,
        what,
        "Open its port in the firewall, or start it with a reachable '--advertise_ip'.",
      ),
    ]
  }
  if (version === undefined && isLoopback(address)) {
    const what = `the agent advertises the loopback address ${address}, which other machines cannot reach`
    return [
      problem(where, what, "Start it with a reachable address in '--ip' or '--advertise_ip'."),
    ]
  }
  return [
    ...versionFindings(where, version, VERSION),
    ...diskFindings(where, seen, 'agent'),
    ...isolationFindings(where, seen),
    ...(isLocal(address) ? inodeFindings(where, seen) : []),
  ]
}
