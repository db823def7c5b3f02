// mesos framework list, inspect and teardown, against a fake master.

import t from 'tap'
import * as frameworks from '../../../src/cli/operator/frameworks.ts'
import { fakeMaster } from '../fake-master.ts'

t.test('frameworks are listed, inspected and removed, also on an old master', async t => {
  const framework = (id: string, active: boolean, more = {}) => ({
    id,
    name: `name-${id}`,
    hostname: 'h',
    active,
    ...more,
  })
  const master = await fakeMaster(t, {
    '/frameworks': {
      frameworks: [framework('F1', true, { tasks: [{}, {}] }), framework('F2', false)],
      completed_frameworks: [framework('F3', false)],
    },
  })
  const { inspectCommand, listCommand, teardownCommand } = frameworks
  t.equal(
    await master.run(listCommand),
    'ID  Active  Hostname  Name\nF1  True    h         name-F1\n',
  )
  t.match(await master.run(listCommand, '--all'), /F1 +True.*\nF2 +False.*\nF3 +False/)
  t.strictSame(JSON.parse(String(await master.run(inspectCommand, 'f1'))), framework('F1', true))
  t.match(JSON.parse(String(await master.run(inspectCommand, 'f3'))), { id: 'F3' })
  await t.rejects(master.run(teardownCommand, 'F1'), {
    message: /This removes framework 'name-F1' \(F1\) and its 2 tasks at/,
  })
  await t.rejects(master.run(teardownCommand, 'F2'), { message: /'name-F2' \(F2\) at/ })
  await t.rejects(master.run(teardownCommand, 'F3', '--yes'), { message: /was already removed/ })
  t.strictSame(master.calls, [])
  t.match(await master.run(teardownCommand, 'F1', '--yes'), "'name-F1' (F1) was removed")
  t.strictSame(master.calls, [{ type: 'TEARDOWN', teardown: { framework_id: { value: 'F1' } } }])
})
