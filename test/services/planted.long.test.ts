// The simulation of services finds the bugs that are planted in the scheduler.

import t from 'tap'
import { buildPlanted, buildsOver, hunt } from '../sim/planted.ts'
import { PLANTED } from './sim/planted.ts'

t.teardown(buildsOver)

for (const [name, bug] of Object.entries(PLANTED.bugs)) {
  t.test(`planted, and found: ${name}`, async t => {
    const { seeds, problem } = await hunt(await buildPlanted(process.cwd(), PLANTED, name), bug)
    t.ok(seeds, problem || 'nothing was found')
  })
}
