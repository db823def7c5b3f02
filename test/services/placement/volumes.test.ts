// The choice of a disk for a new volume.

import t from 'tap'
import type { App, PersistentVolume } from '../../../src/services/model/app.ts'
import { claimsOf } from '../../../src/services/model/volume.ts'
import { appWith, docker, offerOf, Round, spaceOf } from './fixtures.ts'

const volume = (
  containerPath: string,
  more: Partial<PersistentVolume['persistent']> = {},
): PersistentVolume => ({
  containerPath,
  mode: 'RW',
  persistent: { type: 'root', size: 100, constraints: [], ...more },
})

const database = (...volumes: readonly PersistentVolume[]): App =>
  appWith({
    id: '/shop/db',
    role: 'shop',
    container: docker({ type: 'MESOS', volumes }),
    portDefinitions: [{ port: 10_001, protocol: 'tcp', labels: {} }],
  })

const role = 'shop'

t.test('volumes on disks of their own', async t => {
  const disk = (type: 'PATH' | 'MOUNT', root: string, value: number) => ({
    name: 'disk',
    type: 'SCALAR' as const,
    scalar: { value },
    allocation_info: { role },
    disk: { source: { type, [type.toLowerCase()]: { root } } },
  })
  const { resources: plain = [] } = offerOf('h1', { role })
  const disks = [
    disk('PATH', '/slow', 500),
    disk('MOUNT', '/ssd1', 800),
    disk('MOUNT', '/ssd2', 300),
  ]
  const place = (more: Partial<PersistentVolume['persistent']>) => {
    const space = spaceOf('h1', { role, more: { resources: [...disks, ...plain] } })
    const app = database(volume('data', more))
    const bindings = claimsOf(app).map(claim => ({ claim, volume: undefined }))
    const result = new Round().place(app, space, { replica: { number: 0, bindings } })
    if ('reason' in result) return result.message
    const used = result.operations.find(it => it.type === 'CREATE')!.create.volumes![0]!
    const { path, mount } = used.disk?.source ?? {}
    return [path?.root ?? mount?.root, used.scalar?.value]
  }
  t.same(place({}), [undefined, 100])
  t.same(place({ type: 'path' }), ['/slow', 100])
  t.same(place({ type: 'mount' }), ['/ssd2', 300])
  t.same(place({ type: 'mount', constraints: [['path', 'LIKE', '/ssd1']] }), ['/ssd1', 800])
  const small = { type: 'mount', size: 400, maxSize: 700 } as const
  const missing =
    "needs 400 MB for the volume 'data' on a disk of type 'mount', which this offer does not have"
  t.equal(place(small), missing)
  t.equal(
    place({ size: 20_000 }),
    "needs 20000 MB for the volume 'data', which this offer does not have",
  )
  t.match(place({ type: 'path', profileName: 'fast' }), /'path'/)
})
