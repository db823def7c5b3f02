// Relative times such as "4 min ago". They follow the master's clock and update every second.

import { type ComponentChildren, createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { formatAgo, formatDuration, formatIso } from '../data/format.ts'
import type { BrowserEnv } from '../data/browser-env.ts'

const Now = createContext(0)

export interface ClockProviderProps {
  readonly env: BrowserEnv
  /** The master's clock minus the browser's. */
  readonly skewMs: number
  readonly children: ComponentChildren
}

export function ClockProvider({ env, skewMs, children }: ClockProviderProps) {
  const [nowMs, setNowMs] = useState(env.now())
  useEffect(() => {
    const timer = env.delay(1000, () => setNowMs(env.now()))
    return () => timer.cancel()
  }, [env, nowMs])
  return <Now.Provider value={nowMs + skewMs}>{children}</Now.Provider>
}

/** Milliseconds since the epoch by the master's clock. */
export function useNow(): number {
  return useContext(Now)
}

/** A moment as "4 min ago", with the exact time on hover. */
export function Ago({ atMs }: { readonly atMs: number | undefined }) {
  const nowMs = useNow()
  if (atMs === undefined) return <span class="none">–</span>
  const iso = formatIso(atMs)
  return (
    <time dateTime={iso} title={iso}>
      {formatAgo(atMs, nowMs)}
    </time>
  )
}

/** As `Ago`, for the master's times, which are in seconds. */
export const SecondsAgo = ({ at }: { readonly at: number | undefined }) => (
  <Ago atMs={at === undefined ? undefined : at * 1000} />
)

/** The time since a moment, as "3 h 12 min". */
export function Since({ atMs }: { readonly atMs: number }) {
  const nowMs = useNow()
  const iso = formatIso(atMs)
  return (
    <time dateTime={iso} title={iso}>
      {formatDuration(nowMs - atMs)}
    </time>
  )
}

/** A future moment as "in 3 min", with the exact time on hover. */
export function Due({ atMs }: { readonly atMs: number }) {
  const nowMs = useNow()
  const iso = formatIso(atMs)
  return (
    <time dateTime={iso} title={iso}>
      {atMs <= nowMs ? 'any moment' : `in ${formatDuration(atMs - nowMs)}`}
    </time>
  )
}
