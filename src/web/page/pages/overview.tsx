// The overview page: alerts, resource usage, and active and completed tasks.

import type { Overview as OverviewData } from '../../../messages/list.ts'
import { NoAgents } from '../components/agent-table.tsx'
import { type Alert, alertsFor, RECENT_MS } from '../data/alerts.ts'
import {
  formatCpus,
  formatDuration,
  formatMegabytes,
  formatNumber,
  plural,
  stateName,
} from '../data/format.ts'
import { NoFrameworks } from '../components/framework-table.tsx'
import { presentAgents, presentFrameworks, type Summary, summaryOf } from '../data/summary.ts'
import { TaskTables } from '../components/task-table.tsx'
import { toneMarks, toneOf } from '../data/task-state.ts'
import { UsageBar } from '../components/usage-bar.tsx'

export interface OverviewProps {
  readonly overview: OverviewData
  readonly address: string
}

export function Overview({ overview, address }: OverviewProps) {
  const alerts = alertsFor(overview)
  const summary = summaryOf(overview)
  return (
    <>
      <h1 class="visually-hidden">Overview</h1>
      <Attention alerts={alerts} summary={summary} address={address} />
      <div class="summary">
        <Counts summary={summary} />
        <Usages summary={summary} />
      </div>
      <TaskTables
        noneActive={
          presentFrameworks(overview) === 0 && presentAgents(overview) > 0 ? (
            <NoFrameworks address={address} />
          ) : (
            'No active tasks.'
          )
        }
      />
    </>
  )
}

function Attention(props: {
  readonly alerts: readonly Alert[]
  readonly summary: Summary
  readonly address: string
}) {
  const { alerts, summary } = props
  const { agents } = summary
  if (alerts.length === 0 && agents.active === 0) {
    return (
      <p class="attention calm">
        <NoAgents address={props.address} />
      </p>
    )
  }
  if (alerts.length === 0) {
    return (
      <p class="attention calm">
        <span class="badge good">
          <span aria-hidden="true">✓</span> Healthy
        </span>{' '}
        {plural(agents.active, 'agent')} active, no task failed in the last{' '}
        {formatDuration(RECENT_MS)}.
      </p>
    )
  }
  return (
    <section class="attention" aria-label="Needs attention">
      <ul>
        {alerts.map(({ tone, text, href }) => (
          <li key={text} class={tone}>
            <span class="mark" aria-hidden="true">
              {toneMarks[tone]}
            </span>
            {href ? <a href={href}>{text}</a> : text}
          </li>
        ))}
      </ul>
    </section>
  )
}

function Counts({ summary }: { readonly summary: Summary }) {
  const { agents, tasks } = summary
  return (
    <section class="counts" aria-label="Counts">
      <div>
        <h2>Agents</h2>
        <dl>
          <Count name="Active" count={agents.active} tone="good" />
          <Count name="Inactive" count={agents.inactive} tone="unsure" />
          <Count name="Unreachable" count={agents.unreachable} tone="bad" />
        </dl>
      </div>
      <div>
        <h2>Tasks</h2>
        <dl>
          {tasks.map(({ state, count }) => (
            <Count key={state} name={stateName(state)} count={count} tone={toneOf(state)} />
          ))}
        </dl>
      </div>
    </section>
  )
}

/** Zeros are dimmed, so that the other numbers stand out. */
function Count(props: { readonly name: string; readonly count: number; readonly tone: string }) {
  return (
    <div class={props.count === 0 ? 'zero' : props.tone}>
      <dd>{formatNumber(props.count)}</dd>
      <dt>{props.name}</dt>
    </div>
  )
}

function Usages({ summary }: { readonly summary: Summary }) {
  const { cpus, mem, disk, gpus } = summary.usage
  return (
    <section class="usages" aria-label="Resources">
      <UsageBar title="CPUs" usage={cpus} format={formatCpus} />
      <UsageBar title="Memory" usage={mem} format={formatMegabytes} />
      <UsageBar title="Disk" usage={disk} format={formatMegabytes} small />
      {gpus.total > 0 && <UsageBar title="GPUs" usage={gpus} format={formatCpus} small />}
    </section>
  )
}
