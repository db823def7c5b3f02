// The header and the connection banner.

import t from 'tap'
import { agent, cluster, framework, offer } from '../../fixtures.ts'
import { reply, unreachable } from '../fake-env.ts'
import { open } from '../window.ts'

const state = cluster({
  cluster: 'shop',
  slaves: [agent(0), agent(1)],
  frameworks: [framework(0, { offers: [offer(0)] })],
})
const alertOf = (text: string) =>
  /(?:Pause|Resume) Leader .*? Leader for \d+ s (.*? Retry now )?/.exec(text)?.[1]?.trim()

t.test('shows a banner while the master is unreachable', async t => {
  const { page, master } = await open(state)
  t.match(page.text, /Live Pause/)
  t.equal(alertOf(page.text), undefined)
  master.answer = unreachable
  await page.pass(1000)
  t.match(page.text, /Stale Pause/)
  t.equal(
    alertOf(page.text),
    'Cannot reach here:5050 … retrying in 1 s. Last updated 1 s ago. Retry now',
  )
  t.equal(page.document.getElementById('content')!.getAttribute('class'), 'stale')
  await page.pass(1000)
  t.match(alertOf(page.text), / … retrying in 2 s\. Last updated 2 s ago\./)
  master.answer = undefined
  await page.click('Retry now')
  t.equal(alertOf(page.text), undefined)
  t.match(page.text, /Live Pause/)
})

t.test('shows no data if the master never responded', async t => {
  const page = await open(state, '#/', [], unreachable).then(opened => opened.page)
  t.match(page.text, /Stale Pause Cannot reach here:5050 … retrying in 1 s\. Retry now$/)
  t.equal(page.document.title, 'Mesos')
})

t.test('shows the master’s error response', async t => {
  const { page, master } = await open(state)
  master.answer = async () => reply(500, '')
  await page.pass(1000)
  const message = (why: string) =>
    t.match(
      alertOf(page.text),
      `here:5050 did not return the cluster state : ${why} … retrying in 2 s. Last updated`,
    )
  message('HTTP 500')
  master.answer = async () => reply(500, 'It recovers.\n')
  await page.pass(2000)
  message('It recovers.')
})

t.test('a standby master links to the same view on the leader', async t => {
  const { page, master } = await open(state, '#/agents')
  const standby = (leader?: object) => async (path: string) =>
    path === 'leader' ? reply(200, { id: 'this', leading: false, leader }) : reply(503, '')
  master.answer = standby()
  await page.pass(1000)
  t.match(page.text, /Standby Pause/)
  t.match(
    alertOf(page.text),
    /^No leader : here:5050 is on standby, and the masters have not elected a leader yet … /,
  )
  const linkTo = async (hostname: string, name: string) => {
    master.answer = standby({ id: 'other', hostname, port: 5050 })
    await page.pass(2000)
    return page.find(name).getAttribute('href')
  }
  t.equal(await linkTo('m2', 'm2:5050'), '//m2:5050/#/agents')
  t.match(alertOf(page.text), /^here:5050 is on standby ; the leading master is m2:5050 … /)
  t.equal(await linkTo('::1', '[::1]:5050'), '//[::1]:5050/#/agents')
})

t.test('a paused page sends no requests', async t => {
  const { page, master, env } = await open(state)
  await page.click('Pause')
  t.match(page.text, /Paused Resume/)
  t.equal(page.find('Resume').getAttribute('aria-pressed'), 'true')
  const requested = env.requested.length
  master.state = cluster({ slaves: [agent(0), agent(1), agent(2)] })
  await page.pass(10_000)
  t.equal(env.requested.length, requested)
  t.match(page.text, /2 Active/)
  await page.click('Resume')
  t.match(page.text, /Live Pause .* 3 Active/)
  t.ok(env.requested.length > requested)
})

t.test('a hidden page stops polling without changing its status', async t => {
  const { page, env } = await open(state)
  page.document.hidden = true
  page.document.dispatch('visibilitychange')
  const requested = env.requested.length
  await page.pass(10_000)
  t.equal(env.requested.length, requested)
  t.match(page.text, /Live Pause/)
  page.document.hidden = false
  page.document.dispatch('visibilitychange')
  await page.pass()
  t.ok(env.requested.length > requested)
})

t.test('the navigation marks the current view and shows counts', async t => {
  const { page } = await open(state)
  const current = async (hash: string) => {
    await page.go(hash)
    const links = page.document.querySelector('nav')!.querySelectorAll('a')
    return links
      .filter(one => one.getAttribute('aria-current') === 'page')
      .map(one => one.textContent)
  }
  const views = {
    '#/': ['Overview'],
    '#/frameworks': ['Frameworks1'],
    '#/frameworks/F': ['Frameworks1'],
    '#/agents': ['Agents2'],
    '#/agents/S': ['Agents2'],
    '#/offers': ['Offers1'],
    '#/roles': ['Roles'],
    '#/roles/web': ['Roles'],
    '#/reservations': ['Reservations'],
    '#/maintenance': ['Maintenance'],
    '#/masters': ['Masters'],
    '#/tasks/F/T': [],
  }
  for (const [hash, names] of Object.entries(views)) t.strictSame(await current(hash), names, hash)
  await page.go('#/agents')
  t.equal(page.document.title, 'Agents · shop · Mesos')
  t.match(page.text, /^Skip to content shop Overview/)
  await page.click('Skip to content')
  t.equal(page.document.activeElement.getAttribute('id'), 'content')
  t.equal(page.url, '#/agents')
})
