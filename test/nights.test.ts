// docs/operating/incidents.md: each night is in its table, is played by a test, and names alerts that there are.

import { readFileSync } from 'node:fs'
import t from 'tap'
import { patternOf, readNights, wordsIn } from './process/night-page.ts'

const page = readFileSync('docs/operating/incidents.md', 'utf8')

t.test('each night is found, and played', async t => {
  const played = ['nights', 'alert-nights']
    .map(name => readFileSync(`test/process/${name}.long.test.ts`, 'utf8'))
    .join('')
  const titles = [...readNights().keys()]
  t.equal(titles.length, 16)
  for (const title of titles) {
    const anchor = title
      .toLowerCase()
      .replaceAll(/[^\w -]/g, '')
      .replaceAll(' ', '-')
    t.match(page, `[${title}](#${anchor})`)
    t.match(played.replaceAll('\\', ''), title)
  }
})

t.test('each alert leads to a night', async t => {
  const alerts = readFileSync('service/monitoring/alerts.yml', 'utf8')
  const there = [...alerts.matchAll(/- alert: (\w+)\n/g)].map(([, name]) => name!)
  const rows = page.split('\n').filter(line => /^\| .*\]\(#/.test(line))
  const named = rows.flatMap(row =>
    [...row.matchAll(/`(Mesos[A-Z]\w+)`/g)].map(([, name]) => name!),
  )
  t.ok(there.length > 5)
  const sorted = (names: string[]) => names.toSorted((a, b) => a.localeCompare(b))
  t.strictSame(sorted(named), sorted(there))
})

t.test('an answer is compared word by word', async t => {
  const fits = (answer: readonly string[], said: string) => patternOf(answer).test(said)
  t.ok(fits(['ID  Name', '…', 'x.… up'], 'ID Name\nx.12   up\n'))
  t.ok(fits(['a', '…'], 'a\nb\nc\n'))
  t.notOk(fits(['a'], 'a\nb\n'))
  t.notOk(fits(['a.b'], 'a-b\n'))
  t.notOk(fits([], 'a\n'))
  t.same(wordsIn("x --a='b c;d' e"), ['x', '--a=b c;d', 'e'])
})
