// Warns that the displayed data is stale or missing, with the cause, the current leader and the
// time of the next retry.

import { formatAgo } from '../data/format.ts'
import { useNow } from './time.tsx'
import type { PollState, Leader } from '../data/poller.ts'

export interface BannerProps {
  readonly pollState: PollState
  readonly host: string
  readonly onRetry: () => void
}

export function Banner({ pollState, host, onRetry }: BannerProps) {
  // Retry and confirmation times use the browser's clock, but `useNow` uses the master's.
  const nowMs = useNow() - pollState.skewMs
  const { connection } = pollState
  if (!('retryAtMs' in connection)) return null
  const seconds = Math.max(0, Math.ceil((connection.retryAtMs - nowMs) / 1000))
  const when = seconds > 0 ? `retrying in ${seconds} s` : 'retrying now'
  return (
    <div class="banner" role="alert">
      <p>
        {connection.kind === 'lost' ? (
          <strong>Cannot reach {host}</strong>
        ) : connection.kind === 'standby' ? (
          <Standby host={host} leader={connection.leader} />
        ) : (
          <>
            <strong>{host} did not return the cluster state</strong>:{' '}
            {connection.text || `HTTP ${connection.status}`}
          </>
        )}
        <span class="when"> … {when}.</span>
        {pollState.confirmedAtMs !== undefined && (
          <span> Last updated {formatAgo(pollState.confirmedAtMs, nowMs)}.</span>
        )}
      </p>
      <button type="button" onClick={onRetry}>
        Retry now
      </button>
    </div>
  )
}

function Standby({ host, leader }: { readonly host: string; readonly leader: Leader | undefined }) {
  if (!leader)
    return (
      <>
        <strong>No leader</strong>: {host} is on standby, and the masters have not elected a leader
        yet
      </>
    )
  const address = addressOf(leader)
  return (
    <>
      <strong>{host} is on standby</strong>; the leading master is{' '}
      {/* Links to the same view on the leader. */}
      <a href={`//${address}/${location.hash}`}>{address}</a>
    </>
  )
}

function addressOf({ hostname, port }: Leader): string {
  return `${hostname.includes(':') ? `[${hostname}]` : encodeURIComponent(hostname)}:${port}`
}
