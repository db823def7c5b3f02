// Offers in, tasks or reasons out.

import t from 'tap'
import type { Reason } from '../../../src/services/model/reason.ts'
import type { App } from '../../../src/services/model/app.ts'
import { appWith, NOW_MS, offerOf, placed, Round, spaceOf, taskOf } from './fixtures.ts'

t.test('the task and its instance', async t => {
  const app = appWith({
    portDefinitions: [
      { port: 10_001, protocol: 'tcp', name: 'http', labels: { VIP_0: '/web:80' } },
    ],
    labels: { team: 'a' },
    taskKillGracePeriodSeconds: 5,
    user: 'www',
    fetch: [
      { uri: 'http://x/a.tgz', extract: true, executable: false, cache: true, destPath: 'a.tgz' },
    ],
    resourceLimits: { cpus: 'unlimited', mem: 256 },
  })
  const space = spaceOf('h1', {
    attributes: 'rack:a;cores:8',
    more: { domain: { fault_domain: { region: { name: 'eu' }, zone: { name: 'eu-1' } } } },
  })
  const result = placed(new Round().place(app, space))
  const { instance } = result
  const [port] = instance.ports
  t.match(instance.id, /^shop_web\.instance-[0-9a-f-]{36}$/)
  t.match(instance, {
    appId: '/shop/web',
    taskId: `${instance.id}._app.1`,
    state: 'TASK_STAGING',
    goal: 'run',
    agentId: 'S-h1',
    host: 'h1',
    region: 'eu',
    zone: 'eu-1',
    attributes: { rack: 'a', cores: '8' },
    role: '*',
    stagedAtMs: NOW_MS,
    isReady: true,
  })
  t.match(taskOf(result), {
    name: 'web.shop',
    task_id: { value: instance.taskId },
    agent_id: { value: 'S-h1' },
    command: {
      shell: true,
      value: 'serve',
      user: 'www',
      uris: [{ value: 'http://x/a.tgz', extract: true, cache: true, output_file: 'a.tgz' }],
    },
    kill_policy: { grace_period: { nanoseconds: 5e9 } },
    limits: { cpus: { value: Infinity }, mem: { value: 256 } },
    labels: { labels: [{ key: 'team', value: 'a' }] },
    discovery: {
      name: 'web.shop',
      ports: {
        ports: [
          {
            number: port,
            protocol: 'tcp',
            name: 'http',
            labels: { labels: [{ key: 'VIP_0', value: '/web:80' }] },
          },
        ],
      },
    },
  })
  t.equal(space.resources.get('cpus'), 3, 'the offer has less now')
  t.notOk(space.resources.ports().some(({ begin, end }) => begin <= port! && port! <= end))
})

t.test('apps share an offer until it is used up', async t => {
  const [space, round] = [spaceOf('h1', { resources: 'cpus:1;mem:1000' }), new Round()]
  const small = appWith({ cpus: 0.1 })
  for (let i = 0; i < 7; i++) placed(round.place(small, space))
  t.match(round.place(appWith({ cpus: 0.5 }), space), {
    reason: 'InsufficientCpus',
    message: 'needs 0.5 cpus, this offer has 0.3',
  })
  t.equal(round.fill(small, 9, [space]).length, 0, 'seven times 128 MB leave no room for an eighth')
})

t.test('an offer is refused for the first thing that it lacks', async t => {
  const start = { nanoseconds: (NOW_MS - 1000) * 1e6 }
  const rich = { cpus: 9, mem: 9000, disk: 99_999, gpus: 1 }
  const two = { port: 0, protocol: 'tcp' as const, labels: {} }
  const maintained = offerOf('h', { more: { unavailability: { start } } })
  const gpu = offerOf('h', { resources: 'cpus:4;mem:4096;gpus:2;ports:[1-1]' })
  const cases: [Partial<App>, typeof gpu, Reason, string][] = [
    [{ role: 'shop', ...rich }, maintained, 'UnfulfilledRole', "for the role 'shop'"],
    [
      { acceptedResourceRoles: ['*'] },
      offerOf('h', { resources: 'cpus(shop):4;mem(shop):99' }),
      'UnfulfilledRole',
      'reservation',
    ],
    [
      { constraints: [['rack', 'IS', 'a']], ...rich },
      maintained,
      'UnfulfilledConstraint',
      "'rack'",
    ],
    [rich, maintained, 'AgentMaintenance', '2029-12-31T23:59:59.000Z'],
    [rich, gpu, 'InsufficientCpus', 'needs 9 cpus, this offer has 4'],
    [
      { ...rich, cpus: 1 },
      gpu,
      'InsufficientMemory',
      'needs 9000 MB of memory, this offer has 4096',
    ],
    [{ disk: 1, gpus: 3 }, gpu, 'InsufficientDisk', 'needs 1 MB of disk, this offer has 0'],
    [{ gpus: 3 }, gpu, 'InsufficientGpus', 'needs 3 gpus, this offer has 2'],
    [{ portDefinitions: [two, two] }, gpu, 'InsufficientPorts', 'needs 2 ports, this offer has 1'],
    [{}, gpu, 'DeclinedScarceResources', 'it has 2'],
  ]
  for (const [changes, offer, reason, message] of cases) {
    const space = spaceOf('h', { more: offer })
    const result = new Round().place(appWith(changes), space)
    t.match(result, { reason, message: new RegExp(message.replaceAll(/[()]/g, '.')) }, reason)
    t.same(
      space.resources.list(),
      spaceOf('h', { more: offer }).resources.list(),
      'nothing is used',
    )
  }
  placed(new Round().place(appWith({ gpus: 2 }), spaceOf('h', { more: gpu })))
})

t.test('maintenance that is over or far away is no hindrance', async t => {
  const from = (ms: number, seconds?: number) => ({
    more: {
      unavailability: {
        start: { nanoseconds: (NOW_MS + ms) * 1e6 },
        ...(seconds !== undefined && { duration: { nanoseconds: seconds * 1e9 } }),
      },
    },
  })
  const reasonFor = (given: ReturnType<typeof from>, drainingMs = 0) => {
    const result = new Round([], [], { drainingMs }).place(appWith(), spaceOf('h', given))
    return 'reason' in result ? result.reason : undefined
  }
  t.equal(reasonFor(from(-10_000, 5)), undefined)
  t.equal(reasonFor(from(-10_000, 15)), 'AgentMaintenance')
  t.equal(reasonFor(from(60_000)), undefined)
  t.equal(reasonFor(from(60_000), 60_000), 'AgentMaintenance')
})

t.test('reserved resources are used first, and only where the app accepts them', async t => {
  const both = { resources: 'cpus(shop):2;cpus:2;mem:4096', role: 'shop' }
  const reservedCpus = (changes: Partial<App>) => {
    const result = new Round().place(appWith({ role: 'shop', ...changes }), spaceOf('h', both))
    const list = taskOf(result).resources!.filter(({ name }) => name === 'cpus')
    return list.map(({ scalar, reservations = [] }) => [scalar!.value, reservations.length])
  }
  t.same(reservedCpus({ cpus: 3 }), [
    [2, 1],
    [1, 0],
  ])
  t.same(reservedCpus({ cpus: 2, acceptedResourceRoles: ['*'] }), [[2, 0]])
  t.match(
    new Round([], [], { acceptedResourceRoles: ['shop'] }).place(
      appWith({ role: 'shop' }),
      spaceOf('h', both),
    ),
    { reason: 'InsufficientMemory' },
  )
})
