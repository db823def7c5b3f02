// The simulation finds a sample of the bugs injected into the log. `npm run sim -- log --planted`
// tries all of them.

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { buildPlanted, buildsOver, changed, hunt } from '../sim/planted.ts'
import { PLANTED } from './sim/planted.ts'
import { seeds } from '../seeds.ts'

t.teardown(buildsOver)

t.test('every injected bug still applies to the sources', async t => {
  t.ok(Object.keys(PLANTED.bugs).length >= 20)
  for (const [name, { edits }] of Object.entries(PLANTED.bugs)) {
    for (const { file, from, to } of edits) {
      const text = readFileSync(join(process.cwd(), file), 'utf8')
      t.doesNotThrow(() => changed(text, from, to, `${name}: ${file}`))
    }
  }
  t.throws(() => changed('a b a', 'a', 'c', 'x'), /x has 2 places, not one/)
  t.throws(() => changed('a b a', 'd', 'c', 'x'), /x has 0 places, not one/)
})

const FOUND_SOON = ['fill with NOP', 'one replica counted twice', 'truncated too far']
const FOUND_LATE = ['vote before fsync', 'who was removed still counts']
for (const name of [...FOUND_SOON, ...seeds(0, 2).map(n => FOUND_LATE[n - 1]!)]) {
  t.test(`finds injected bug: ${name}`, async t => {
    const bug = PLANTED.bugs[name]!
    const { seeds, problem } = await hunt(await buildPlanted(process.cwd(), PLANTED, name), bug)
    t.ok(seeds, problem || 'nothing was found')
  })
}
