// The views of the page as markup, without a browser.

import { resolve } from 'node:path'
import { build } from 'esbuild'
import type { Overview } from '../../../src/messages/list.ts'
import type { ClusterState } from '../fixtures.ts'
import { listAnswer, overviewOf } from '../lists.ts'
import { FakeEnv } from './fake-env.ts'

/** Answers of the master, by path; `Refused` for a path that it has no answer to. */
export type Answered = Readonly<Record<string, unknown>>

export class Refused {
  readonly status: number
  readonly text: string

  constructor(status: number, text: string) {
    this.status = status
    this.text = text
  }
}

type Render = (
  hash: string,
  overview: Overview,
  env: FakeEnv,
  answers: { get(path: string): unknown },
) => string

/** A confirmation dialog as markup, and the request that confirming it sends. */
export interface Asked {
  readonly markup: string
  toRequest(seconds: string): { readonly path: string; readonly body: string }
}

interface Module {
  readonly render: Render
  ask(name: string, values: readonly unknown[]): Asked
}

/**
 * `html('#/agents', state, { drains: … })` is the view at this address. It is built apart, because the page's files
 * have a browser's types.
 */
export async function renderer() {
  const built = await build({
    stdin: {
      resolveDir: resolve('src/web/page'),
      loader: 'tsx',
      contents: `
        import { renderToString } from 'preact-render-to-string'
        import { ConfirmDialog } from './components/confirm-dialog.tsx'
        import * as confirmations from './pages/confirmations.tsx'
        import { ClockProvider } from './components/time.tsx'
        import { parseRoute } from './data/routes.ts'
        import { QueryCacheContext } from './data/use-query.ts'
        import { View } from './pages/view.tsx'
        export const render = (hash, overview, env, answers) => renderToString(
          <ClockProvider env={env} skewMs={0}>
            <QueryCacheContext.Provider value={answers}>
              <View route={parseRoute(hash)} overview={overview} env={env} host="here:5050" />
            </QueryCacheContext.Provider>
          </ClockProvider>)
        export const ask = (name, values) => {
          const confirmation = confirmations[name](...values)
          return { markup: renderToString(<ConfirmDialog confirmation={confirmation} />), toRequest: confirmation.toRequest }
        }
      `,
    },
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'neutral',
    mainFields: ['module', 'main'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
  })
  const code = built.outputFiles[0]?.text ?? ''
  const module: Module = await import(
    `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`
  )
  const html = (hash: string, state: ClusterState, answered: Answered = {}): string => {
    const get = (path: string) => {
      const answer = answered[path] ?? listAnswer(state, path)
      return answer instanceof Refused ? { problem: answer } : { value: answer }
    }
    return module.render(hash, overviewOf(state), new FakeEnv(), { get })
  }
  /** `ask('confirmDrain', agent)` */
  const ask = (name: string, ...values: unknown[]): Asked => module.ask(name, values)
  return { html, ask }
}

/** The text that a user sees. */
export const textOf = (markup: string): string =>
  markup
    .replace(/<[^>]*>/g, ' ')
    .replace(/\s+/g, ' ')
    .trim()
