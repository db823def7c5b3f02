// The number of agents, from a master's metrics.

import t from 'tap'
import { agentsIn } from '../../../src/services/deployment/agent-count.ts'

t.test('agents are counted with those that may come back', async t => {
  const some = {
    'master/slaves_connected': 1,
    'master/slaves_disconnected': 2,
    'master/slaves_unreachable': 4,
  }
  t.equal(agentsIn({ ...some, 'master/slaves_expected': 8 }), 15)
  t.equal(agentsIn(some), undefined)
  t.equal(agentsIn(null), undefined)
})
