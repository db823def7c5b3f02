// The dashboard's root component: header, connection banner, and the view that the URL selects.

import { useCallback, useEffect, useState } from 'preact/hooks'
import { AddressContext, useLocation } from './address.ts'
import { Answers } from './answers.ts'
import { Banner } from './banner.tsx'
import { Header } from './header.tsx'
import { SkipLink, useSearchKey } from './keys.tsx'
import { Ticking } from './now.tsx'
import { pathAt, positionIn, searchAt } from './past.ts'
import { PastBar } from './past-bar.tsx'
import { type Feed, Poller } from './poller.ts'
import { parseRoute } from './routes.ts'
import { titleOf } from './titles.ts'
import { AnswersContext } from './use-answer.ts'
import { View } from './view.tsx'
import { useWayBack } from './way-back.ts'
import type { World } from './world.ts'

export interface AppProps {
  readonly world: World
  /** `host:port` that served the page. */
  readonly host: string
}

export function App({ world, host }: AppProps) {
  const [paused, setPaused] = useState(false)
  const [position, goTo] = usePosition()
  const { feed, retry } = useFeed(world, paused, pathAt(position))
  const address = useLocation()
  useWayBack(address.hash)
  const route = parseRoute(address.hash)
  const { overview } = feed
  const answers = useAnswers(world, feed)
  const title = titleOf(route, overview, host)
  useEffect(() => {
    document.title = title
  }, [title])
  useSearchKey()

  return (
    <Ticking world={world} skewMs={feed.skewMs}>
      <AnswersContext.Provider value={answers}>
        <SkipLink />
        <Header
          feed={feed}
          route={route}
          host={host}
          paused={paused}
          onPause={() => setPaused(!paused)}
        />
        {overview?.past && <PastBar past={overview.past} wanted={position} onGo={goTo} />}
        <Banner feed={feed} host={host} onRetry={retry} />
        <main id="content" tabIndex={-1} class={stale(feed) ? 'stale' : ''}>
          {overview ? (
            <AddressContext.Provider value={address}>
              <View route={route} overview={overview} world={world} host={host} />
            </AddressContext.Provider>
          ) : (
            <p class="empty">{feed.connection.kind === 'connecting' ? 'Loading…' : ''}</p>
          )}
        </main>
      </AnswersContext.Provider>
    </Ticking>
  )
}

function stale({ connection }: Feed): boolean {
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
function useFeed(world: World, paused: boolean, path: string): { feed: Feed; retry: () => void } {
  const [poller] = useState(() => new Poller(world, feed => setFeed(feed), path))
  const [feed, setFeed] = useState(poller.feed)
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
  return { feed, retry: () => poller.start() }
}

/** The views poll only while the page is visible and the polling of the overview succeeds. */
function useAnswers(world: World, { connection }: Feed): Answers {
  const [answers] = useState(() => new Answers(world))
  const isLive = connection.kind === 'live'
  useEffect(() => {
    const follow = () => answers.rest(document.hidden || !isLive)
    follow()
    document.addEventListener('visibilitychange', follow)
    return () => document.removeEventListener('visibilitychange', follow)
  }, [answers, isLive])
  return answers
}
