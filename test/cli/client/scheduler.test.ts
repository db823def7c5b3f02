// Discovering the schedulers of services and jobs.

import t from 'tap'
import { listCommand } from '../../../src/cli/services/list.ts'
import { fakeMaster } from '../fake-master.ts'

const framework = (name: string, webui_url: string, active = true) => ({ name, webui_url, active })

t.test('the scheduler is discovered among the active frameworks', async t => {
  const answers: Record<string, unknown> = { '/v2/apps': { apps: [] } }
  const master = await fakeMaster(t, answers)
  const known = (...frameworks: object[]) => void (answers['/frameworks'] = { frameworks })
  known(
    framework('marathon', `http://${master.address}/`),
    framework('marathon', 'http://127.0.0.1:1', false),
  )
  t.match(await master.run(listCommand, '--principal=ops', '--secret=x'), 'There are no services.')
  known(framework('other', `http://${master.address}`))
  await t.rejects(master.run(listCommand), {
    message: /No active mesos-marathon/,
    hint: /--marathon=HOST:PORT/,
  })
  known(framework('marathon', 'http://127.0.0.1:1'), framework('marathon-2', 'http://127.0.0.1:2'))
  await t.rejects(master.run(listCommand), {
    message: 'Several mesos-marathon schedulers are registered: 127.0.0.1:1, 127.0.0.1:2.',
  })
})
