// Operators and frameworks change reservations and volumes under faults, and the checks detect
// violations.

import t from 'tap'
import { SeededRandom } from '../../src/base/random.ts'
import { toLine } from '../../src/agent/checkpoint/lines.ts'
import { storedResourcesPath } from '../../src/agent/machine/disk/meta-paths.ts'
import type { Pid } from '../../src/actors/pid.ts'
import type { OfferOperation, Operation } from '../../src/messages/operation.ts'
import type { Resource } from '../../src/messages/resource.ts'
import { Resources } from '../../src/resources/resources.ts'
import { explore } from '../../src/sim/exploration.ts'
import { RecordCheck, StorageCheck } from '../../src/sim/storage-check.ts'
import { planned } from '../../src/sim/storage-operators.ts'
import { VirtualVolumes } from '../../src/sim/virtual-volumes.ts'

const reserved = (value: number, role = 'a'): Resource => ({
  name: 'disk',
  type: 'SCALAR',
  scalar: { value },
  reservations: [{ type: 'DYNAMIC', role }],
})
const volume = (id: string, value: number, role = 'a'): Resource => ({
  ...reserved(value, role),
  disk: { persistence: { id }, volume: { mode: 'RW', container_path: 'data' } },
})

t.test('operators share the agents with frameworks, while machines fail', async t => {
  const kinds = ['storage', 'give back', 'agent crash', 'master crash', 'cut off'] as const
  const habits = ['keeper', 'keeper'] as const
  const report = await explore({ seed: 6, minutes: 1, kinds, habits, transcriptLines: 100_000 })
  t.strictSame(report.problems, [], report.replay)
  t.match(report.transcript.join('\n'), /an operator asks for \w+ on \S+: done/)
})

t.test('each kind of operation has its turn', t => {
  const random = new SeededRandom([1])
  const free: Resource = { name: 'disk', type: 'SCALAR', scalar: { value: 1_000 } }
  const all = [free, reserved(10), volume('v', 5)]
  const types = new Set<string | undefined>()
  for (let i = 0; i < 200; i++) types.add(planned(all[i % all.length]!, all, random)?.type)
  const wanted = ['RESERVE', 'UNRESERVE', 'CREATE', 'DESTROY', 'GROW_VOLUME', 'SHRINK_VOLUME']
  for (const type of wanted) t.ok(types.has(type), type)
  t.end()
})

t.test('a record of an agent is the result of its operations', t => {
  const found: string[] = []
  const check = new RecordCheck('/work', text => found.push(text))
  const write = (resources: readonly Resource[], ...operations: readonly Operation[]): string[] => {
    const record = { agent_id: 'a', resources, operations, removing: [] }
    check.written(storedResourcesPath('/work'), toLine(record))
    return found.splice(0)
  }
  const done = (uuid: string, info: OfferOperation): Operation => ({
    info,
    uuid: { value: uuid },
    latest_status: { state: 'OPERATION_FINISHED' },
  })
  const reserve = done('1', { type: 'RESERVE', reserve: { resources: [reserved(10)] } })
  const create = done('2', { type: 'CREATE', create: { volumes: [volume('v', 4)] } })
  t.strictSame(write([reserved(10)], reserve), [])
  t.strictSame(write([reserved(6), volume('v', 4)], reserve, create), [])
  t.strictSame(write([reserved(6), volume('v', 4)]), [], 'both are acknowledged')
  const failed: Operation = { ...reserve, latest_status: { state: 'OPERATION_FAILED' } }
  t.strictSame(write([reserved(6), volume('v', 4)], { ...failed, uuid: { value: '9' } }), [])
  t.match(write([reserved(6)]), [/^after nothing there is .*disk.*:6, not .*v/], 'a volume is lost')
  t.match(write([reserved(16)], reserve), [/^RESERVE was performed twice$/])
  const destroy = done('3', { type: 'DESTROY', destroy: { volumes: [volume('v', 4)] } })
  t.match(write([reserved(20)], destroy), [/^DESTROY of .*, which is not there$/])
  t.end()
})

t.test("detects a master state that differs from the agent's", t => {
  const pid = 'slave(1)@a:1' as Pid
  const agent = { id: 'a', pid, total: Resources.of([reserved(3)]) }
  const cluster = {
    startAgent: () => ({ address: 'a:1', checkpoints: {}, volumes: new VirtualVolumes('/work') }),
  }
  const check = new StorageCheck(() => {})
  check.startAgent(cluster as never, false)
  const operation = { info: { type: 'CREATE' } }
  const operations = new Map([['1', { operation, ended: false }]]) as never
  t.match(check.findMismatches([{ ...agent, operations }]), [
    /^CREATE on agent a never ended$/,
    /^agent a has .*, and the master has .*disk/,
  ])
  t.end()
})

t.test('detects lost and misassigned data', async t => {
  const volumes = new VirtualVolumes('/work')
  const found: string[] = []
  volumes.onProblem = text => found.push(text)
  const path = '/work/volumes/roles/a/v'
  volumes.use(path, 'a', 'early')
  t.match(found.splice(0), [/^early of role a finds no data/])
  await volumes.make(volume('v', 1))
  volumes.find(volume('v', 1))
  volumes.use(path, 'a/c', 'below')
  t.strictSame(found, [])
  volumes.use(path, 'b', 'stranger')
  t.match(found.splice(0), [/^stranger of role b sees the data of role a/])
  await volumes.make(volume('v', 1))
  t.match(found.splice(0), [/^the new volume .* has data of below,stranger$/])
  await volumes.remove(volume('v', 1))
  volumes.find(volume('v', 1))
  t.match(found.splice(0), [/^the data of .* is lost$/])
  const whole = (role: string): Resource => {
    const resource = volume('w', 1, role)
    const source = { type: 'MOUNT', mount: { root: '/disk' } } as const
    return { ...resource, disk: { ...resource.disk, source } }
  }
  await volumes.make(whole('a'))
  volumes.find(whole('a'))
  t.strictSame(found, [])
  volumes.find(whole('b'))
  t.match(found, [/^\/disk has data of role a$/])
})
