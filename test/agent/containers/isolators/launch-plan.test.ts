// Isolators that only extend the launch plan: what each adds, and what it refuses.

import t from 'tap'
import {
  filesystemIsolator,
  volumeIsolator,
} from '../../../../src/agent/containers/isolators/filesystem-and-volumes.ts'
import { gpuIsolator } from '../../../../src/agent/containers/isolators/gpu-nvidia.ts'
import type { Isolator } from '../../../../src/agent/containers/isolators/isolator.ts'
import {
  ipcIsolator,
  mountIsolator,
  pidIsolator,
} from '../../../../src/agent/containers/isolators/namespaces.ts'
import {
  posixCpuIsolator,
  posixMemoryIsolator,
} from '../../../../src/agent/containers/isolators/posix-usage.ts'
import {
  capabilitiesIsolator,
  nnpIsolator,
  prlimitArguments,
  rlimitsIsolator,
  runAs,
} from '../../../../src/agent/containers/isolators/privileges.ts'
import { secretIsolator } from '../../../../src/agent/containers/isolators/volume-secret.ts'
import type { ContainerConfig } from '../../../../src/agent/containers/spec/container.ts'
import { emptyPlan, type LaunchPlan } from '../../../../src/agent/containers/spec/launch-plan.ts'
import type { ContainerInfo } from '../../../../src/messages/container.ts'

type Linux = NonNullable<ContainerInfo['linux_info']>

/** The plan of a container that only this isolator has prepared. */
async function planOf(isolator: Isolator, more: Partial<ContainerConfig> = {}) {
  const plan = emptyPlan()
  const config = {
    containerId: 'c',
    resources: { cpus: 1, memMb: 32 },
    limits: {},
    info: undefined,
  }
  await isolator.prepare({ ...config, sandbox: '/box', ...more }, plan)
  return plan
}

const planned = (more: Partial<LaunchPlan>): LaunchPlan => ({ ...emptyPlan(), ...more })
const withLinux = (linux_info: Linux) => ({ info: { type: 'MESOS', linux_info } as const })

t.test('a container gets its own namespaces unless sharing is requested and allowed', async t => {
  const pid = planned({ namespaces: new Set(['mount', 'pid']) })
  t.strictSame(await planOf(mountIsolator), planned({ namespaces: new Set(['mount']) }))
  const shared = withLinux({ share_pid_namespace: true })
  t.strictSame(await planOf(pidIsolator(true)), pid)
  t.strictSame(await planOf(pidIsolator(true), withLinux({ share_pid_namespace: false })), pid)
  t.strictSame(await planOf(pidIsolator(false), shared), emptyPlan())
  await t.rejects(planOf(pidIsolator(true), shared), { code: 'not_permitted', message: /pid/ })

  const ipc = (linux: Linux, forbidsSharing = false, shmBytes?: number) =>
    planOf(ipcIsolator({ forbidsSharing, shmBytes }), withLinux(linux))
  const memory = (size: string) =>
    planned({
      namespaces: new Set(['ipc', 'mount']),
      mounts: [
        {
          kind: 'fs',
          type: 'tmpfs',
          options: `nosuid,nodev,mode=1777${size}`,
          at: { in: 'root', path: '/dev/shm' },
        },
      ],
    })
  const own = planned({ namespaces: new Set(['ipc']) })
  t.strictSame(await planOf(ipcIsolator({ forbidsSharing: true, shmBytes: 1 })), own)
  t.strictSame(await ipc({ ipc_mode: 'PRIVATE' }), memory(''))
  t.strictSame(await ipc({ ipc_mode: 'PRIVATE' }, true, 4096), memory(',size=4096'))
  t.strictSame(await ipc({ ipc_mode: 'PRIVATE', shm_size: 2 }, false, 1), memory(',size=2097152'))
  const parents = { ipc_mode: 'SHARE_PARENT' } as const
  t.strictSame(await ipc(parents), emptyPlan())
  await t.rejects(ipc(parents, true), { code: 'not_permitted', message: /IPC/ })
  await t.rejects(ipc({ ...parents, shm_size: 2 }), { code: 'invalid_value', message: /shm_size/ })
})

