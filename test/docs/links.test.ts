// Links between the manual's pages, and mentions of pages and source files, lead somewhere.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'

const read = (path: string): string => readFileSync(path, 'utf8')
const filesIn = (directory: string, pattern: RegExp): string[] =>
  readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter(path => pattern.test(path))
    .map(path => join(directory, path))
const prose = (page: string): string => read(page).replaceAll(/^```[^]*?^```/gm, '')
const captures = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map(([, capture]) => capture!)

const manual = filesIn('docs', /\.md$/)
const pages = ['README.md', 'CONTRIBUTING.md', ...manual]
const links = (page: string): string[] => captures(prose(page), /\]\((?!\w+:)([^)\s]+)\)/g)

/** Whether `path` or `path#anchor` exists. Anchors are derived from headings as on GitHub. */
function exists(target: string): boolean {
  const [path = '', anchor] = target.split('#')
  if (!existsSync(path)) return false
  if (anchor === undefined) return true
  return captures(prose(path), /^#+ (.+)$/gm)
    .map(heading => heading.toLowerCase().replaceAll(/[^\w -]/g, ''))
    .some(words => words.replaceAll(' ', '-') === anchor)
}

t.test('relative links and their anchors exist', async t => {
  const broken = pages.flatMap(page =>
    links(page)
      .filter(link => !exists(link.startsWith('#') ? page + link : join(dirname(page), link)))
      .map(link => `${page}: ${link}`),
  )
  t.strictSame(broken, [])
  t.ok(exists('docs/start.md#install'))
  t.notOk(exists('docs/start.md#no-such-heading'))
})

t.test('the index lists every page', async t => {
  const listed = ['README.md', ...links('docs/README.md')].map(link => join('docs', link))
  t.strictSame(
    manual.filter(page => !listed.includes(page)),
    [],
  )
})

t.test('files that the pages mention exist', async t => {
  const missing = pages.flatMap(page =>
    captures(read(page), /`((?:src|test|bench|scripts|examples|service)\/[\w./-]*)`/g)
      .filter(path => !existsSync(path))
      .map(path => `${page}: ${path}`),
  )
  t.strictSame(missing, [])
})

t.test('pages that code and configuration mention exist', async t => {
  const files = ['src', 'test', 'bench', 'examples', 'scripts', 'service']
    .flatMap(directory => filesIn(directory, /\.(tsx?|js|py|yml|service|env)$/))
    .filter(file => file !== 'test/docs/links.test.ts')
  // Mesos' own manual is flat, and comments cite it as "docs/NAME.md".
  const mention = /\b(docs\/(?:start|[\w-]+\/[\w-]+)\.md(?:#[\w-]+)?)/g
  const missing = [...files, 'package.json'].flatMap(file =>
    captures(read(file), mention)
      .filter(target => !exists(target))
      .map(target => `${file}: ${target}`),
  )
  t.strictSame(missing, [])
})
