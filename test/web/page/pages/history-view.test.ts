// The historical view: the agents in the registry at a log position.

import { resolve } from 'node:path'
import { build } from 'esbuild'
import t from 'tap'
import type { ListedAgent } from '../../../../src/messages/list.ts'
import { textOf } from '../renderer.ts'
import { FakeEnv } from '../fake-env.ts'

const built = await build({
  stdin: {
    resolveDir: resolve('src/web/page'),
    loader: 'tsx',
    contents: `
      import { renderToString } from 'preact-render-to-string'
      import { ClockProvider } from './components/time.tsx'
      import { HistoryView } from './pages/history-view.tsx'
      import { parseRoute } from './data/routes.ts'
      import { QueryCacheContext } from './data/use-query.ts'
      export const render = (hash, overview, env, get) => renderToString(
        <ClockProvider env={env} skewMs={0}>
          <QueryCacheContext.Provider value={{ get }}>
            <HistoryView route={parseRoute(hash)} overview={overview} past={{ position: 7 }} />
          </QueryCacheContext.Provider>
        </ClockProvider>)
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
const code = Buffer.from(built.outputFiles[0]!.contents).toString('base64')
const { render } = await import(`data:text/javascript;base64,${code}`)

const NONE = { cpus: 0, gpus: 0, mem: 0, disk: 0 }
const row = (more: Partial<ListedAgent>): ListedAgent => ({
  id: 'S1',
  hostname: 'node',
  port: 5051,
  state: 'active',
  tasks: 0,
  resources: { ...NONE, cpus: 8, mem: 2048 },
  used_resources: NONE,
  offered_resources: NONE,
  attributes: { rack: 'r1' },
  ...more,
})

/** The text of a view, and the paths that it asked for. */
function seen(hash: string, rows?: readonly ListedAgent[]) {
  const requested: string[] = []
  const resources = { total: { ...NONE, cpus: 12 } }
  const overview = { agents: { active: 1500, unreachable: 3, gone: 2 }, resources }
  const get = (path: string) => {
    requested.push(path)
    return rows ? { value: { total: rows.length, all: rows.length, offset: 0, rows } } : {}
  }
  return { text: textOf(render(hash, overview, new FakeEnv(), get)), requested }
}

t.test('shows an agent as stored in the registry', async t => {
  const here = seen('#/agents/S1', [row({})])
  t.strictSame([...new Set(here.requested)], ['list/agents?position=7&id=S1'])
  t.match(here.text, /node:5051 .*CPUs 8 Memory 2.* Attributes .*rack/)
  t.notMatch(here.text, /At position/)
  t.notMatch(seen('#/agents/S1', [row({ attributes: {} })]).text, /Attributes/)
  const gone = seen('#/agents/S1', [
    row({ hostname: '', port: undefined, state: 'gone', since: 1 }),
  ])
  t.match(
    gone.text,
    /Agent S1 .*At position 7 this agent was gone \(.*\)\. The registry stores only the ID/,
  )
  t.notMatch(gone.text, /CPUs/)
  t.match(seen('#/agents/S1', []).text, /At position 7 this agent was not in the registry\./)
  const waiting = seen('#/agents/S1').text
  t.match(waiting, /Agent S1 Loading…/)
  t.notMatch(waiting, /not in the registry/)
})

t.test('shows agent counts, and explains that other views have no history', async t => {
  const { text } = seen('#/', [])
  t.match(text, /^Historical overview Admitted agents .*Unreachable 3 Gone 2 CPUs 12 Memory/)
  t.match(seen('#/agents', []).text, /^Historical agents/)
  t.match(seen('#/frameworks', []).text, /^The registry stores only agents.*Back to the overview$/)
})