t.test('a root file system of its own has the sandbox at another path', async t => {
  const toolbox = { directory: '/tools' } as never
  let made = 0
  const isolator = filesystemIsolator({
    toolbox: async () => (made++, toolbox),
    sandboxDirectory: '/mnt/box',
  })
  const namespaces = new Set(['mount'] as const)
  t.strictSame(await planOf(isolator), planned({ namespaces }))
  t.equal(made, 0)
  const root = { path: '/root', toolbox, sandbox: '/mnt/box' }
  const env = { MESOS_SANDBOX: '/mnt/box' }
  const complete = planned({ namespaces, root, env })
  t.strictSame(await planOf(isolator, { rootfs: '/root' }), complete)
  const overlay = { directory: '/layers', options: 'lowerdir=a' }
  const layered = planned({ namespaces, root: { ...root, overlay }, env })
  t.strictSame(await planOf(isolator, { rootfs: '/root', overlay }), layered)
})

const MACHINE = { kindOf: () => 'directory' as const, resolve: (path: string) => path }

t.test('each kind of volume has an isolator', async t => {
  const volumes = [
    { mode: 'RO' as const, container_path: 'in', host_path: '/data' },
    { mode: 'RW' as const, container_path: 'own', host_path: 'sub' },
  ]
  const given = { info: { type: 'MESOS' as const, volumes } }
  const [host, own] = [
    volumeIsolator('host_path', MACHINE),
    volumeIsolator('sandbox_path', MACHINE),
  ]
  t.strictSame([host.name, own.name], ['volume/host_path', 'volume/sandbox_path'])
  const namespaces = new Set(['mount'] as const)
  const at = (path: string) => ({ in: 'sandbox', path }) as const
  t.strictSame(await planOf(host), emptyPlan())
  t.strictSame(
    await planOf(host, given),
    planned({
      namespaces,
      mounts: [{ kind: 'bind', source: '/data', isFile: false, at: at('in'), isReadOnly: true }],
    }),
  )
  t.strictSame(
    await planOf(own, given),
    planned({
      namespaces,
      mounts: [{ kind: 'bind', source: '/box', below: 'sub', at: at('own'), isReadOnly: false }],
    }),
  )
})

t.test('secrets become files, of at most 1MB in total', async t => {
  const isolator = secretIsolator('/run/secrets', MACHINE)
  const secret = (container_path: string, data: Buffer) => ({
    mode: 'RW' as const,
    container_path,
    source: {
      type: 'SECRET' as const,
      secret: { type: 'VALUE' as const, value: { data: data.toString('base64') } },
    },
  })
  const plain = { mode: 'RW' as const, container_path: 'x', host_path: 'y' }
  const of = (...volumes: (typeof plain | ReturnType<typeof secret>)[]) => ({
    info: { type: 'MESOS' as const, volumes },
    account: ANN,
  })
  const [one, two] = [Buffer.from('s3cret'), Buffer.alloc(2 ** 20 - 6)]
  const mount = (index: number, path: string) => ({
    kind: 'bind' as const,
    isFile: true,
    source: `/run/secrets/${index}`,
    at: { in: 'sandbox' as const, path },
    isReadOnly: true,
  })
  t.strictSame(await planOf(isolator, of(plain)), emptyPlan())
  t.strictSame(
    await planOf(isolator, of(secret('a', one), plain, secret('b', two))),
    planned({
      namespaces: new Set(['mount']),
      secrets: [
        { path: 'a', data: one, owner: ANN },
        { path: 'b', data: two, owner: ANN },
      ],
      mounts: [mount(0, 'a'), mount(1, 'b')],
    }),
  )
  const more = of(secret('a', one), secret('b', two), secret('c', Buffer.of(1)))
  await t.rejects(planOf(isolator, more), { message: /exceed 1MB in total/ })
})

const ANN = { uid: 7, gid: 8, groups: [8, 9] }

