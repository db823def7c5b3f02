// The historical view: the agents in the registry at a log position. The registry has no
// frameworks, tasks or offers.

import type { ListedAgent, ListPage, Overview, Past } from '../../../messages/list.ts'
import { addressText } from '../../../lists/address.ts'
import { AgentTables, attributesOf } from '../components/agent-table.tsx'
import { formatCpus, formatMegabytes, formatNumber, stateName } from '../data/format.ts'
import { Fact } from '../components/header.tsx'
import { Id } from '../components/id.tsx'
import { SecondsAgo } from '../components/time.tsx'
import type { Route } from '../data/routes.ts'
import { MemberBadge } from '../components/state-badge.tsx'
import { presentAgents } from '../data/summary.ts'
import { useQuery } from '../data/use-query.ts'

export interface HistoryViewProps {
  readonly route: Route
  readonly overview: Overview
  readonly past: Past
}

export function HistoryView({ route, overview, past }: HistoryViewProps) {
  switch (route.page) {
    case 'overview':
      return (
        <>
          <h1 class="visually-hidden">Historical overview</h1>
          <Counts overview={overview} />
          <AgentTables address="" position={past.position} />
        </>
      )
    case 'agents':
      return (
        <>
          <h1 class="visually-hidden">Historical agents</h1>
          <AgentTables address="" position={past.position} />
        </>
      )
    case 'agent':
      return <Agent position={past.position} agentId={route.agentId} />
    default:
      return (
        <p class="empty">
          The registry stores only agents, so there is no history of frameworks, tasks or offers.{' '}
          <a href="#/">Back to the overview</a>
        </p>
      )
  }
}

function Counts({ overview }: { readonly overview: Overview }) {
  const { cpus, mem, disk } = overview.resources.total
  const { agents } = overview
  return (
    <dl class="facts boxed" aria-label="Counts">
      <Fact name="Admitted agents">{formatNumber(presentAgents(overview))}</Fact>
      <Fact name="Unreachable">{formatNumber(agents['unreachable'] ?? 0)}</Fact>
      <Fact name="Gone">{formatNumber(agents['gone'] ?? 0)}</Fact>
      <Fact name="CPUs">{formatCpus(cpus)}</Fact>
      <Fact name="Memory">{formatMegabytes(mem)}</Fact>
      <Fact name="Disk">{formatMegabytes(disk)}</Fact>
    </dl>
  )
}

function Agent({ position, agentId }: { readonly position: number; readonly agentId: string }) {
  const query = new URLSearchParams({ position: String(position), id: agentId })
  const { value, problem } = useQuery<ListPage<ListedAgent>>(`list/agents?${query}`)
  const agent = value?.rows[0]
  const isAway = agent?.since !== undefined
  return (
    <>
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/agents">Agents</a>
      </nav>
      <h1>
        {(agent && addressText(agent)) || `Agent ${agentId}`}{' '}
        {agent && <MemberBadge state={stateName(agent.state)} />}
      </h1>
      {!value && <p class="empty">{problem?.text ?? 'Loading…'}</p>}
      {value && !agent && (
        <p class="note">At position {position} this agent was not in the registry.</p>
      )}
      {agent && isAway && (
        <p class="note">
          At position {position} this agent was {agent.state} (<SecondsAgo at={agent.since} />
          ). The registry stores only the ID of such an agent. Go to an earlier position to see its
          resources.
        </p>
      )}
      {agent && !isAway && (
        <dl class="facts boxed">
          <Fact name="ID">
            <Id id={agent.id} what="agent id" />
          </Fact>
          <Fact name="CPUs">{formatCpus(agent.resources.cpus)}</Fact>
          <Fact name="Memory">{formatMegabytes(agent.resources.mem)}</Fact>
          <Fact name="Disk">{formatMegabytes(agent.resources.disk)}</Fact>
          {attributesOf(agent) && <Fact name="Attributes">{attributesOf(agent)}</Fact>}
        </dl>
      )}
    </>
  )
}
