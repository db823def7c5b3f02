// docs/developing/frameworks.md: its code is that of the examples, and its tables are complete.

import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { Batch } from '../../examples/batch/batch.ts'
import { Executor } from '../../src/framework/executor.ts'
import { Scheduler } from '../../src/framework/scheduler.ts'
import { Subscriber } from '../../src/framework/subscriber.ts'
import { SimulatedCluster } from '../../src/sim/simulated-cluster.ts'

const page = readFileSync('docs/developing/frameworks.md', 'utf8')

t.test('a job of an agent that fails is run again', async t => {
  const cluster = new SimulatedCluster()
  const batch = cluster.run(new Batch({ master: cluster.address, framework: { name: 'batch' } }))
  batch.run({ name: 'long', command: 'sleep 60', attempt: 1 })
  await cluster.until(() => cluster.tasks.some(task => task.state === 'TASK_RUNNING'))
  const [agent] = cluster.agents
  agent?.crash()
  agent?.restart()
  await cluster.until(() => batch.ended === 'teardown')
  const ends = cluster.tasks.map(({ task_id, state }) => `${task_id.value} ${state}`)
  t.same(ends.sort(), ['long.1 TASK_LOST', 'long.2 TASK_FINISHED'])
  await cluster.stop()
})

t.test('the code on the page is part of an example, or of this test', t => {
  const squeezed = (code: string): string => code.replaceAll(/\s+/g, ' ').trim()
  const paths = readdirSync('examples', { recursive: true, encoding: 'utf8' })
  const files = paths.filter(path => path.endsWith('.ts')).map(path => `examples/${path}`)
  const sources = [...files, 'test/docs/frameworks.test.ts'].map(path =>
    squeezed(readFileSync(path, 'utf8')),
  )
  const blocks = [...page.matchAll(/```ts\n([^]*?)```/g)].map(([, code]) => squeezed(code!))
  t.ok(blocks.length > 5, `${blocks.length} blocks`)
  for (const code of blocks) {
    t.ok(
      sources.some(source => source.includes(code)),
      code.slice(0, 60),
    )
  }
  t.end()
})

/** Methods that the library itself calls. */
const INTERNAL = [
  ...Object.getOwnPropertyNames(Subscriber.prototype),
  'connectionLost',
  'fillIn',
  'sendSubscribe',
]

t.test('every callback and call is explained', t => {
  for (const { prototype, name } of [Scheduler, Executor]) {
    for (const member of Object.getOwnPropertyNames(prototype)) {
      if (INTERNAL.includes(member)) continue
      t.ok(page.includes(`\`${member}(`) || page.includes(`\`${member}\``), `${name}.${member}`)
    }
  }
  t.end()
})
