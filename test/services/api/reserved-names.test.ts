// Groups whose names are also words in the routes of the API.

import t from 'tap'
import { Services } from '../services.ts'

const app = (id: string) => ({ id, cmd: 'serve', instances: 0 })

async function bedWith(...ids: string[]) {
  const bed = new Services({ agents: 1 })
  await bed.advance(2_000)
  for (const id of ids) await bed.post(app(id))
  await bed.advance(1_000)
  const left = async (): Promise<string[]> => {
    const { apps } = await bed.json<{ apps: { id: string }[] }>('GET', '/v2/apps')
    return apps.map(({ id }) => id).toSorted()
  }
  return { bed, left }
}

t.test("a change of the group 'apps' leaves its parent alone", async t => {
  const { bed, left } = await bedWith('/db', '/apps/web')
  t.match(await bed.json('GET', '/v2/groups/apps'), { length: 2 })
  t.match(await bed.json('GET', '/v2/groups/apps/'), { id: '/apps', apps: [{ id: '/apps/web' }] })
  await bed.json('PUT', '/v2/groups/apps', { apps: [app('mail')] })
  await bed.advance(1_000)
  t.strictSame(await left(), ['/apps/mail', '/db'])
  await bed.json('DELETE', '/v2/groups/apps')
  t.strictSame(await left(), ['/db'])
  t.equal((await bed.ask('DELETE', '/v2/groups/apps')).status, 404)
  await bed.stop()
})

t.test("an app in a group 'tasks' or 'versions' can be read and deleted", async t => {
  const ids = ['/shop/tasks/mail', '/shop/versions/two']
  const { bed, left } = await bedWith(...ids)
  for (const id of ids) {
    t.match(await bed.json('GET', `/v2/apps${id}`), { app: { id } })
    await bed.json('DELETE', `/v2/apps${id}`)
  }
  t.strictSame(await left(), [])
  await bed.stop()
})
