// Runs the whole page in a fake window with virtual time.

import { resolve } from 'node:path'
import { compileFunction } from 'node:vm'
import { build } from 'esbuild'
import { InputElement, PageDocument, PageElement, Target } from './fake-dom.ts'
import type { ClusterState } from '../fixtures.ts'
import { listAnswer } from '../lists.ts'
import { type Answer, reply, FakeEnv } from './fake-env.ts'

const GLOBALS = [
  ...['env', 'window', 'document', 'location', 'history', 'navigator'],
  ...[
    'HTMLElement',
    'HTMLInputElement',
    'setTimeout',
    'clearTimeout',
    'requestAnimationFrame',
    'cancelAnimationFrame',
  ],
]

/** Builds a page, whose code finds `env` and a window around it. */
export async function pageFrom(contents: string) {
  const built = await build({
    stdin: { resolveDir: resolve('src/web/page'), loader: 'tsx', contents },
    bundle: true,
    write: false,
    format: 'iife',
    platform: 'neutral',
    mainFields: ['module', 'main'],
    jsx: 'automatic',
    jsxImportSource: 'preact',
    define: { 'import.meta.url': JSON.stringify(import.meta.url) },
  })
  return compileFunction(built.outputFiles[0]!.text, GLOBALS)
}

const dashboard = await pageFrom(`
  import { render } from 'preact'
  import { App } from './app.tsx'
  render(<App env={env} host="here:5050" />, document.body)
`)

/** Builds the page of a scheduler: `schedulerPage('JOBS', 'jobs')`. */
export const schedulerPage = (name: string, folder: string) =>
  pageFrom(`
    import { render } from 'preact'
    import { Frame } from './schedulers/frame.tsx'
    import { ${name} } from './schedulers/${folder}/pages.tsx'
    render(<Frame env={env} host="here:8080" pages={${name}} />, document.body)
  `)

interface Entry {
  url: string
  state: unknown
}

export class PageWindow extends Target {
  readonly document = new PageDocument()
  readonly copied: string[] = []
  /** A test takes the clipboard away, as browsers do for plain http. */
  readonly navigator: { clipboard?: object } = {
    clipboard: { writeText: async (text: string) => void this.copied.push(text) },
  }
  scrollY = 0
  readonly #env: FakeEnv
  readonly #entries: Entry[]
  #at = 0

  constructor(env: FakeEnv, url = '#/', start = dashboard) {
    super()
    this.#env = env
    this.#entries = [{ url, state: null }]
    this.document.parentNode = this
    const timer = (fn: () => void, ms = 0) => env.delay(ms, fn)
    const cancel = (one?: { cancel(): void }) => one?.cancel()
    const { document, location, history, navigator } = this
    start(
      ...[env, this, document, location, history, navigator],
      ...[PageElement, InputElement, timer, cancel, timer, cancel],
    )
  }

  readonly location = Object.defineProperties({} as { hash: string; search: string }, {
    host: { value: 'here:8080' },
    hash: { get: () => /#.*/.exec(this.url)?.[0] ?? '' },
    search: { get: () => /^\?[^#]*/.exec(this.url)?.[0] ?? '' },
  })

  readonly history = Object.defineProperties(
    {
      scrollRestoration: 'auto',
      pushState: (state: unknown, _title: string, url = this.url) => this.#push({ state, url }),
      replaceState: (state: unknown, _title: string, url = this.url) =>
        void (this.#entries[this.#at] = { state, url }),
    },
    { state: { get: () => this.#entries[this.#at]!.state } },
  )

  get url(): string {
    return this.#entries[this.#at]!.url
  }

  scrollTo(_x: number, y: number): void {
    this.scrollY = y
  }

  #push(entry: Entry): void {
    this.#entries.splice(++this.#at, Infinity, entry)
  }

  /** Advances the virtual clock. */
  pass(ms = 0): Promise<void> {
    return this.#env.advance(ms)
  }

  /** Follows a link within the page. */
  async go(hash: string): Promise<void> {
    if (hash !== this.location.hash) this.#push({ url: this.location.search + hash, state: null })
    await this.#arrive()
  }

  /** The browser's Back button; `1` goes forward. */
  async back(step = -1): Promise<void> {
    this.#at += step
    this.dispatch('popstate')
    await this.#arrive()
  }

  #arrive(): Promise<void> {
    this.dispatch('hashchange')
    return this.pass()
  }

  /** The text of the page, with one space between elements. */
  get text(): string {
    return textOf(this.document.body)
  }

  /** The link, button or field with this name. */
  find(name: string): PageElement {
    const all = this.document.body.querySelectorAll('a, button, input')
    const found = all.find(one => (one.getAttribute('aria-label') ?? textOf(one)) === name)
    if (!found) throw new Error(`no “${name}” in: ${this.text}`)
    return found
  }

  /** Clicks as a user does: links lead on, and the button of a form sends it. */
  async click(name: string): Promise<void> {
    const element = this.find(name)
    if (element.getAttribute('disabled') !== null) throw new Error(`“${name}” is disabled`)
    element.focus()
    const isPrevented = element.dispatch('click')
    const href = element.getAttribute('href')
    if (!isPrevented && href?.startsWith('#')) return this.go(href)
    if (element.getAttribute('type') === 'submit') element.closest('form')?.dispatch('submit')
    await this.pass()
  }

  /** The first field that the selector finds. */
  field(selector: string): InputElement {
    const field = this.document.querySelector(selector)
    if (!(field instanceof InputElement)) throw new Error(`no field ${selector}`)
    return field
  }

  /** Fills a field, given by itself or by its name; `change` is the event after Enter. */
  async fill(
    where: InputElement | string,
    value: string,
    event: 'input' | 'change' = 'input',
  ): Promise<void> {
    const field = typeof where === 'string' ? (this.find(where) as InputElement) : where
    field.value = value
    field.dispatch(event)
    await this.pass()
  }

  /** Presses a key where the focus is. Returns whether the page has taken it. */
  async press(key: string, more: object = {}): Promise<boolean> {
    const isTaken = this.document.activeElement.dispatch('keydown', { key, ...more })
    await this.pass()
    return isTaken
  }

  /** The name of what has the focus. */
  get focused(): string {
    const { activeElement: element } = this.document
    return element === this.document.body
      ? ''
      : (element.getAttribute('aria-label') ?? textOf(element))
  }
}

/** A master for the page. A test may change all of it at any time. */
interface Master {
  state: ClusterState
  /** Answers to other paths than lists, or instead of theirs. */
  readonly others: Map<string, unknown>
  /** Answers all requests as long as it is set. */
  answer: Answer | undefined
}

/** Opens the page at an address, and waits for its first render. */
export async function open(
  state: ClusterState,
  url = '#/',
  others: readonly (readonly [string, unknown])[] = [],
  answer?: Answer,
) {
  const env = new FakeEnv()
  const master: Master = { state, others: new Map(others), answer }
  env.answer = async (path, headers) => {
    if (master.answer) return master.answer(path, headers)
    const found = master.others.get(path) ?? listAnswer(master.state, path)
    return found === undefined ? reply(404, 'none') : reply(200, found)
  }
  const page = new PageWindow(env, url)
  await page.pass(100)
  return { page, master, env }
}

const textOf = (element: PageElement): string =>
  element.childNodes
    .map(node => ('data' in node ? node.data : ` ${textOf(node)} `))
    .join('')
    .replace(/\s+/g, ' ')
    .trim()
