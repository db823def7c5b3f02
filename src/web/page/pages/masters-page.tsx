// The masters page: the leader, each master's voting status and lag, and the leader's log file.

import { type Column, DataTable } from '../components/data-table.tsx'
import { formatNumber, plural } from '../data/format.ts'
import { Output } from '../components/output.tsx'
import { useQuery } from '../data/use-query.ts'
import type { BrowserEnv } from '../data/browser-env.ts'

/** The response of `GET /leader`. */
interface LeaderResponse {
  readonly leader?: { readonly hostname: string; readonly port: number; readonly pid: string }
  readonly masters?: readonly string[]
}
/** The response of `GET /replicated-log/members`. */
interface Members {
  readonly members: readonly string[]
  readonly quorum: number
  readonly standings?: readonly {
    readonly member: string
    readonly standing: string
    readonly end?: number
  }[]
}

export interface MasterRow {
  readonly address: string
  readonly isLeader: boolean
  /** Whether the master votes, as text for the table. */
  readonly vote: string
  readonly isHealthy: boolean
  readonly position: number | undefined
  /** Number of log positions by which this master lags behind the most advanced one. */
  readonly behind: number
}

const STANDINGS: Readonly<Record<string, string>> = {
  VOTING: 'voting',
  RECOVERING: 'recovering its log, not voting yet',
  STARTING: 'starting, not voting yet',
  EMPTY: 'empty log, not voting',
  silent: 'not responding',
  stranger: 'leader is missing from its member list',
}

/**
 * A lag of up to this many positions is hidden, since writes may be in flight while the positions
 * are collected.
 */
const MAX_HIDDEN_LAG = 5

export function masterRows(
  { leader, masters = [] }: LeaderResponse,
  { members: listed, standings = [] }: Pick<Members, 'members' | 'standings'>,
): MasterRow[] {
  // A single master has no member list, but still votes.
  const members = listed.length > 0 ? listed : standings.map(({ member }) => member)
  const leading = leader?.pid.split('@')[1]
  const last = Math.max(0, ...standings.map(({ end = 0 }) => end))
  return [...new Set([...members, ...masters])].sort().map(address => {
    const known = standings.find(({ member }) => member === address)
    const isMember = members.includes(address)
    const behind = known?.end === undefined ? 0 : last - known.end
    return {
      address,
      isLeader: address === leading,
      vote: !isMember
        ? 'not a member, not voting'
        : known
          ? (STANDINGS[known.standing] ?? known.standing)
          : '…',
      isHealthy: isMember && (!known || known.standing === 'VOTING') && behind <= MAX_HIDDEN_LAG,
      position: known?.end,
      behind: behind <= MAX_HIDDEN_LAG ? 0 : behind,
    }
  })
}

const addressOf = (row: MasterRow) => row.address

const columns: readonly Column<MasterRow>[] = [
  {
    title: 'Master',
    value: addressOf,
    cell: row => <a href={`//${row.address}/`}>{row.address}</a>,
  },
  {
    title: 'Status',
    cell: row => (row.isLeader ? <span class="badge good">● Leader</span> : 'Standby'),
    card: 'top',
  },
  {
    title: 'Registry',
    cell: row => (row.isHealthy ? row.vote : <span class="badge unsure">? {row.vote}</span>),
  },
  {
    title: 'Position',
    kind: 'number',
    value: row => row.position,
    cell: row => (
      <>
        {row.position === undefined ? '–' : formatNumber(row.position)}
        {row.behind > 0 && ` (${formatNumber(row.behind)} behind)`}
      </>
    ),
  },
]

export function MastersPage({ env }: { readonly env: BrowserEnv }) {
  const { value: leader } = useQuery<LeaderResponse>('leader')
  const { value: members, problem } = useQuery<Members>('replicated-log/members')
  if (!leader) return <p class="empty">Loading…</p>
  const rows = masterRows(leader, members ?? { members: [] })
  const voting = rows.filter(({ vote }) => vote === STANDINGS['VOTING']).length
  return (
    <>
      <h1 class="visually-hidden">Masters</h1>
      {problem?.status === 404 && (
        <p class="note">
          This master keeps its registry in memory only, so no other master can take over. Start it
          with <code>--work_dir</code>.
        </p>
      )}
      {members && members.members.length > 0 && (
        <p class="note">
          {formatNumber(voting)} of {formatNumber(members.members.length)} masters are voting; the
          quorum is {formatNumber(members.quorum)}.{' '}
          {voting > members.quorum
            ? `The cluster tolerates ${plural(voting - members.quorum, 'failure')}.`
            : members.members.length > 1 && 'The cluster cannot tolerate another failure.'}
        </p>
      )}
      {rows.length > 0 && (
        <DataTable
          title="Masters"
          rows={rows}
          columns={columns}
          keyOf={addressOf}
          textOf={addressOf}
          initialSort={{ title: 'Master', descending: false }}
          empty=""
        />
      )}
      <section class="sandbox" aria-label="Log of the leading master">
        <h2>Log of the leading master</h2>
        <Output env={env} agentId={undefined} path="/master/log" />
      </section>
    </>
  )
}
