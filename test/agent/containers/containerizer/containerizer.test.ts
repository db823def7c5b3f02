// The Mesos containerizer with mocks: the order and arguments of its calls to the launcher,
// isolators and provisioner.

import t from 'tap'
import {
  Containerizer,
  type ContainerizerOptions,
} from '../../../../src/agent/containers/containerizer/containerizer.ts'
import type { Isolator } from '../../../../src/agent/containers/isolators/isolator.ts'
import type { ContainerConfig } from '../../../../src/agent/containers/spec/container.ts'
import { emptyPlan, type LaunchPlan } from '../../../../src/agent/containers/spec/launch-plan.ts'
import type { LaunchSpec } from '../../../../src/agent/containers/spec/processes.ts'
import type { Limitation } from '../../../../src/agent/containers/spec/usage.ts'
import { collectingLogger } from '../../../../src/base/log.ts'
import type { ContainerInfo } from '../../../../src/messages/container.ts'
import { World } from '../../../../src/sim/world.ts'
import { resume } from '../../local-runtime.ts'
import { VOLUME } from '../../volume.ts'
import { usageOf } from '../../containers.ts'

const MB = 2 ** 20
const ANN = { uid: 7, gid: 8, groups: [8] }
const AS_ANN = ['setpriv', '--reuid=7', '--regid=8', '--groups=8', '--']
const IMAGE = { type: 'DOCKER', docker: { name: 'box' } } as const
const OF_IMAGE: ContainerInfo = { type: 'MESOS', mesos: { image: IMAGE } }
const MOUNTED = {
  kind: 'bind',
  source: '/volumes/v',
  at: { in: 'sandbox', path: 'data' },
  isReadOnly: false,
}

const spec = (more: Partial<LaunchSpec> = {}): LaunchSpec => ({
  containerId: 'c',
  argv: ['run', 'it'],
  env: { A: '1' },
  cwd: '/box',
  stdoutPath: '/box/stdout',
  stderrPath: '/box/stderr',
  ...more,
})

/** A containerizer whose surroundings note, in `news()`, how they are called. Each process runs until `end(pid, status)`. */
function scene(more: Partial<ContainerizerOptions> = {}, isolators?: readonly Isolator[]) {
  const log = collectingLogger()
  const world = new World({ log })
  const done: string[] = []
  const note =
    (what: string) =>
    (...words: unknown[]) =>
      void done.push([what, ...words.filter(word => typeof word !== 'object')].join(' '))
  const ends = new Map<number, (status: number) => void>()
  const launched: (readonly [LaunchSpec, LaunchPlan])[] = []
  const process = (pid: number) => {
    const exited = new Promise<number>(resolve => ends.set(pid, resolve))
    return { pid, exited, whyNeverRan: () => 'no reason' }
  }
  const launcher = {
    prepare: note('groups for'),
    forget: note('forget'),
    killTree: note('kill'),
    launch: async (its: LaunchSpec, plan: LaunchPlan) => {
      note('launch')(its.containerId)
      launched.push([its, plan])
      return process(launched.length)
    },
    recover: async (known: ReadonlySet<string>) =>
      new Map([...known].filter(id => id !== 'gone').map((id, at) => [id, process(100 + at)])),
    input: (id: string) => `input of ${id}`,
    release: async (id: string) => note('release')(id),
    close: async () => note('close')(),
  }
  const configs: ContainerConfig[] = []
  const isolator = (name: string, its: Partial<Isolator> = {}): Isolator => ({
    name: name as Isolator['name'],
    prepare: config => {
      note(name)()
      configs.push(config)
    },
    cleanup: note(`${name} cleans`),
    close: async () => note(`${name} closes`)(),
    ...its,
  })
  const provisioner = {
    provision: async (id: string) => (note('provision')(id), { rootfs: `/roots/${id}` }),
    recover: async (ids: ReadonlySet<string>) =>
      new Map([...ids].map(id => [id, { rootfs: `/roots/${id}` }])),
    destroy: async (id: string) => note('destroy')(id),
    abandon: note('abandon'),
    close: async () => note('no more images')(),
    prune: async () => note('prune')(),
  }
  const options = {
    launcher,
    provisioner,
    setpriv: 'setpriv',
    exposure: 'mounts',
    log,
    clock: world.clock,
    resume,
    logger: { ended: async (id: string) => note('logged')(id), close: async () => note('flush')() },
    isolators: isolators ?? [isolator('one'), isolator('two')],
    accounts: {
      find: async (name: string) => (note('find')(name), ANN),
      give: async () => note('give')(),
    },
    volumes: {
      seed: async () => {},
      begin: note('volumes of'),
      end: note('volumes end'),
      recover: note('volumes recover'),
    },
    fetch: async () => note('fetch')(),
    run: async () => 0,
    ...more,
  } as unknown as ContainerizerOptions
  const processes = new Containerizer(options)
  const news = () => done.splice(0)
  const end = (pid: number, status = 0) => ends.get(pid)!(status)
  return { processes, news, note, end, launched, configs, isolator, world, log, launcher }
}

