// The user that a command runs as.

import t from 'tap'
import { otherUser, whyNotSwitched } from '../../../../src/agent/containers/spec/run-as.ts'

t.test('selects the user of a command; only root can switch', t => {
  const agent = { user: 'me', switchUser: true }
  const framework = { name: 'f', user: 'ann' }
  t.equal(otherUser(undefined, framework, agent), 'ann')
  t.equal(otherUser({ user: 'bob' }, framework, agent), 'bob')
  t.equal(otherUser({ user: 'me' }, framework, agent), undefined)
  t.equal(otherUser({ user: '' }, framework, agent), undefined)
  t.equal(otherUser({}, framework, { ...agent, switchUser: false }), undefined)
  t.match(whyNotSwitched('ann', agent), /as user 'ann': the agent runs as 'me'/)
  t.equal(whyNotSwitched(undefined, agent), undefined)
  t.equal(whyNotSwitched('ann', { ...agent, user: 'root' }), undefined)
  t.end()
})
