// The page header: cluster name, navigation, connection status, and details of the leading master.

import type { ComponentChildren } from 'preact'
import type { VersionInfo } from '../../../base/version.ts'
import type { Overview } from '../../../messages/list.ts'
import { addressText } from '../../../lists/address.ts'
import { formatNumber, plural } from '../data/format.ts'
import { Id } from './id.tsx'
import { Since } from './time.tsx'
import type { PollState } from '../data/poller.ts'
import type { Route } from '../data/routes.ts'
import { presentAgents, presentFrameworks } from '../data/summary.ts'
import { useQuery } from '../data/use-query.ts'

export interface HeaderProps {
  readonly pollState: PollState
  readonly route: Route
  readonly host: string
  readonly paused: boolean
  readonly onPause: () => void
}

export function Header({ pollState, route, host, paused, onPause }: HeaderProps) {
  const { overview } = pollState
  // The historical view is static and has only agents, so the other links and Pause are hidden.
  const past = overview?.past
  return (
    <header class="top">
      <div class="bar">
        <a class="brand" href="#/">
          <Mark />
          <span>{overview?.cluster ?? 'Mesos'}</span>
        </a>
        <nav aria-label="Views">
          <NavLink href="#/" title="Overview" current={route.page === 'overview'} />
          {!past && (
            <NavLink
              href="#/frameworks"
              title="Frameworks"
              count={overview && presentFrameworks(overview)}
              current={route.page === 'frameworks' || route.page === 'framework'}
            />
          )}
          <NavLink
            href="#/agents"
            title="Agents"
            count={overview && presentAgents(overview)}
            current={route.page === 'agents' || route.page === 'agent'}
          />
          {!past && (
            <NavLink
              href="#/offers"
              title="Offers"
              count={overview?.offers}
              current={route.page === 'offers'}
            />
          )}
          {!past && <Others page={route.page} />}
        </nav>
        <div class="freshness">
          <Freshness pollState={pollState} />
          {!past && (
            <button type="button" class="quiet" aria-pressed={paused} onClick={onPause}>
              {paused ? 'Resume' : 'Pause'}
            </button>
          )}
        </div>
      </div>
      {overview && (
        <dl class="facts">
          <Fact name="Leader">
            {past && !overview.leader ? 'none yet' : leaderAddress(overview, host)}
          </Fact>
          {!past && <BuildVersion />}
          <Fact name={past ? 'Version' : 'Mesos API'}>{overview.version}</Fact>
          <Fact name="Master">
            <Id id={overview.id} what="master id" />
          </Fact>
          {past ? (
            <Fact name="Log">{past.directory}</Fact>
          ) : (
            <Fact name="Uptime">
              <Since atMs={overview.start_time * 1000} />
            </Fact>
          )}
          {overview.elected_time ? (
            <Fact name="Leader for">
              <Since atMs={overview.elected_time * 1000} />
            </Fact>
          ) : undefined}
        </dl>
      )}
    </header>
  )
}

/** `host:port` of the leading master, in the form that `--master` takes. */
export const leaderAddress = ({ leader }: Overview, fallback: string): string =>
  leader ? addressText(leader) : fallback

/** The master's own version: `mesos-ts 0.2.0 (1a2b3c4d)`. A build outside of git has no commit. */
function BuildVersion() {
  const { value } = useQuery<VersionInfo>('version', 60_000)
  if (!value) return null
  const { git_tag: tag, git_sha: commit } = value
  return (
    <Fact name="Version">
      {tag.replace('mesos-ts-', 'mesos-ts ')}
      {commit && ` (${commit.slice(0, 8)})`}
    </Fact>
  )
}

/** Views without a count. */
function Others({ page }: { readonly page: Route['page'] }) {
  return (
    <>
      <NavLink href="#/roles" title="Roles" current={page === 'roles' || page === 'role'} />
      <NavLink href="#/reservations" title="Reservations" current={page === 'reservations'} />
      <NavLink href="#/maintenance" title="Maintenance" current={page === 'maintenance'} />
      <NavLink href="#/masters" title="Masters" current={page === 'masters'} />
    </>
  )
}

function NavLink(props: {
  readonly href: string
  readonly title: string
  readonly count?: number | undefined
  readonly current: boolean
}) {
  const { href, title, count, current } = props
  return (
    <a href={href} aria-current={current ? 'page' : undefined}>
      {title}
      {count !== undefined && (
        <span class="count" title={plural(count, title.toLowerCase().slice(0, -1))}>
          {formatNumber(count)}
        </span>
      )}
    </a>
  )
}

export function Fact(props: { readonly name: string; readonly children: ComponentChildren }) {
  return (
    <div>
      <dt>{props.name}</dt>
      <dd>{props.children}</dd>
    </div>
  )
}

function Freshness({ pollState }: { readonly pollState: PollState }) {
  const { kind } = pollState.connection
  const words = {
    connecting: 'Connecting',
    live: 'Live',
    paused: 'Paused',
    lost: 'Stale',
    refused: 'Stale',
    standby: 'Standby',
  }
  const isPast = pollState.overview?.past !== undefined && kind === 'live'
  return (
    <span class={`fresh ${isPast ? 'past' : kind}`} role="status">
      {isPast ? 'Past' : words[kind]}
    </span>
  )
}

export function Mark() {
  return (
    <svg viewBox="0 0 24 24" width="24" height="24" aria-hidden="true">
      <path class="mark-body" d="M12 1l9.5 5.5v11L12 23l-9.5-5.5v-11z" />
      <path class="mark-lines" d="M12 12V4.6M12 12l6.4 3.7M12 12l-6.4 3.7" />
    </svg>
  )
}