t.test('prepares a container in order, and cleans up in reverse order', async t => {
  const s = scene()
  const command = { value: 'run it', environment: { variables: [{ name: 'B', value: '2' }] } }
  const asked = {
    user: 'ann',
    parentSandbox: '/pod',
    parent: { id: 'pod', info: undefined },
    resources: { cpus: 1, memMb: 64 },
    limits: { cpus: 2 },
    volumes: [VOLUME],
    command,
    container: OF_IMAGE,
  }
  const process = await s.processes.launch(spec(asked))
  const before = ['find ann', 'volumes of mounts', 'give', 'fetch', 'provision c', 'groups for']
  t.strictSame(s.news(), [...before, 'one', 'two', 'launch c'])
  const config = {
    containerId: 'c',
    resources: { cpus: 1, memMb: 64 },
    limits: { cpus: 2 },
    info: OF_IMAGE,
    sandbox: '/box',
    parentSandbox: '/pod',
    parent: asked.parent,
    volumes: [VOLUME],
    account: ANN,
    command,
    rootfs: '/roots/c',
  }
  t.strictSame(s.configs, [config, config])
  const plan = {
    ...emptyPlan(),
    namespaces: new Set(['mount']),
    mounts: [MOUNTED],
    prefix: [AS_ANN],
    owner: ANN,
  }
  t.strictSame(s.launched, [[{ ...spec(asked), env: { A: '1', B: '2' } }, plan]])
  s.end(1, 9)
  t.equal(await process.exited, 9)
  const after = ['release c', 'volumes end c', 'two cleans c', 'one cleans c', 'destroy c']
  t.strictSame(s.news(), [...after, 'logged c'])
  t.equal(process.whyNeverRan?.(), 'no reason')
  t.equal(process.limitation?.(), undefined)
  t.notOk('presence' in process, 'it is on the network of the machine')
})

t.test('a minimal container gets an empty plan', async t => {
  const s = scene({ provisioner: undefined!, fetch: undefined!, setpriv: undefined! })
  await s.processes.launch(spec())
  const nothing = { resources: { cpus: 0, memMb: 0 }, limits: {}, info: undefined }
  t.strictSame(s.configs[0], { containerId: 'c', sandbox: '/box', ...nothing })
  t.strictSame(s.launched, [[spec(), emptyPlan()]])
  s.news()
  await t.rejects(s.processes.launch(spec({ containerId: 'i', container: OF_IMAGE })), {
    code: 'not_implemented',
    message: 'this agent does not support container images; see --image_providers',
  })
  await t.rejects(s.processes.launch(spec({ containerId: 'u', user: 'ann' })), {
    code: 'not_found',
    message: /setpriv\(1\) is missing/,
  })
  t.notOk(s.news().some(each => each.startsWith('launch')))
})

t.test('a volume that is a link in the sandbox is not mounted', async t => {
  const s = scene({ exposure: 'links' })
  await s.processes.launch(spec({ volumes: [VOLUME] }))
  t.strictSame(s.launched[0]![1], emptyPlan())
})

