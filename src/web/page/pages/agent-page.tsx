// The page of one agent: its resources, usage and tasks. Also covers unreachable and gone agents.

import { addressText } from '../../../lists/address.ts'
import type { Drains } from '../../../messages/draining.ts'
import type { ListedAgent, ListPage } from '../../../messages/list.ts'
import { AgentActions } from './agent-actions.tsx'
import { DrainProgress } from '../components/drain-progress.tsx'
import { formatCpus, formatMegabytes, stateName } from '../data/format.ts'
import { Fact } from '../components/header.tsx'
import { Id } from '../components/id.tsx'
import { Ago } from '../components/time.tsx'
import type { Agent } from '../data/state.ts'
import { MemberBadge } from '../components/state-badge.tsx'
import { usageOf } from '../data/summary.ts'
import { TaskTables } from '../components/task-table.tsx'
import { UsageBar } from '../components/usage-bar.tsx'
import { useQuery } from '../data/use-query.ts'
import { WhyOffers } from '../components/why-offers.tsx'
import type { BrowserEnv } from '../data/browser-env.ts'

export interface AgentPageProps {
  readonly agentId: string
  readonly env: BrowserEnv
}

export function AgentPage({ agentId, env }: AgentPageProps) {
  const id = new URLSearchParams({ id: agentId })
  const { value: found, problem } = useQuery<ListPage<ListedAgent>>(`list/agents?${id}`)
  const agent = found?.rows[0]
  const isPresent = agent !== undefined && !(agent.state in ABSENT)
  return (
    <>
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/agents">Agents</a>
      </nav>
      {agent ? (
        <AgentHead agent={agent} env={env} />
      ) : (
        <p class="empty">
          {found ? `Agent ${agentId} was not found.` : (problem?.text ?? 'Loading…')}
        </p>
      )}
      <TaskTables of={{ agent: agentId }} noneActive="This agent has no active tasks." />
      {isPresent && <WhyOffers about="agent" id={agentId} />}
    </>
  )
}

/** For each state of an absent agent: why the master has no connection to it, and what becomes of its tasks. */
const ABSENT: Readonly<Record<string, string>> = {
  awaited:
    'The agent has not re-registered since this master was elected. Its tasks are listed when it does; otherwise they become unreachable.',
  unreachable:
    'The master cannot reach the agent. Its tasks may still be running, and become active again when it reconnects.',
  gone: 'An operator marked the agent as gone. It cannot register with this ID again, and its tasks count as terminated.',
}

function AgentHead({ agent, env }: { readonly agent: ListedAgent; readonly env: BrowserEnv }) {
  const { id, state, tasks } = agent
  const { value: drains } = useQuery<Drains>('drains')
  const drain = drains?.drains.find(one => one.agent_id === id)
  const name = agent.hostname ? addressText(agent) : `Agent ${id}`
  return (
    <>
      <div class="title">
        <h1>
          {name} <MemberBadge state={stateName(state)} />
        </h1>
        <AgentActions env={env} id={id} host={name} state={stateName(state)} tasks={tasks} />
      </div>
      {state in ABSENT && (
        <p class="note">
          {ABSENT[state]}
          {agent.since !== undefined && (
            <>
              {' '}
              Since <Ago atMs={agent.since * 1000} />.
            </>
          )}
        </p>
      )}
      {drain && <DrainProgress drain={drain} />}
      <dl class="facts boxed">
        <Fact name="ID">
          <Id id={id} what="agent id" />
        </Fact>
        {agent.unfit !== undefined && <Fact name="Cannot launch">{agent.unfit}</Fact>}
        {!(state in ABSENT) && <Details id={id} />}
        {Object.entries(agent.attributes ?? {}).map(([attribute, value]) => (
          <Fact key={attribute} name={attribute}>
            {value}
          </Fact>
        ))}
        {agent.registered_time !== undefined && (
          <Fact name="Registered">
            <Ago atMs={agent.registered_time * 1000} />
          </Fact>
        )}
        {agent.reregistered_time !== undefined && (
          <Fact name="Re-registered">
            <Ago atMs={agent.reregistered_time * 1000} />
          </Fact>
        )}
      </dl>
      {!(state in ABSENT) && <Usages agent={agent} />}
    </>
  )
}

const DETAILS_POLL_MS = 10_000

/** Agent details that `/list/agents` omits. */
function Details({ id }: { readonly id: string }) {
  const query = new URLSearchParams({ slave_id: id })
  const { value } = useQuery<{ readonly slaves: readonly Agent[] }>(
    `slaves?${query}`,
    DETAILS_POLL_MS,
  )
  const agent = value?.slaves[0]
  return (
    <>
      {agent?.pid && <Fact name="Address">{agent.pid.split('@').at(-1)}</Fact>}
      {agent?.version && <Fact name="Version">{agent.version}</Fact>}
      {agent?.resources.ports && <Fact name="Ports">{agent.resources.ports}</Fact>}
    </>
  )
}

function Usages({ agent }: { readonly agent: ListedAgent }) {
  const { resources: total, used_resources: used, offered_resources: offered } = agent
  const usage = (name: keyof typeof total) => usageOf(used[name], offered[name], total[name])
  return (
    <section class="usages boxed" aria-label="Resources">
      <UsageBar title="CPUs" usage={usage('cpus')} format={formatCpus} />
      <UsageBar title="Memory" usage={usage('mem')} format={formatMegabytes} />
      <UsageBar title="Disk" usage={usage('disk')} format={formatMegabytes} small />
    </section>
  )
}
