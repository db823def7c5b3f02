// How instances are killed, and when a kill is repeated.

import t from 'tap'
import { WITHOUT_DELAY } from '../../../src/messages/kill-delay.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import { isKillUnconfirmed, killPolicy } from '../../../src/services/reconcile/kill-policy.ts'
import { ServiceState } from '../../../src/services/state/state.ts'
import { appOf, CHECK, ILL, instanceOf, NOW, plant, V2 } from './samples.ts'

t.test('a kill is unconfirmed until the task says that it is being killed', async t => {
  const killed = { goal: 'stop', killedAtMs: NOW } as const
  t.equal(isKillUnconfirmed(instanceOf(killed)), true)
  const others: readonly Partial<Instance>[] = [
    { goal: 'stop' },
    { ...killed, goal: 'expunge' },
    { ...killed, state: 'TASK_KILLING' },
    { ...killed, state: 'TASK_UNREACHABLE' },
  ]
  for (const fields of others) t.equal(isKillUnconfirmed(instanceOf(fields)), false)
})

t.test('only an instance that clients may still use gets a delay before its end', async t => {
  const portDefinitions = [{ port: 80, protocol: 'tcp', labels: {} }] as const
  const state = plant(new ServiceState(new Map()), appOf({ portDefinitions }))
  plant(state, appOf({ portDefinitions, healthChecks: [CHECK] }, V2))
  const policy = (fields: Partial<Instance>) =>
    killPolicy(state, instanceOf(fields), { shutdownDelayMs: 2_000 })
  t.strictSame(policy({}), { shutdown_delay: { nanoseconds: 2e9 } }, 'it has no checks of its own')
  t.equal(policy({ version: V2, health: [ILL] }), WITHOUT_DELAY)
  t.equal(policy({ appId: '/gone' }), WITHOUT_DELAY)
  t.equal(policy({ state: 'TASK_KILLING' }), undefined)
})