t.test('isolators and images determine the command and environment', async t => {
  const terminal = { type: 'MESOS' as const, tty_info: {} }
  const plans = scene({}, [
    {
      name: 'docker/runtime',
      prepare: ({ containerId }, plan) => {
        Object.assign(plan.env, { A: 'image', B: 'image', C: 'image' })
        if (containerId === 'p') plan.program = { argv: ['other'] }
        plan.network = { infos: [{ name: 'net' }], entrance: ['enter', 'net'] }
      },
    },
  ])
  const command = { environment: { variables: [{ name: 'B', value: 'own' }] } }
  const one = spec({ argv0: 'name', command, container: terminal })
  const { presence } = await plans.processes.launch(one)
  t.strictSame(presence, { networks: [{ name: 'net' }] })
  t.strictSame(plans.processes.networkEntrance('c'), ['enter', 'net'])
  t.equal(plans.processes.networkEntrance('x'), undefined)
  const env = { A: 'image', B: 'own', C: 'image' }
  t.strictSame(plans.launched[0]![0], { ...one, env })
  t.strictSame(plans.launched[0]![1].terminal, { rows: 24, columns: 80 })
  const size = { rows: 5, columns: 6 }
  const container = { ...terminal, tty_info: { window_size: size } }
  await plans.processes.launch({ ...one, containerId: 'p', container })
  const { argv0: _, ...unnamed } = one
  const changed = { ...unnamed, containerId: 'p', container, env, argv: ['other'] }
  t.strictSame(plans.launched[1]![0], changed)
  t.strictSame(plans.launched[1]![1].terminal, size)
})

t.test('a launch that fails at any step is cleaned up', async t => {
  const no = (): never => {
    throw new Error('no')
  }
  const cleared = ['release c', 'volumes end c', 'two cleans c', 'one cleans c', 'destroy c']
  const ended = 'volumes end c'
  const cases: [Partial<Record<keyof ContainerizerOptions, object>>, string[]][] = [
    [{ accounts: { find: no } }, [ended]],
    [{ accounts: { find: async () => ANN, give: no } }, ['volumes of mounts', ended]],
    [{ fetch: no }, ['find ann', 'volumes of mounts', 'give', ...cleared, ended]],
  ]
  for (const [more, news] of cases) {
    const s = scene(more as never)
    await t.rejects(s.processes.launch(spec({ user: 'ann' })), { message: 'no' })
    t.strictSame(s.news(), news)
    t.equal(await usageOf(s.processes, 'c'), undefined)
  }
  const s = scene()
  s.launcher.launch = no
  await t.rejects(s.processes.launch(spec()), { message: 'no' })
  t.strictSame(s.news().slice(-6), [...cleared, ended])
})

t.test('a failed isolator cleanup is counted, and the others still run', async t => {
  let errors = 0
  const made = scene()
  const broken = made.isolator('broken', {
    cleanup: async () => {
      throw new Error('busy')
    },
  })
  const destroyErrors = { increment: () => errors++ }
  const s = scene({ destroyErrors }, [made.isolator('first', { cleanup: undefined! }), broken])
  const { exited } = await s.processes.launch(spec())
  s.end(1, 3)
  t.equal(await exited, 3)
  t.strictSame(s.news().slice(-2), ['destroy c', 'logged c'])
  t.equal(errors, 1)
  t.strictSame(s.log.messages('warn'), ['failed to clean up isolator broken'])
})

t.test('a cancelled launch stops after its current step', async t => {
  let go = () => {}
  const waits = () => new Promise<void>(resolve => (go = resolve))
  const made = scene()
  const isolators = [made.isolator('slow', { prepare: waits }), made.isolator('next')]
  for (const [more, list] of [
    [{ fetch: waits }, undefined],
    [{}, isolators],
  ] as const) {
    const s = scene(more, list)
    const launching = s.processes.launch(spec())
    await s.world.settle()
    s.processes.abandon('other')
    s.processes.abandon('c')
    go()
    await t.rejects(launching, { code: 'unavailable', message: 'The launch was cancelled.' })
    t.notOk(s.news().includes('launch c'))
    t.ok(s.launched.length === 0 && s.configs.length === 0 && made.configs.length === 0)
  }
  const s = scene()
  s.processes.abandon('c')
  t.strictSame(s.news(), ['abandon c'], 'images may be on their way')
  await s.processes.launch(spec())
  t.equal(s.launched.length, 1, 'a later launch is another one')
})

