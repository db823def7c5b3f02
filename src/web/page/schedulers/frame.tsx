// The root component of a scheduler's page: the header, and the view that the URL selects.

import { type ComponentType, render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { AddressContext, useLocation } from '../address.ts'
import { Answers } from '../answers.ts'
import { browserWorld } from '../browser.ts'
import { Mark } from '../header.tsx'
import { SkipLink, useSearchKey } from '../keys.tsx'
import { Ticking } from '../now.tsx'
import { AnswersContext, useAnswer } from '../use-answer.ts'
import { useWayBack } from '../way-back.ts'
import type { World } from '../world.ts'
import { type Cluster, ClusterContext, ClusterLink, nameIn } from './links.tsx'

export interface ViewProps {
  readonly world: World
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
  readonly world: World
  readonly host: string
  readonly pages: Pages<Info>
}

export function Frame<Info>({ world, host, pages }: FrameProps<Info>) {
  const address = useLocation()
  useWayBack(address.hash)
  useSearchKey()
  const { answers, skewMs } = useAnswersWhileSeen(world)
  const name = nameIn(address.hash)
  const title = [name, pages.title, host].filter(Boolean).join(' · ')
  useEffect(() => {
    document.title = title
  }, [title])
  return (
    <Ticking world={world} skewMs={skewMs}>
      <AddressContext.Provider value={address}>
        <AnswersContext.Provider value={answers}>
          <Body world={world} pages={pages} name={name} />
        </AnswersContext.Provider>
      </AddressContext.Provider>
    </Ticking>
  )
}

function Body<Info>({ world, pages, name }: Omit<FrameProps<Info>, 'host'> & { name: string }) {
  const { title, info, clusterOf, List, One } = pages
  const { value, problem } = useAnswer<Info>(info)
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
        {name === '' ? <List world={world} /> : <One key={name} world={world} name={name} />}
      </main>
    </ClusterContext.Provider>
  )
}

function useAnswersWhileSeen(world: World) {
  const [skewMs, setSkewMs] = useState(0)
  const [answers] = useState(() => new Answers(world, setSkewMs))
  useEffect(() => {
    const follow = () => answers.rest(document.hidden)
    follow()
    document.addEventListener('visibilitychange', follow)
    return () => document.removeEventListener('visibilitychange', follow)
  }, [answers])
  return { answers, skewMs }
}

/** Renders a scheduler's page into the document. */
export function show<Info>(pages: Pages<Info>): void {
  const root = document.getElementById('app')
  if (!root) return
  root.textContent = ''
  const world = { ...browserWorld, peer: 'scheduler' }
  render(<Frame world={world} host={location.host} pages={pages} />, root)
}
