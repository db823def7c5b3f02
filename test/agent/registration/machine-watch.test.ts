// Changes of the host's memory and disk size while the agent runs.

import t from 'tap'
import { minutes } from '../../../src/base/duration.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { AWARE, command, type Scene, scene } from '../world.ts'

const of = (text: string) => parseResources(`${text};ports:[31000-32000]`).list()

/** An agent that looks at its machine each minute. `looks`: the resources that it finds, or why it finds none. */
async function watched(...looks: (string | Error)[]) {
  let count = 0
  const machineHas = async () => {
    const found = looks[Math.min(count++, looks.length - 1)]!
    if (found instanceof Error) throw found
    return of(found)
  }
  const detected = ['mem', 'disk', 'ports']
  const s = await scene({
    options: { resources: of('cpus:4;mem:100;disk:9'), detected, machineHas },
  })
  return { s, count: () => count }
}

const offered = (s: Scene): string[] =>
  s.master.reregistrations.map(({ agent }) =>
    (agent.resources ?? [])
      .flatMap(({ name, scalar }) => (scalar ? `${name}:${scalar.value}` : []))
      .join(';'),
  )

t.test('a change takes effect after two consecutive polls see it', async t => {
  const { s } = await watched(...[100, 200, 300, 200, 200].map(mem => `cpus:9;mem:${mem};disk:9`))
  await s.world.advance(minutes(4.5))
  t.strictSame(offered(s), [])
  await s.world.advance(minutes(1))
  t.strictSame(offered(s), ['cpus:4;mem:200;disk:9'], 'the processors are given by a flag')
  const slave = s.checkpoints.files.get('/work/meta/slaves/S0/slave.info')
  t.match(slave, /"mem",.*"value":200/, 'the next agent knows')
  await s.world.advance(minutes(10))
  t.equal(offered(s).length, 1)
})

t.test('resources in use remain until their tasks end', async t => {
  const { s } = await watched('cpus:4;mem:10;disk:5')
  s.master.run(AWARE, command('t1', 'sleep 300'))
  await s.world.advance(minutes(3))
  t.strictSame(offered(s), ['cpus:4;disk:5;mem:100'])
  await s.reaches('t1', 'TASK_FINISHED')
  await s.world.advance(minutes(2))
  t.strictSame(offered(s).slice(1), ['cpus:4;mem:10;disk:5'])
})

t.test('a failed poll is retried', async t => {
  const { s, count } = await watched(new Error('no /proc'), 'cpus:4;mem:50;disk:9')
  await s.world.advance(minutes(1.5))
  t.strictSame(offered(s), [])
  const why = 'failed to detect host resources'
  t.match(s.log.records.find(({ message }) => message === why)?.fields, { error: 'no /proc' })
  await s.world.advance(minutes(2))
  t.strictSame(offered(s), ['cpus:4;mem:50;disk:9'])
  s.master.run(AWARE, command('t1', 'sleep 1000'))
  await s.reaches('t1', 'TASK_RUNNING')
  s.master.say.tell('shutdown', { message: 'die' })
  const looks = count()
  await s.world.advance(minutes(5))
  t.equal(count(), looks)
})