t.test('statistics contain the limits and the usage that isolators report', async t => {
  const isolators: Isolator[] = [
    {
      name: 'cgroups/cpu',
      prepare: () => {},
      usage: () => {
        throw new Error('its control groups are gone')
      },
    },
    {
      name: 'cgroups/mem',
      prepare: () => {},
      usage: (id, pid, statistics) => void Object.assign(statistics, { processes: `${id} ${pid}` }),
    },
  ]
  const soft = { cpus_soft_limit: 0.5, mem_soft_limit_bytes: 64 * MB, processes: 'c 1' }
  const all: [boolean, LaunchSpec['limits'], object][] = [
    [false, {}, { mem_limit_bytes: 64 * MB }],
    [true, {}, { cpus_limit: 0.5, mem_limit_bytes: 64 * MB }],
    [false, { cpus: 2, memMb: 100 }, { cpus_limit: 2, mem_limit_bytes: 100 * MB }],
    [true, { cpus: Infinity, memMb: Infinity }, {}],
  ]
  for (const [isCpuBounded, limits, hard] of all) {
    const { processes } = scene({ isCpuBounded }, isolators)
    await processes.launch(spec({ resources: { cpus: 0.5, memMb: 64 }, limits: limits! }))
    t.strictSame(await usageOf(processes, 'c'), { ...soft, ...hard })
    t.equal(await usageOf(processes, 'x'), undefined)
  }
})

t.test('an idle container is measured again when it has new resources', async t => {
  const updates: unknown[] = []
  const update: Isolator['update'] = (...all) => void updates.push(all)
  const isolators: Isolator[] = [{ name: 'cgroups/cpu', prepare: () => {}, update }]
  const s = scene({ activity: async () => 'none' }, isolators)
  const { exited } = await s.processes.launch(spec({ resources: { cpus: 1, memMb: 1 } }))
  const first = await usageOf(s.processes, 'c')
  t.equal(await usageOf(s.processes, 'c'), first)
  const [resources, limits] = [{ cpus: 2, memMb: 2 }, { cpus: 3 }]
  await s.processes.update('x', resources, limits)
  await s.processes.update('c', resources, limits)
  t.strictSame(updates, [['c', resources, limits]])
  t.strictSame(await usageOf(s.processes, 'c'), {
    cpus_soft_limit: 2,
    cpus_limit: 3,
    mem_soft_limit_bytes: 2 * MB,
    mem_limit_bytes: 2 * MB,
  })
  s.end(1)
  await exited
  await s.processes.launch(spec())
  t.match(
    await usageOf(s.processes, 'c'),
    { cpus_soft_limit: 0 },
    'another container of the same name',
  )
  const unknowing = scene({
    activity: async () => {
      throw new Error('its control groups are gone')
    },
  })
  await unknowing.processes.launch(spec())
  t.not(await usageOf(unknowing.processes, 'c'), await usageOf(unknowing.processes, 'c'))
})

t.test('a container that exceeds a limit is killed once, and the reason is reported', async t => {
  let asked = 0
  const limitation: Limitation = {
    reason: 'REASON_CONTAINER_LIMITATION_DISK',
    message: 'too much',
    resources: [],
  }
  const late = { ...limitation, message: 'seen at its end' }
  let found: Record<string, Limitation> = {}
  const broken = () => {
    throw new Error('its control groups are gone')
  }
  const s = scene({}, [
    { name: 'cgroups/mem', prepare: () => {}, limitation: broken },
    { name: 'disk/du', prepare: () => {}, limitation: id => (asked++, found[id]) },
    { name: 'linux/nnp', prepare: () => {} },
  ])
  const [one, two, three] = await Promise.all(
    ['1', '2', '3'].map(containerId => s.processes.launch(spec({ containerId }))),
  )
  s.news()
  await s.world.advance(999)
  t.equal(asked, 0)
  await s.world.advance(1)
  t.equal(asked, 3, 'one look a second')
  found = { 1: limitation }
  await s.world.advance(3_000)
  t.strictSame(s.news(), ['kill 1 SIGKILL'])
  found = { 1: late, 2: late }
  for (const pid of [1, 2, 3]) s.end(pid)
  await Promise.all([one, two, three].map(process => process!.exited))
  const reasons = [one, two, three].map(process => process!.limitation!())
  t.strictSame(reasons, [limitation, late, undefined])
  asked = 0
  await s.world.advance(10_000)
  t.equal(asked, 0, 'nobody is watched any more')
  await s.processes.launch(spec())
  await s.world.advance(2_000)
  t.equal(asked, 2, 'until there is a container again')
})

