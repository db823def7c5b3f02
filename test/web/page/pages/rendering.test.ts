// The rendered markup of empty states, large tables and untrusted names.

import t from 'tap'
import { agent, agentId, cluster, framework, offer, task } from '../../fixtures.ts'
import { Refused, renderer, textOf as text } from '../renderer.ts'

const { html } = await renderer()

t.test('an empty cluster says what to do next', async t => {
  const empty = cluster()
  t.match(
    text(html('#/', empty)),
    /No agents yet\. Start one: mesos-agent --master=10\.0\.0\.1:5050/,
  )
  t.match(text(html('#/agents', empty)), /No agents yet\. Start one: mesos-agent --master=/)
  t.match(
    text(html('#/frameworks', empty)),
    /No frameworks yet\. Run a task: mesos-execute --master=/,
  )
  t.match(text(html('#/offers', empty)), /No offers: there are no agents/)
  const idle = cluster({ slaves: [agent(0)] })
  const restarted = cluster({ recovered_slaves: [{ id: 'S0', hostname: 'node-0' }] })
  t.match(text(html('#/', restarted)), /1 agent has not re-registered/)
  t.notMatch(text(html('#/', restarted)), /No agents yet/)
  t.match(text(html('#/agents', restarted)), /node-0 S0 ◌ Awaited/)
  t.match(text(html('#/', idle)), /Healthy 1 agent active.*Run a task: mesos-execute/)
})

t.test('unknown tasks, frameworks, agents and pages are reported as not found', async t => {
  const state = cluster()
  const nobody = { total: 0, offset: 0, rows: [] }
  const none = {
    'task?framework=F&task=T': new Refused(404, 'none'),
    'list/frameworks?id=F': nobody,
    'list/agents?id=S': nobody,
  }
  t.match(text(html('#/tasks/F/T', state, none)), /Task T of framework F was not found/)
  t.match(text(html('#/frameworks/F', state, none)), /Framework F was not found/)
  t.match(text(html('#/agents/S', state, none)), /Agent S was not found/)
  t.match(text(html('#/nowhere', state)), /Page “#\/nowhere” was not found/)
})

t.test('50,000 tasks render one page, the latest first', async t => {
  const tasks = Array.from({ length: 50_000 }, (_, index) =>
    task('TASK_RUNNING', 1_795_337_480 + index, { id: `t${index}`, name: `t${index}` }),
  )
  const markup = html('#/', cluster({ slaves: [agent(0)], frameworks: [framework(0, { tasks })] }))
  t.equal(markup.match(/<tr/g)?.length, 1 + 50)
  t.match(text(markup), /1–50 of 50,000/)
  t.match(text(markup), /t49999 .*t49998 /)
})

t.test('tables and usage bars have accessible labels', async t => {
  const state = cluster({
    slaves: [agent(0, { used_resources: { cpus: 6 }, offered_resources: { cpus: 1.5 } })],
    frameworks: [framework(0, { tasks: [task('TASK_RUNNING', 1_795_337_480)] })],
  })
  const markup = html('#/', state)
  t.match(markup, /<caption[^>]*>Active tasks, rows 1 to 1 of 1, by Started descending<\/caption>/)
  t.match(markup, /<th scope="col"[^>]*aria-sort="descending"/)
  t.match(markup, /aria-label="CPUs: 6 used, 1\.5 offered, 0\.5 free of 8"/)
  t.match(markup, /<span class="offered"/)
  t.notMatch(html('#/', cluster({ slaves: [agent(0)] })), /<span class="(used|offered)"/)
  t.match(html('#/agents', state), /<span class="used" style="width: ?75%;?"/)
})

t.test('tables name what they list, and can be filtered from two rows on', async t => {
  const state = cluster({
    slaves: [agent(0)],
    frameworks: [
      framework(0, { offers: [offer(0, { allocation_info: { role: 'web' } }), offer(1)] }),
    ],
  })
  const offers = html('#/offers', state)
  t.match(text(offers), /ID .*Role .*O0 web framework 0 .*O1 \* framework 0 /)
  t.match(offers, 'aria-label="Search ')
  const agents = html('#/agents', state)
  t.match(text(agents), 'node-0.example.org:5051')
  t.notMatch(agents, 'aria-label="Search ')
})

t.test('names are text, never markup or links that run', async t => {
  const evil = '<img src=x onerror=alert(1)>'
  const state = cluster({
    slaves: [agent(0)],
    frameworks: [
      framework(0, {
        name: evil,
        webui_url: 'javascript:alert(1)',
        tasks: [task('TASK_RUNNING', 1_795_337_480, { id: evil, name: evil })],
      }),
    ],
  })
  for (const hash of ['#/', '#/frameworks']) {
    t.notMatch(html(hash, state), /<img|href="javascript/i, hash)
  }
})

t.test('an agent shows its own tasks only', async t => {
  const on = (index: number, state: string) =>
    task(state, 1_795_337_480, {
      id: `${state}-${index}`,
      name: `${state}-${index}`,
      slave_id: agentId(index),
    })
  const state = cluster({
    slaves: [agent(0), agent(1)],
    frameworks: [
      framework(0, {
        tasks: [on(0, 'TASK_RUNNING'), on(1, 'TASK_RUNNING')],
        unreachable_tasks: [on(0, 'TASK_UNREACHABLE'), on(1, 'TASK_UNREACHABLE')],
        completed_tasks: [on(0, 'TASK_FINISHED'), on(1, 'TASK_FINISHED')],
      }),
    ],
  })
  const page = text(html(`#/agents/${agentId(0)}`, state))
  for (const each of ['RUNNING', 'UNREACHABLE', 'FINISHED']) {
    t.match(page, `TASK_${each}-0`)
    t.notMatch(page, `TASK_${each}-1`)
  }
})
