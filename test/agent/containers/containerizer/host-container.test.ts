// Resources of a container that runs inside another one.

import t from 'tap'
import { amountsInside } from '../../../../src/agent/containers/containerizer/host-container.ts'

t.test('a nested container inherits the amounts that it does not set', t => {
  const ports = [{ begin: 1, end: 2 }]
  const resources = { cpus: 4, memMb: 400, diskMb: 40, ports }
  const host = { resources, limits: { cpus: 8, memMb: 800 }, joined: new Set<number>() }
  t.strictSame(amountsInside({}, host), { resources, limits: host.limits })
  t.strictSame(amountsInside({ resources: { cpus: 1, memMb: 0 } }, host), {
    resources: { ...resources, cpus: 1 },
    limits: { memMb: 800 },
  })
  const own = { resources: { cpus: 0, memMb: 10, diskMb: 1 }, limits: { memMb: 20 } }
  t.strictSame(amountsInside(own, host), {
    resources: { cpus: 4, memMb: 10, diskMb: 1, ports },
    limits: { cpus: 8, memMb: 20 },
  })
  const plain = { ...host, resources: { cpus: 4, memMb: 400 }, limits: {} }
  t.strictSame(amountsInside({ resources: { cpus: 0, memMb: 0 } }, plain), {
    resources: { cpus: 4, memMb: 400, diskMb: 0 },
    limits: {},
  })
  t.throws(() => amountsInside({}, undefined), { code: 'not_found' })
  t.end()
})