t.test(
  'the search for containers above their limits takes a fiftieth of the time at most',
  async t => {
    let nowMs = 0
    const delays: number[] = []
    let fire = () => {}
    const clock = {
      now: () => nowMs,
      delay: (ms: number, run: () => void) => {
        delays.push(ms)
        fire = run
      },
    }
    const slow: Isolator = {
      name: 'disk/du',
      prepare: () => {},
      limitation: () => void (nowMs += 100),
    }
    const s = scene({ clock: clock as never }, [slow])
    await s.processes.launch(spec())
    fire()
    await new Promise(resolve => setImmediate(resolve))
    t.strictSame(delays, [1_000, 5_000])
    const idle = scene({ clock: clock as never }, [])
    await idle.processes.launch(spec())
    t.equal(delays.length, 2, 'there is nobody to ask')
  },
)

t.test('recovered containers are monitored again, and can be entered', async t => {
  const prepared: string[] = []
  const planned: ContainerConfig[] = []
  const isolator = (name: string, more: Partial<Isolator>): Isolator => ({
    name: name as Isolator['name'],
    prepare: ({ containerId }) => {
      prepared.push(`${name} ${containerId}`)
      if (containerId === 'odd') throw new Error('it has no such file any more')
    },
    recovered: async () => void prepared.push(`${name} has all`),
    ...more,
  })
  const replan: Isolator['replan'] = (config, plan) => {
    planned.push(config)
    plan.network = { infos: [], entrance: ['enter'] }
  }
  const isolators = [
    isolator('cgroups/mem', { controllers: ['memory'] }),
    isolator('network/cni', { replan, controllers: [] }),
    isolator('linux/nnp', { recovered: undefined! }),
  ]
  const runs: string[][] = []
  const entrance = (_id: string, pid: number, plan: LaunchPlan) => ({
    front: [`in ${pid}`, ...plan.mounts.map(({ at }) => at.path)],
    env: {},
    pid,
  })
  const run = async ({ argv }: { argv: readonly string[] }) => (runs.push([...argv]), 0)
  const s = scene({ run }, isolators)
  Object.assign(s.launcher, { entrance })
  const [resources, limits, command] = [{ cpus: 1, memMb: 2 }, { cpus: 3 }, { value: 'x' }]
  const known = [
    { containerId: 'gone', cwd: '/gone' },
    { containerId: 'plain', cwd: '/plain' },
    {
      containerId: 'full',
      cwd: '/full',
      user: 'ann',
      resources,
      limits,
      command,
      volumes: [VOLUME],
      container: OF_IMAGE,
    },
    { containerId: 'odd', cwd: '/odd' },
  ]
  const found = await s.processes.recover(known)
  t.strictSame([...found.keys()], ['plain', 'full', 'odd'])
  const nothing = { resources: { cpus: 0, memMb: 0 }, limits: {}, info: undefined }
  t.strictSame(planned.slice(0, 2), [
    { containerId: 'plain', sandbox: '/plain', rootfs: '/roots/plain', ...nothing },
    {
      containerId: 'full',
      sandbox: '/full',
      rootfs: '/roots/full',
      resources,
      limits,
      info: OF_IMAGE,
      command,
      volumes: [VOLUME],
    },
  ])
  const all = ['plain', 'full', 'odd'].map(id => `linux/nnp ${id}`)
  t.strictSame(prepared, [...all, 'cgroups/mem has all', 'network/cni has all'])
  t.strictSame(s.log.messages('warn'), ['cannot exec in a recovered container'])
  const { signal } = new AbortController()
  const exec = (containerId: string) =>
    s.processes.exec({ containerId, argv: ['check'], env: {} }, signal)
  t.equal(await exec('full'), 0)
  t.strictSame(runs, [['in 101', 'data', ...AS_ANN, 'check']])
  await t.rejects(exec('odd'), { code: 'not_found' })
  t.strictSame(s.processes.networkEntrance('plain'), ['enter'])
  s.news()
  s.end(100, 5)
  t.equal(await found.get('plain')!.exited, 5)
  t.ok(s.news().includes('release plain'))

  const without = scene({ provisioner: undefined! })
  await without.processes.recover([{ containerId: 'plain', cwd: '/plain' }])
  t.notOk('rootfs' in without.configs[0]!)
})

