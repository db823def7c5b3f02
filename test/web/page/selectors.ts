// Reads a rendered page into plain values. A link becomes `[text](href)`, and a badge `{tone
// text}`.

import type { PageElement } from './fake-dom.ts'
import type { FakeEnv } from './fake-env.ts'
import type { PageWindow } from './window.ts'

const INLINE = new Set(['a', 'code', 'em', 'i', 'span', 'strong', 'time'])

export const classOf = (element: PageElement): string => element.getAttribute('class') ?? ''

function written(element: PageElement): string {
  const text = element.childNodes.map(node => ('data' in node ? node.data : written(node))).join('')
  const [kind, tone] = classOf(element).split(' ')
  if (element.localName === 'a') return `[${text}](${element.getAttribute('href')})`
  if (kind === 'badge') return `{${tone} ${text}}`
  return INLINE.has(element.localName) ? text : ` ${text} `
}

/** Undefined if there is no such element. */
export const visibleText = (element: PageElement | null | undefined): string | undefined =>
  element ? written(element).replace(/\s+/g, ' ').trim() : undefined

export const viewOf = (page: PageWindow): PageElement => page.document.getElementById('content')!

/** The elements of the view that have this class, or this label for screen readers. */
export const partsNamed = (page: PageWindow, name: string, top = viewOf(page)): PageElement[] =>
  top
    .querySelectorAll('*')
    .filter(
      one => classOf(one).split(' ').includes(name) || one.getAttribute('aria-label') === name,
    )

/** The text of each of these elements. */
export const textsOf = (page: PageWindow, name: string) => partsNamed(page, name).map(visibleText)

/** The text of each item of a list. */
export const itemsOf = (list: PageElement | undefined) =>
  list?.querySelectorAll('li').map(visibleText)

/** The names of the parts of the view, from top to bottom. */
export const outlineOf = (page: PageWindow): string[] =>
  viewOf(page).childNodes.map(part => {
    if ('data' in part) return part.data
    const heading = part.querySelector('h2')?.textContent
    return part.getAttribute('aria-label') ?? heading ?? (classOf(part) || part.localName)
  })

/** The first list of facts, by their names. */
export function factsOf(page: PageWindow, top = viewOf(page)) {
  const facts = partsNamed(page, 'facts', top)[0]?.children
  return facts && Object.fromEntries(facts.map(({ children }) => children.map(visibleText)))
}

/** The table with this title. */
export class Table {
  readonly #page: PageWindow
  readonly #title: string

  constructor(page: PageWindow, title: string) {
    this.#page = page
    this.#title = title
  }

  get section(): PageElement {
    const sections = viewOf(this.#page).querySelectorAll('section')
    const found = sections.findLast(one =>
      one.querySelector('h2')?.textContent.startsWith(`${this.#title} `),
    )
    if (!found) throw new Error(`no table “${this.#title}” in: ${this.#page.text}`)
    return found
  }

  get #rows(): PageElement[] {
    return this.section.querySelectorAll('tbody tr').filter(row => row.children.length > 1)
  }

  /** The cells of each row by the titles of their columns. */
  get rows(): Record<string, string>[] {
    return this.#rows.map(row =>
      Object.fromEntries(
        row.children.map(cell => [cell.getAttribute('data-title'), visibleText(cell)]),
      ),
    )
  }

  column(title: string): (string | undefined)[] {
    return this.rows.map(row => row[title])
  }

  /** The text of the first column. */
  get names(): string[] {
    return this.#rows.map(row => row.children[0]!.textContent)
  }

  /**
   * For each column that sorts: the name of the top row after a click on its title, and after a second click.
   * Throws if a row does not move as a whole, since the focus and a selection would stay behind.
   */
  async orders(): Promise<Record<string, string>> {
    const before = new Map(this.#rows.map(row => [row, row.textContent]))
    const top = async (button: PageElement) => {
      button.dispatch('click')
      await this.#page.pass()
      if (this.#rows.some(row => before.get(row) !== row.textContent)) {
        throw new Error(`a row of “${this.#title}” has not moved as a whole`)
      }
      return this.names[0]
    }
    const orders: Record<string, string> = {}
    for (const button of this.section.querySelectorAll('th button')) {
      const title = button.textContent.replace(/[▾▴]$/, '')
      orders[title] = `${await top(button)}, then ${await top(button)}`
    }
    return orders
  }

  /** For each of these searches, the names of the rows that it finds. */
  async finds(...searches: readonly string[]): Promise<Record<string, string[]>> {
    const found: Record<string, string[]> = {}
    for (const search of searches) {
      await this.#page.fill(`Search ${this.#title.toLowerCase()}`, search)
      await this.#page.pass(150)
      found[search] = this.names
    }
    return found
  }
}

/** Clicks an action button and confirms. Returns the dialog's text, the request, and the text afterwards. */
export async function confirm(
  { page, env }: { readonly page: PageWindow; readonly env: FakeEnv },
  button: string,
  typed?: string,
) {
  await page.click(button)
  const dialog = page.document.querySelector('dialog')!
  const yes = dialog.querySelector('button[type=submit]')!
  const [prompt, isFinal] = [visibleText(dialog), classOf(yes).includes('final')]
  if (typed !== undefined) await page.fill(page.field('dialog input'), typed)
  dialog.querySelector('form')!.dispatch('submit')
  await page.pass()
  const { method = 'POST', path, body } = env.posted.at(-1)!
  const after = visibleText(dialog)
  await page.click('Close')
  return { prompt, isFinal, sends: `${method} ${path} ${body}`.trim(), after }
}