t.test('wrappers set rlimits and privileges, with setpriv last', async t => {
  const rlimits = [{ type: 'RLMT_NOFILE' as const, soft: 1, hard: 2 }]
  const info = { type: 'MESOS' as const, rlimit_info: { rlimits } }
  const limits = rlimitsIsolator('/bin/prlimit')
  const line = ['/bin/prlimit', '--nofile=1:2', '--']
  t.strictSame(await planOf(limits, { info }), planned({ prefix: [line] }))
  t.strictSame(await planOf(limits), emptyPlan())
  t.strictSame(await planOf(limits, { info: { type: 'MESOS', rlimit_info: {} } }), emptyPlan())

  const plan = await planOf(nnpIsolator('setpriv'))
  t.strictSame(plan, planned({ prefix: [['setpriv', '--no-new-privs', '--']] }))
  void limits.prepare({ info } as never, plan)
  runAs(plan, 'setpriv', ANN)
  const account = ['--reuid=7', '--regid=8', '--groups=8,9']
  const prefix = [line, ['setpriv', ...account, '--no-new-privs', '--']]
  t.strictSame(plan, planned({ prefix, owner: ANN }))
})

t.test('rlimits are checked before anything runs', async t => {
  const both = prlimitArguments([
    { type: 'RLMT_NOFILE', soft: 2, hard: 2 },
    { type: 'RLMT_CORE' },
    { type: 'RLMT_CPU', soft: 0, hard: 0 },
  ])
  t.strictSame(both, ['--nofile=2:2', '--core=unlimited:unlimited', '--cpu=0:0'])
  const why =
    (...limits: Parameters<typeof prlimitArguments>[0]) =>
    () =>
      prlimitArguments(limits)
  t.throws(why({ type: 'RLMT_CPU', soft: 3, hard: 2 }), /exceeds its hard limit/)
  t.throws(why({ type: 'RLMT_CPU', soft: 3 }), /both a soft and a hard limit/)
  t.throws(why({ type: 'RLMT_CPU', hard: 3 }), /both a soft and a hard limit/)
  t.throws(why({ type: 'RLMT_CPU' }, { type: 'RLMT_CPU' }), /RLMT_CPU is given more than once/)
  t.throws(why({}), /missing or unknown type/)
})

