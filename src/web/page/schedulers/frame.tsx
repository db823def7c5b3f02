// The root component of a scheduler's page: the header, and the view that the URL selects.

import { type ComponentType, render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { LocationContext, useLocation } from '../data/location.ts'
import { QueryCache } from '../data/query-cache.ts'
import { browserEnv } from '../data/browser.ts'
import { Mark } from '../components/header.tsx'
import { SkipLink, useSearchKey } from '../components/keys.tsx'
import { ClockProvider } from '../components/time.tsx'
import { QueryCacheContext, useQuery } from '../data/use-query.ts'
import { useScrollRestoration } from '../components/scroll-restoration.ts'
import type { BrowserEnv } from '../data/browser-env.ts'
import { type Cluster, ClusterContext, ClusterLink, nameIn } from './links.tsx'

export interface ViewProps {
  readonly env: BrowserEnv
}

export interface Pages<Info> {
  readonly title: string
  /** Path of the endpoint that describes the scheduler itself. */
  readonly info: string
  readonly clusterOf: (info: Info) => Cluster
  readonly List: ComponentType<ViewProps>
  readonly One: ComponentType<ViewProps & { readonly name: string }>
}

export interface FrameProps<Info> {
  readonly env: BrowserEnv
  readonly host: string
  readonly pages: Pages<Info>
}

export function Frame<Info>({ env, host, pages }: FrameProps<Info>) {
  const hashLocation = useLocation()
  useScrollRestoration(hashLocation.hash)
  useSearchKey()
  const { cache, skewMs } = useCacheWhileVisible(env)
  const name = nameIn(hashLocation.hash)
  const title = [name, pages.title, host].filter(Boolean).join(' · ')
  useEffect(() => {
    document.title = title
  }, [title])
  return (
    <ClockProvider env={env} skewMs={skewMs}>
      <LocationContext.Provider value={hashLocation}>
        <QueryCacheContext.Provider value={cache}>
          <Body env={env} pages={pages} name={name} />
        </QueryCacheContext.Provider>
      </LocationContext.Provider>
    </ClockProvider>
  )
}

function Body<Info>({ env, pages, name }: Omit<FrameProps<Info>, 'host'> & { name: string }) {
  const { title, info, clusterOf, List, One } = pages
  const { value, problem } = useQuery<Info>(info)
  return (
    <ClusterContext.Provider value={value ? clusterOf(value) : {}}>
      <SkipLink />
      <header class="top">
        <div class="bar">
          <a class="brand" href="#/">
            <Mark />
            <span>{title}</span>
          </a>
          <nav aria-label="Related pages">
            <ClusterLink />
          </nav>
          <div class="freshness">
            <span class={`fresh ${problem ? 'lost' : value ? 'live' : ''}`} role="status">
              {problem ? 'Stale' : value ? 'Live' : 'Connecting'}
            </span>
          </div>
        </div>
      </header>
      {problem && (
        <div class="banner" role="alert">
          <p>
            <strong>{problem.text}</strong> Retrying automatically.
          </p>
        </div>
      )}
      <main id="content" tabIndex={-1} class={problem ? 'stale' : ''}>
        {name === '' ? <List env={env} /> : <One key={name} env={env} name={name} />}
      </main>
    </ClusterContext.Provider>
  )
}

function useCacheWhileVisible(env: BrowserEnv) {
  const [skewMs, setSkewMs] = useState(0)
  const [cache] = useState(() => new QueryCache(env, setSkewMs))
  useEffect(() => {
    const follow = () => cache.setPaused(document.hidden)
    follow()
    document.addEventListener('visibilitychange', follow)
    return () => document.removeEventListener('visibilitychange', follow)
  }, [cache])
  return { cache, skewMs }
}

/** Renders a scheduler's page into the document. */
export function show<Info>(pages: Pages<Info>): void {
  const root = document.getElementById('app')
  if (!root) return
  root.textContent = ''
  const env = { ...browserEnv, peer: 'scheduler' }
  render(<Frame env={env} host={location.host} pages={pages} />, root)
}
