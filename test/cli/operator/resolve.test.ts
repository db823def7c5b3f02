// mesos resolve, against a fake master.

import t from 'tap'
import { resolveCommand } from '../../../src/cli/operator/resolve.ts'
import { fakeMaster } from '../fake-master.ts'

t.test('the leader is resolved from --master or the argument', async t => {
  const answers: Record<string, unknown> = { '/master/health': '' }
  const master = await fakeMaster(t, answers)
  t.equal(await master.run(resolveCommand), `${master.address}\n`)
  t.equal(await master.run(resolveCommand, master.address), `${master.address}\n`)
  const secret = '--cluster_secret=0123456789abcdef0123456789abcdef'
  t.equal(await master.run(resolveCommand, secret), `${master.address}\n`)
  await t.rejects(master.run(resolveCommand, 'a:b:c'), { code: 'invalid_value' })
  delete answers['/master/health']
  answers['/slave(1)/state'] = {}
  await t.rejects(master.run(resolveCommand), { message: /is an agent/ })
})
