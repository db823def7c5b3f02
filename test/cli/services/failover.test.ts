// Commands that wait across a failover of the scheduler.

import { createServer } from 'node:http'
import t, { type Test } from 'tap'
import { runCommand } from '../../../src/cli/jobs/jobs.ts'
import { restartCommand } from '../../../src/cli/services/change.ts'
import { listen } from '../../agent/web-servers.ts'
import { inProcessCommands, withoutPauses } from '../in-process.ts'

/** A master and two schedulers. The first scheduler dies when it has accepted a change, and the master then names the second. */
async function cluster(t: Test, name: string, answer: (url: string, isLater: boolean) => unknown) {
  let isLater = false
  const first = createServer(({ url, method, socket }, response) => {
    if (isLater) return void socket.destroy()
    response.end(JSON.stringify(answer(url!, false)))
    isLater = method !== 'GET'
  })
  const second = createServer(({ url }, response) =>
    response.end(JSON.stringify(answer(url!, true))),
  )
  const ports = [await listen(t, first), await listen(t, second)]
  const master = createServer(({ url, headers }, response) => {
    if (url!.includes('redirect'))
      return void response.writeHead(307, { location: `//${headers.host}` }).end()
    const webui_url = `http://127.0.0.1:${ports[Number(isLater)]}`
    response.end(JSON.stringify({ frameworks: [{ name, active: true, webui_url }] }))
  })
  withoutPauses(t, 500)
  return inProcessCommands(t, `--master=127.0.0.1:${await listen(t, master)}`)
}

t.test('waiting for a deployment continues with the new leader', async t => {
  const version = '2030-01-01T00:00:00.000Z'
  const { run } = await cluster(t, 'marathon', url => {
    if (url.includes('restart')) return { version, deploymentId: 'D' }
    return url.includes('deployments') ? [] : { apps: [{ id: '/web', instances: 0, version }] }
  })
  t.equal(await run(restartCommand, 'web', '--timeout=5secs'), 'Done.\n')
})

t.test('waiting for a job run continues with the new leader', async t => {
  const job = {
    name: 'tidy',
    status: '',
    state: 'idle',
    schedule: '',
    parents: [],
    disabled: false,
  }
  const due = '2030-01-01T00:00:00Z'
  const ended = { taskId: 'T', due, startTime: due, duration: '1s', status: 'Success', attempt: 0 }
  const { run } = await cluster(t, 'chronos', (url, isLater) => {
    if (!url.includes('history')) return { jobs: [job] }
    return isLater ? [ended] : []
  })
  t.equal(await run(runCommand, 'tidy'), 'tidy: Success after 1s\n')
})
