// The page of one framework: its details, offers and tasks.

import type { ListedFramework, ListPage } from '../../../messages/list.ts'
import { ActionButton } from '../components/confirm-dialog.tsx'
import { amountsText, formatDuration, stateName } from '../data/format.ts'
import { hasPage } from '../components/framework-table.tsx'
import { Fact } from '../components/header.tsx'
import { Id } from '../components/id.tsx'
import { Ago } from '../components/time.tsx'
import { confirmTeardown } from './confirmations.tsx'
import { roleHref } from '../data/routes.ts'
import { MemberBadge } from '../components/state-badge.tsx'
import { TaskTables } from '../components/task-table.tsx'
import { useQuery } from '../data/use-query.ts'
import { WhyOffers } from '../components/why-offers.tsx'
import type { BrowserEnv } from '../data/browser-env.ts'

export interface FrameworkPageProps {
  readonly env: BrowserEnv
  readonly frameworkId: string
}

export function FrameworkPage({ env, frameworkId }: FrameworkPageProps) {
  const id = new URLSearchParams({ id: frameworkId })
  const { value: found, problem } = useQuery<ListPage<ListedFramework>>(`list/frameworks?${id}`)
  const framework = found?.rows[0]
  if (!framework) {
    if (!found) return <p class="empty">{problem?.text ?? 'Loading…'}</p>
    return (
      <p class="empty">
        Framework {frameworkId} was not found. <a href="#/frameworks">All frameworks</a>
      </p>
    )
  }
  const { name, state } = framework
  const isOver = state === 'completed'
  return (
    <>
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/frameworks">Frameworks</a>
      </nav>
      <div class="title">
        <h1>
          {name} <MemberBadge state={stateName(state)} />
        </h1>
        {!isOver && (
          <ActionButton env={env} title="Tear down" confirm={() => confirmTeardown(framework)} />
        )}
      </div>
      {state === 'disconnected' && (
        <p class="note">
          The scheduler is disconnected. Unless it reconnects within{' '}
          {formatDuration(framework.failover_timeout * 1000)} of disconnecting, the framework is
          removed and its tasks are killed.
        </p>
      )}
      <FrameworkFacts framework={framework} />
      {!isOver && <WhyOffers about="framework" id={frameworkId} />}
      <TaskTables
        of={{ framework: frameworkId }}
        noneActive="This framework has no active tasks."
      />
    </>
  )
}

function FrameworkFacts({ framework }: { readonly framework: ListedFramework }) {
  const { id, roles, user, principal, hostname, webui_url: url } = framework
  const times = [
    ['Registered', framework.registered_time],
    ['Re-registered', framework.reregistered_time],
    ['Unregistered', framework.unregistered_time],
  ] as const
  return (
    <dl class="facts boxed">
      <Fact name="ID">
        <Id id={id} what="framework id" />
      </Fact>
      <Fact name="Roles">
        <span class="links">
          {roles.map(role => (
            <a key={role} href={roleHref(role)}>
              {role}
            </a>
          ))}
        </span>
      </Fact>
      <Fact name="User">{user || '–'}</Fact>
      {principal && <Fact name="Principal">{principal}</Fact>}
      {hostname && <Fact name="Host">{hostname}</Fact>}
      {hasPage(framework) && (
        <Fact name="Web page">
          <a href={url} rel="noopener noreferrer">
            {url}
          </a>
        </Fact>
      )}
      <Fact name="Resources in use">{amountsText(inUse(framework)) || 'nothing'}</Fact>
      <Fact name="Failover timeout">{formatDuration(framework.failover_timeout * 1000)}</Fact>
      {times.map(
        ([title, time]) =>
          time !== undefined && (
            <Fact key={title} name={title}>
              <Ago atMs={time * 1000} />
            </Fact>
          ),
      )}
    </dl>
  )
}

const inUse = ({ used_resources: used }: ListedFramework): Record<string, number> =>
  Object.fromEntries(Object.entries(used).filter(([, value]) => value > 0))
