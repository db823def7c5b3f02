// The scheduler's responses match the schemas that the CLI and the web page rely on.

import t from 'tap'
import * as v from 'valibot'
import * as api from '../../../src/messages/marathon-api.ts'
import { ApiBed } from '../api-bed.ts'
import { offerOf } from '../placement/fixtures.ts'
import { GOOD, NOW } from '../reconcile/samples.ts'

t.test('apps, versions, deployments and the queue match their schemas', async t => {
  const bed = new ApiBed()
  const healthChecks = [{ protocol: 'COMMAND', command: { value: 'true' } }]
  const { version } = await bed.run({ healthChecks, portDefinitions: [{}] }, { health: [GOOD] })
  const failure = { appId: '/web', taskId: 't', host: 'h', message: 'm', version }
  bed.state.failed({ ...failure, state: 'TASK_FAILED', agentId: 'a', atMs: NOW })
  const scaled = await bed.ask('PUT /v2/apps/web?force=true', { instances: 2 })
  const { deploymentId } = v.parse(api.StartedDeployment, scaled.json)
  bed.offer(offerOf('small', { resources: 'cpus:0.01' }))
  bed.settle()

  const { app } = await bed.get('/v2/apps/web?embed=app.status')
  t.match(v.parse(api.AppWithState, app), {
    tasks: [{ healthCheckResults: [{ alive: true }] }],
    portTable: [{ hostPort: 'random' }],
    lastTaskFailure: { taskId: 't' },
    status: { versions: [{ isCurrent: true }] },
  })
  const { apps } = await bed.get('/v2/apps')
  t.match(v.parse(v.array(api.AppWithState), apps), [{ instances: 2 }])
  t.match(v.parse(api.App, await bed.get(`/v2/apps/web/versions/${version}`)), { instances: 1 })
  t.match(v.parse(v.array(api.ListedDeployment), await bed.get('/v2/deployments')), [
    { id: deploymentId, currentActions: [{ app: '/web' }] },
  ])
  t.match(v.parse(api.Queue, await bed.get('/v2/queue?embed=lastUnusedOffers')).queue, [
    { lastUnusedOffers: [{ offer: { hostname: 'small' } }] },
  ])
})
