// A starting or stopping process returns 503. A 404 would tell clients that the resource was
// deleted.

import t from 'tap'
import { Actor } from '../../../src/actors/actor.ts'
import { text } from '../../../src/actors/http.ts'
import { silentLogger } from '../../../src/base/log.ts'
import { World } from '../../../src/sim/world.ts'

class Shop extends Actor {
  readonly serves = []

  protected override initialize(): void {
    this.route('/apps', 'All apps.', () => text(200, 'none'))
  }
}

function opened() {
  const world = new World({ seed: 1, log: silentLogger })
  const runtime = world.start('10.0.0.1:80')
  const shop = runtime.spawn(new Shop(), 'shop')
  runtime.delegate = 'shop'
  const status = async (path: string) => {
    const request = { method: 'GET', path, query: new URLSearchParams(), headers: {} }
    const answer = runtime.http({ ...request, body: new Uint8Array() })
    await world.advance(1)
    return (await answer).status
  }
  return { world, runtime, shop, status }
}

t.test('an actor that has yet to add its routes is unavailable', async t => {
  const { status } = opened()
  t.strictSame(
    [await status('/apps'), await status('/apps'), await status('/other')],
    [503, 200, 404],
  )
})

t.test('the paths of a delegate that has ended are unavailable', async t => {
  const { world, runtime, shop, status } = opened()
  runtime.terminate(shop)
  await world.advance(1)
  t.strictSame(
    [await status('/apps'), await status('/shop/apps'), await status('/../apps')],
    [503, 503, 404],
  )
})

t.test('all actors of a process that ends are unavailable', async t => {
  const { world, runtime, status } = opened()
  runtime.delegate = undefined
  await world.advance(1)
  t.equal(await status('/nobody/apps'), 404)
  const ended = runtime.shutdown()
  await world.advance(1)
  t.equal(await status('/shop/apps'), 503)
  await ended
})
