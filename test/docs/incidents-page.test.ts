// docs/operating/incidents.md: every runbook is indexed and tested, and every alert has one.

import { readFileSync } from 'node:fs'
import t from 'tap'
import { outputPattern, readSections, splitWords } from './console-blocks.ts'

const PATH = 'docs/operating/incidents.md'
const page = readFileSync(PATH, 'utf8')

t.test('every runbook is in the index and has a test', async t => {
  const tests = ['incidents', 'incidents-alerts']
    .map(name => readFileSync(`test/docs/${name}.long.test.ts`, 'utf8'))
    .join('')
  const titles = [...readSections(PATH).keys()]
  t.equal(titles.length, 16)
  for (const title of titles) {
    t.match(page, `[${title}](#`)
    t.match(tests.replaceAll('\\', ''), title)
  }
})

t.test('every alert leads to a runbook', async t => {
  const rules = readFileSync('service/monitoring/alerts.yml', 'utf8')
  const alerts = [...rules.matchAll(/- alert: (\w+)\n/g)].map(([, name]) => name!)
  const rows = page.split('\n').filter(line => /^\| .*\]\(#/.test(line))
  const indexed = rows.flatMap(row =>
    [...row.matchAll(/`(Mesos[A-Z]\w+)`/g)].map(([, name]) => name!),
  )
  t.ok(alerts.length > 5)
  const sorted = (names: string[]) => names.toSorted((a, b) => a.localeCompare(b))
  t.strictSame(sorted(indexed), sorted(alerts))
})

t.test('output is compared word by word', async t => {
  const matches = (expected: readonly string[], actual: string) =>
    outputPattern(expected).test(actual)
  t.ok(matches(['ID  Name', '…', 'x.… up'], 'ID Name\nx.12   up\n'))
  t.ok(matches(['a', '…'], 'a\nb\nc\n'))
  t.notOk(matches(['a'], 'a\nb\n'))
  t.notOk(matches(['a.b'], 'a-b\n'))
  t.notOk(matches([], 'a\n'))
  t.same(splitWords("x --a='b c;d' e"), ['x', '--a=b c;d', 'e'])
})
