// The cache of serialized apps and tasks.

import t from 'tap'
import { bodyText, Pieces } from '../../../src/actors/http.ts'
import { showAppWithState } from '../../../src/services/api/show.ts'
import { streamJson, listText, objectText, appText } from '../../../src/services/api/json-cache.ts'
import type { App } from '../../../src/services/model/app.ts'
import { ApiBed } from '../api-bed.ts'
import { appOf, GOOD, several } from '../reconcile/samples.ts'

t.test('a long response is correct, also after a change', t => {
  const { state, s: service } = new ApiBed()
  const plant = (app: App) => state.setTree({ ...state.tree, apps: new Map([[app.id, app]]) })
  const embed = new Set(['tasks', 'readiness'])
  const check = (what: string): void => {
    const app = state.tree.apps.get('/web')!
    const answer = streamJson(objectText('apps', listText([appText(service, app, embed)])))
    const shown = JSON.stringify({ apps: [showAppWithState(service, app, embed)] })
    t.strictSame(JSON.parse(bodyText(answer)), JSON.parse(shown), what)
  }
  plant(appOf({ labels: { city: 'Zürich' } }))
  check('without instances')
  const instances = several(1_000)
  for (const instance of instances) state.put(instance)
  check('with a thousand')
  state.put({ ...instances[7]!, health: [GOOD] })
  state.remove(instances[8]!)
  check('with other instances')
  plant(appOf({ portDefinitions: [{ port: 10_001, protocol: 'tcp', labels: {} }] }))
  check('with another definition')
  t.end()
})

t.test('a response is sent in chunks', t => {
  const { body } = streamJson(listText(Array.from({ length: 30_000 }, () => ['"12345"'])))
  t.ok(body instanceof Pieces && body.pieces.length > 2)
  t.equal(JSON.parse(bodyText({ body: body! })).length, 30_000)
  t.equal(bodyText(streamJson(listText([]))), '[]')
  t.end()
})
