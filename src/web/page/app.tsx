// The dashboard's root component: header, connection banner, and the view that the URL selects.

import { useCallback, useEffect, useState } from 'preact/hooks'
import { LocationContext, useLocation } from './data/location.ts'
import { QueryCache } from './data/query-cache.ts'
import { Banner } from './components/banner.tsx'
import { Header } from './components/header.tsx'
import { SkipLink, useSearchKey } from './components/keys.tsx'
import { ClockProvider } from './components/time.tsx'
import { pathAt, positionIn, searchAt } from './data/log-position.ts'
import { HistoryBar } from './components/history-bar.tsx'
import { type PollState, Poller } from './data/poller.ts'
import { parseRoute } from './data/routes.ts'
import { titleOf } from './data/titles.ts'
import { QueryCacheContext } from './data/use-query.ts'
import { View } from './pages/view.tsx'
import { useScrollRestoration } from './components/scroll-restoration.ts'
import type { BrowserEnv } from './data/browser-env.ts'

export interface AppProps {
  readonly env: BrowserEnv
  /** `host:port` that served the page. */
  readonly host: string
}

export function App({ env, host }: AppProps) {
  const [paused, setPaused] = useState(false)
  const [position, goTo] = usePosition()
  const { pollState, retry } = usePoller(env, paused, pathAt(position))
  const hashLocation = useLocation()
  useScrollRestoration(hashLocation.hash)
  const route = parseRoute(hashLocation.hash)
  const { overview } = pollState
  const cache = useQueryCache(env, pollState)
  const title = titleOf(route, overview, host)
  useEffect(() => {
    document.title = title
  }, [title])
  useSearchKey()

  return (
    <ClockProvider env={env} skewMs={pollState.skewMs}>
      <QueryCacheContext.Provider value={cache}>
        <SkipLink />
        <Header
          pollState={pollState}
          route={route}
          host={host}
          paused={paused}
          onPause={() => setPaused(!paused)}
        />
        {overview?.past && <HistoryBar past={overview.past} requested={position} onGo={goTo} />}
        <Banner pollState={pollState} host={host} onRetry={retry} />
        <main id="content" tabIndex={-1} class={stale(pollState) ? 'stale' : ''}>
          {overview ? (
            <LocationContext.Provider value={hashLocation}>
              <View route={route} overview={overview} env={env} host={host} />
            </LocationContext.Provider>
          ) : (
            <p class="empty">{pollState.connection.kind === 'connecting' ? 'Loading…' : ''}</p>
          )}
        </main>
      </QueryCacheContext.Provider>
    </ClockProvider>
  )
}

function stale({ connection }: PollState): boolean {
  return 'retryAtMs' in connection
}

/** The log position in the URL, and a function that changes it. */
function usePosition(): readonly [number | undefined, (position: number) => void] {
  const [position, setPosition] = useState(() => positionIn(location.search))
  const goTo = useCallback((to: number) => {
    // Replaces the history entry, since dragging the slider would add a thousand entries.
    history.replaceState(history.state, '', searchAt(to) + location.hash)
    setPosition(to)
  }, [])
  return [position, goTo]
}

/** Polls while the page is visible and not paused. */
function usePoller(
  env: BrowserEnv,
  paused: boolean,
  path: string,
): { pollState: PollState; retry: () => void } {
  const [poller] = useState(() => new Poller(env, pollState => setPollState(pollState), path))
  const [pollState, setPollState] = useState(poller.pollState)
  useEffect(() => poller.follow(path), [poller, path])
  useEffect(() => {
    if (paused) {
      poller.stop('paused')
      return undefined
    }
    const follow = () => (document.hidden ? poller.stop('silent') : poller.start())
    follow()
    document.addEventListener('visibilitychange', follow)
    return () => {
      document.removeEventListener('visibilitychange', follow)
      poller.stop('silent')
    }
  }, [poller, paused])
  return { pollState, retry: () => poller.start() }
}

/** The views poll only while the page is visible and the polling of the overview succeeds. */
function useQueryCache(env: BrowserEnv, { connection }: PollState): QueryCache {
  const [cache] = useState(() => new QueryCache(env))
  const isLive = connection.kind === 'live'
  useEffect(() => {
    const follow = () => cache.setPaused(document.hidden || !isLive)
    follow()
    document.addEventListener('visibilitychange', follow)
    return () => document.removeEventListener('visibilitychange', follow)
  }, [cache, isLive])
  return cache
}