t.test('a nested container is limited by its host, and is killed with it', async t => {
  const made = scene()
  const isolators = [made.isolator('groups', { controllers: ['memory'] }), made.isolator('other')]
  const s = scene({}, isolators)
  const host = { resources: { cpus: 2, memMb: 64 }, limits: { cpus: 4 }, volumes: [VOLUME] }
  const outer = await s.processes.launch(spec(host))
  made.news()
  const parent = { id: 'c', info: undefined }
  const inside = { inside: 'c', parent }
  const own = await s.processes.launch(spec({ containerId: 'c..1', ...inside }))
  t.strictSame(made.news(), ['other'], 'the groups of its host hold it')
  t.strictSame(made.configs.at(-1), {
    containerId: 'c..1',
    sandbox: '/box',
    info: undefined,
    resources: host.resources,
    limits: host.limits,
    parent: { ...parent, volumes: [VOLUME] },
  })
  const resources = { cpus: 1, memMb: 0 }
  await s.processes.launch(spec({ containerId: 'c..2', ...inside, resources }))
  t.strictSame(made.news(), ['groups', 'other'])
  t.match(made.configs.at(-1), { resources: { cpus: 1, memMb: 64, diskMb: 0 } })
  s.end(2)
  await own.exited
  s.news()
  s.end(1)
  await outer.exited
  t.strictSame(
    s.news().filter(each => each.startsWith('kill')),
    ['kill 3 SIGKILL'],
    'what has ended is not killed',
  )
  await t.rejects(s.processes.launch(spec({ containerId: 'c..3', ...inside })), {
    code: 'not_found',
    message: 'The parent container is not running.',
  })
})

t.test('a container whose host exited during the launch is killed immediately', async t => {
  const s = scene()
  const host = await s.processes.launch(spec())
  const { launch } = s.launcher
  s.launcher.launch = async (its, plan) => {
    s.end(1)
    await host.exited
    return launch(its, plan)
  }
  await s.processes.launch(spec({ containerId: 'c..1', inside: 'c' }))
  t.equal(s.news().at(-1), 'kill 2 SIGKILL')
})

t.test('forwards input, holds, kills and image pruning', async t => {
  const held: string[] = []
  const hold = (name: string) => (id: string) => {
    held.push(`${name} ${id}`)
    return () => void held.push(`${name} is free`)
  }
  const made = scene()
  const isolators = [
    made.isolator('one', { hold: hold('one') }),
    made.isolator('two', { close: undefined! }),
    made.isolator('three', { hold: hold('three') }),
  ]
  const s = scene({}, isolators)
  t.equal(s.processes.input('c'), undefined)
  await s.processes.launch(spec())
  t.equal(s.processes.input('c'), 'input of c')
  const release = s.processes.hold('pod')
  t.strictSame(held.splice(0), ['one pod', 'three pod'])
  release()
  t.strictSame(held, ['one is free', 'three is free'])
  s.news()
  s.processes.forget('c')
  s.processes.killTree(1, 'SIGTERM')
  await s.processes.pruneImages([])
  t.strictSame(s.news(), ['forget c', 'kill 1 SIGTERM', 'prune'])
  made.news()
  await s.processes.close()
  t.strictSame(s.news(), ['close', 'flush', 'no more images'])
  t.strictSame(made.news(), ['one closes', 'three closes'])
  t.equal(await usageOf(s.processes, 'c'), undefined)
})

t.test('closing cancels launches in progress', async t => {
  let go = () => {}
  const s = scene({ fetch: () => new Promise(resolve => (go = resolve)) })
  const launching = s.processes.launch(spec())
  await s.world.settle()
  await s.processes.close()
  go()
  await t.rejects(launching, { code: 'unavailable' })
})
