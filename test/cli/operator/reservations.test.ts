// mesos reserve, unreserve and volume create, against a fake master.

import t from 'tap'
import { reserveCommand, unreserveCommand } from '../../../src/cli/operator/reservations.ts'
import * as volumes from '../../../src/cli/operator/volumes.ts'
import { fakeMaster } from '../fake-master.ts'

const SLAVE = { id: 'M-S1', hostname: 'host-7', pid: 'slave(1)@10.0.0.7:5051', active: true }

const reserved = (name: string, value: number, more: object = {}) => ({
  name,
  type: 'SCALAR',
  scalar: { value },
  role: 'eng',
  reservations: [{ type: 'DYNAMIC', role: 'eng' }],
  ...more,
})
const plain = (resource: ReturnType<typeof reserved>): object => {
  const { role: _, ...rest } = resource
  return rest
}

t.test('reserve and unreserve send the given resources', async t => {
  const slave = {
    ...SLAVE,
    reserved_resources_full: { eng: [reserved('cpus', 2), reserved('mem', 64)] },
  }
  const master = await fakeMaster(t, { '/slaves': { slaves: [slave] } })
  t.equal(
    await master.run(reserveCommand, 'host', 'eng', 'cpus:2;mem:64'),
    "Reserved for role 'eng' on host-7: cpus:2;mem:64\n",
  )
  await master.run(reserveCommand, 'host', 'eng', 'cpus:2', '--principal=ops', '--secret=x')
  t.equal(
    await master.run(unreserveCommand, 'host', 'eng'),
    "No longer reserved for role 'eng' on host-7: cpus:2;mem:64\n",
  )
  t.match(await master.run(unreserveCommand, 'host', 'eng', 'cpus:0.5'), /host-7: cpus:0\.5\n$/)
  const agent_id = { value: 'M-S1' }
  const byOps = { reservations: [{ type: 'DYNAMIC', role: 'eng', principal: 'ops' }] }
  const [cpus, mem] = [plain(reserved('cpus', 2)), plain(reserved('mem', 64))]
  const reserve = (...resources: object[]) => ({
    type: 'RESERVE_RESOURCES',
    reserve_resources: { agent_id, resources },
  })
  const unreserve = (...resources: object[]) => ({
    type: 'UNRESERVE_RESOURCES',
    unreserve_resources: { agent_id, resources },
  })
  t.strictSame(master.calls, [
    reserve(cpus, mem),
    reserve({ ...cpus, ...byOps }),
    unreserve(cpus, mem),
    unreserve(plain(reserved('cpus', 0.5))),
  ])
  await t.rejects(master.run(unreserveCommand, 'host', 'db'), {
    message: "Nothing can be unreserved for role 'db' on host-7.",
  })
  t.match(await master.run(reserveCommand, 'host', '*', 'cpus:1'), [/'\*' is not a valid role/])
  t.match(await master.run(reserveCommand, 'host', 'a b', 'cpus'), [/role/i, /'cpus'/])
})

t.test('volume create requires enough reserved disk', async t => {
  const disk = (id: string) =>
    reserved('disk', 10, {
      disk: { persistence: { id }, volume: { container_path: id, mode: 'RW' } },
    })
  const eng = [reserved('disk', 1024), disk('db-1'), disk('db-2')]
  const master = await fakeMaster(t, {
    '/slaves': { slaves: [{ ...SLAVE, reserved_resources_full: { eng } }] },
  })
  await master.run(volumes.createCommand, 'host', 'eng', 'new', '1GB')
  await master.run(volumes.createCommand, 'host', 'eng', 'new', '1GB', '--path=data')
  await t.rejects(master.run(volumes.createCommand, 'host', 'eng', 'new', '1025MB'), {
    message: "host-7 has less than 1025MB of unused disk reserved for 'eng'.",
    hint: 'To reserve it: mesos reserve host-7 eng disk:1025',
  })
  t.match(await master.run(volumes.createCommand, 'host', 'eng', 'new', 'much'), [/much/])
  const agent_id = { value: 'M-S1' }
  const create = (container_path: string) => ({
    type: 'CREATE_VOLUMES',
    create_volumes: {
      agent_id,
      volumes: [
        {
          ...plain(reserved('disk', 1024)),
          disk: { persistence: { id: 'new' }, volume: { container_path, mode: 'RW' } },
        },
      ],
    },
  })
  t.strictSame(master.calls, [create('new'), create('data')])
})