t.test('a container has no more capabilities than were allowed', async t => {
  const prefixOf = async (linux?: Linux, options: object = {}) => {
    const isolator = capabilitiesIsolator({
      setpriv: 'setpriv',
      effective: undefined,
      bounding: undefined,
      own: () => new Set(['KILL', 'CHOWN', 'NET_RAW']),
      ...options,
    })
    return (await planOf(isolator, linux && withLinux(linux))).prefix.flat().join(' ')
  }
  const caps = (...capabilities: NonNullable<Linux['capability_info']>['capabilities'] & {}) => ({
    capabilities,
  })
  const line = (bound: string, has: string) =>
    `setpriv --bounding-set=-all${bound} --inh-caps=-all${has} --ambient-caps=-all${has} --`
  t.equal(await prefixOf(), '')
  t.equal(await prefixOf({}), '')
  t.equal(await prefixOf(undefined, { effective: ['KILL'] }), line(',+kill', ',+kill'))
  const bounding = ['KILL', 'SYS_ADMIN']
  t.equal(await prefixOf(undefined, { bounding }), line(',+kill', ',+kill'))
  const operators = { effective: ['KILL'], bounding: ['KILL', 'CHOWN'] }
  t.equal(await prefixOf(undefined, operators), line(',+kill,+chown', ',+kill'))
  t.equal(await prefixOf({ capability_info: caps('CHOWN') }), line(',+chown', ',+chown'))
  const newer = { capability_info: caps('CHOWN'), effective_capabilities: caps('KILL') }
  t.equal(await prefixOf(newer), line(',+kill', ',+kill'))
  t.equal(await prefixOf({ effective_capabilities: caps() }), line('', ''), 'none at all')
  t.equal(await prefixOf({ bounding_capabilities: caps('KILL') }), line(',+kill', ',+kill'))
  const both = {
    effective_capabilities: caps('KILL'),
    bounding_capabilities: caps('KILL', 'CHOWN'),
  }
  t.equal(await prefixOf(both), line(',+kill,+chown', ',+kill'))
  await t.rejects(prefixOf(both, { bounding: ['KILL'] }), {
    code: 'not_permitted',
    message: 'the capability CHOWN is requested, but the agent does not allow it',
  })
  const less = { ...both, bounding_capabilities: caps('CHOWN') }
  await t.rejects(prefixOf(less), /^.*KILL .*the container's bounding capabilities/)
  await t.rejects(prefixOf({ capability_info: caps('SYS_ADMIN') }), /SYS_ADMIN is requested/)
  await t.rejects(prefixOf({ capability_info: caps('FLY') }), {
    code: 'invalid_value',
    message: "unknown capability 'FLY'",
  })

  const recover = (effective?: string[], bounding?: string[]) => () =>
    capabilitiesIsolator({
      setpriv: 'setpriv',
      effective,
      bounding,
      own: () => new Set(['KILL']),
    }).recover!()
  t.throws(recover(['KILL'], ['CHOWN']), /contains KILL, which is not in --bounding_capabilities/)
  t.throws(recover(['KILL', 'CHOWN']), /CHOWN is requested, but the agent itself does not have it/)
  t.doesNotThrow(recover(['KILL'], ['KILL']))
  t.doesNotThrow(recover(undefined, ['CHOWN']))
})

t.test('a GPU belongs to one container at a time', async t => {
  const changes: unknown[] = []
  const lists = {
    controllers: ['devices'],
    change: (...all: unknown[]) => void changes.push(all),
    allowed: () => ['c 1:3 rwm', 'c 195:1 rw'],
  } as never
  const gpus = ['c 195:0', 'c 195:1', 'c 195:2']
  const make = () => gpuIsolator({ lists, gpus, control: ['c 195:255'] })
  const isolator = make()
  t.strictSame(isolator.controllers, ['devices'])
  const has = (count?: number) => ({
    cpus: 1,
    memMb: 32,
    ...(count !== undefined && { gpus: count }),
  })
  const news = () => changes.splice(0)
  const prepare = async (containerId: string, count?: number) => {
    await isolator.prepare({ containerId, resources: has(count) } as never, emptyPlan())
    return news()
  }
  const update = async (id: string, count?: number) => {
    await isolator.update!(id, has(count), {})
    return news()
  }
  t.strictSame(await prepare('none'), [])
  t.strictSame(await prepare('a', 1), [['a', ['c 195:255 rw', 'c 195:0 rw'], []]])
  t.strictSame(await prepare('b', 1), [['b', ['c 195:255 rw', 'c 195:1 rw'], []]])
  t.strictSame(await update('a', 1), [])
  t.strictSame(await update('a', 2), [['a', ['c 195:2 rw'], []]])
  await t.rejects(async () => update('b', 2), {
    code: 'unavailable',
    message: 'the container requests 2 GPUs, but only 1 are free',
  })
  t.strictSame(await update('a', 1), [['a', [], ['c 195:2 rw']]])
  t.strictSame(await update('b', 2), [['b', ['c 195:2 rw'], []]])
  t.strictSame(await update('a'), [['a', [], ['c 195:0 rw']]])
  void isolator.cleanup!('b')
  t.match(await prepare('c', 3), [['c', { length: 4 }, []]])

  const next = make()
  await next.replan!({ containerId: 'without', resources: has() } as never, emptyPlan())
  await next.replan!({ containerId: 'b', resources: has(1) } as never, emptyPlan())
  await t.rejects(async () => next.update!('x', has(3), {}), /only 2 are free/)
  await next.update!('x', has(2), {})
  t.match(changes, [['x', ['c 195:255 rw', 'c 195:0 rw', 'c 195:2 rw'], []]])
})

t.test("the posix isolators only report a session's usage", async t => {
  const of = (pid: number) => ({ userSecs: pid, systemSecs: 2, rssBytes: 3 }) as never
  const statistics = {}
  for (const isolator of [posixCpuIsolator({ of }), posixMemoryIsolator({ of })]) {
    t.strictSame(await planOf(isolator), emptyPlan())
    await isolator.usage!('c', 1, statistics)
  }
  t.strictSame(statistics, { cpus_user_time_secs: 1, cpus_system_time_secs: 2, mem_rss_bytes: 3 })
})
