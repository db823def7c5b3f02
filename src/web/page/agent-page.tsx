// The page of one agent: its resources, usage and tasks. Also covers unreachable and gone agents.

import { addressText } from '../../lists/address.ts'
import type { Drains } from '../../messages/draining.ts'
import type { ListedAgent, ListPage } from '../../messages/list.ts'
import { AgentActions } from './agent-actions.tsx'
import { DrainProgress } from './drain-progress.tsx'
import { formatCpus, formatMegabytes, stateName } from './format.ts'
import { Fact } from './header.tsx'
import { Id } from './id.tsx'
import { Ago } from './now.tsx'
import type { Agent } from './state.ts'
import { MemberBadge } from './state-badge.tsx'
import { usageOf } from './summary.ts'
import { TaskTables } from './task-table.tsx'
import { UsageBar } from './usage-bar.tsx'
import { useAnswer } from './use-answer.ts'
import { WhyOffers } from './why-offers.tsx'
import type { World } from './world.ts'

export interface AgentPageProps {
  readonly agentId: string
  readonly world: World
}

export function AgentPage({ agentId, world }: AgentPageProps) {
  const id = new URLSearchParams({ id: agentId })
  const { value: found, problem } = useAnswer<ListPage<ListedAgent>>(`list/agents?${id}`)
  const agent = found?.rows[0]
  const isHere = agent !== undefined && !(agent.state in ABSENT)
  return (
    <>
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/agents">Agents</a>
      </nav>
      {agent ? (
        <AgentHead agent={agent} world={world} />
      ) : (
        <p class="empty">
          {found ? `Agent ${agentId} was not found.` : (problem?.text ?? 'Loading…')}
        </p>
      )}
      <TaskTables of={{ agent: agentId }} noneActive="This agent has no active tasks." />
      {isHere && <WhyOffers about="agent" id={agentId} />}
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

function AgentHead({ agent, world }: { readonly agent: ListedAgent; readonly world: World }) {
  const { id, state, tasks } = agent
  const { value: drains } = useAnswer<Drains>('drains')
  const drain = drains?.drains.find(one => one.agent_id === id)
  const name = agent.hostname ? addressText(agent) : `Agent ${id}`
  return (
    <>
      <div class="title">
        <h1>
          {name} <MemberBadge state={stateName(state)} />
        </h1>
        <AgentActions world={world} id={id} host={name} state={stateName(state)} tasks={tasks} />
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
        {!(state in ABSENT) && <More id={id} />}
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

const slowlyMs = 10_000

/** Agent details that `/list/agents` omits. */
function More({ id }: { readonly id: string }) {
  const query = new URLSearchParams({ slave_id: id })
  const { value } = useAnswer<{ readonly slaves: readonly Agent[] }>(`slaves?${query}`, slowlyMs)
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
