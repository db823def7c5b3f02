// Confirmation dialogs and the copy button.

import t from 'tap'
import { agent, agentId, cluster, framework } from '../../fixtures.ts'
import { reply } from '../fake-env.ts'
import { open } from '../window.ts'

const state = cluster({ slaves: [agent(0)], frameworks: [framework(0)] })
const here = `#/agents/${agentId(0)}`

t.test('sends the request only after confirmation, and only once', async t => {
  const { page, master, env } = await open(state, here)
  const dialog = () => page.document.querySelector('dialog')
  await page.click('Deactivate…')
  t.equal(dialog()?.getAttribute('open'), '')
  await page.click('Cancel')
  t.equal(dialog(), null)
  t.strictSame(env.posted, [])

  await page.click('Drain…')
  await page.fill(page.field('dialog input'), ' 5 ')
  master.answer = async () => reply(409, 'It is drained already.\n')
  await page.click('Drain the agent')
  t.match(page.text, /It is drained already\. Cancel Drain the agent$/)
  t.equal(dialog()!.querySelector('p[role=status]')!.getAttribute('class'), 'outcome bad')
  t.equal(page.focused, 'Cancel')
  t.match(JSON.parse(env.posted[0]!.body), {
    drain_agent: { max_grace_period: { nanoseconds: 5e9 } },
  })
  let answer: ((text: string) => void) | undefined
  master.answer = path =>
    path === 'api/v1'
      ? new Promise(done => (answer = text => done(reply(200, text))))
      : Promise.resolve(reply(304, ''))
  await page.click('Drain the agent')
  t.match(page.text, /Waiting for the master… Cancel Drain the agent$/)
  t.equal(page.find('Drain the agent').getAttribute('disabled'), 'true')
  dialog()!.querySelector('form')!.dispatch('submit')
  t.equal(env.posted.length, 2, 'not twice')
  answer!('')
  await page.pass(100)
  t.match(page.text, / Close$/)
  t.equal(dialog()!.querySelector('p[role=status]')!.getAttribute('class'), 'outcome')
  await page.click('Close')
  t.equal(dialog(), null)
})

t.test('the Back button closes the dialog', async t => {
  const { page } = await open(state, '#/agents')
  await page.go(here)
  await page.pass(100)
  await page.click('Mark gone…')
  await page.back()
  t.equal(page.document.querySelector('dialog'), null)
  t.equal(page.url, '#/agents')
})

t.test('copies the full ID, and briefly confirms it', async t => {
  const { page } = await open(state, '#/agents')
  const name = `Copy the agent id ${agentId(0)}`
  const title = () => page.find(name).getAttribute('title')
  t.equal(title(), 'Copy the agent id')
  await page.click(name)
  t.strictSame(page.copied, [agentId(0)])
  t.strictSame([title(), page.find(name).textContent], ['Copied', 'Copied'])
  await page.pass(1499)
  t.equal(title(), 'Copied')
  await page.pass(1)
  t.strictSame([title(), page.find(name).textContent], ['Copy the agent id', ''])
})
