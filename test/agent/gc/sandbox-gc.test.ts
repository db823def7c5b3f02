// Old sandboxes are removed, and nothing else.

import { existsSync, mkdirSync, readdirSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { collectingLogger } from '../../../src/base/log.ts'
import type { Garbage, GarbageDisk } from '../../../src/agent/gc/garbage-disk.ts'
import { allowedAgeMs, DEFAULT_GC, SandboxGc } from '../../../src/agent/gc/sandbox-gc.ts'
import { SystemGarbageDisk } from '../../../src/agent/gc/system-garbage-disk.ts'
import { Checkpoints } from '../../../src/agent/checkpoint/checkpoints.ts'
import { recover } from '../../../src/agent/checkpoint/recover.ts'
import { SystemDisk } from '../../../src/agent/machine/disk/system-checkpoint-disk.ts'
import { Trash } from '../../../src/agent/machine/disk/trash.ts'
import { World } from '../../../src/sim/world.ts'
import { deferred } from '../../../src/base/deferred.ts'
import { AWARE, command, scene } from '../world.ts'

const DAY_MS = 24 * 60 * 60_000

class FakeDisk implements GarbageDisk {
  left: Garbage[] = []
  part = 0
  readonly removed: string[] = []
  fails: string | undefined

  find() {
    return Promise.resolve(this.left)
  }

  used() {
    return this.part < 0 ? Promise.reject(new Error('no disk')) : Promise.resolve(this.part)
  }

  remove(path: string) {
    if (path === this.fails) return Promise.reject(new Error('busy'))
    this.removed.push(path)
    return Promise.resolve()
  }
}

t.test('how long a sandbox is kept', t => {
  t.equal(allowedAgeMs(DEFAULT_GC, 0), 0.9 * 7 * DAY_MS)
  t.equal(allowedAgeMs(DEFAULT_GC, 0.9), 0)
  t.equal(allowedAgeMs(DEFAULT_GC, 1), 0)
  t.equal(allowedAgeMs({ ...DEFAULT_GC, headroom: 0 }, 0.5), 3.5 * DAY_MS)
  t.end()
})

t.test('a sandbox with a future timestamp is kept for the full delay', async t => {
  const log = collectingLogger()
  const world = new World({ log })
  const disk = new FakeDisk()
  disk.left = [{ path: '/future', ageMs: -11 * DAY_MS }]
  const gc = new SandboxGc({ ...DEFAULT_GC, headroom: 0, disk, clock: world.clock, log })
  await gc.begin(() => false)
  await world.advance(6 * DAY_MS)
  t.strictSame(disk.removed, [])
  await world.advance(1.01 * DAY_MS)
  t.strictSame(disk.removed, ['/future'])
  gc.end()
})

t.test('removes the oldest sandboxes first, and sooner on a full disk', async t => {
  const log = collectingLogger()
  const world = new World({ log })
  const { clock } = world
  const disk = new FakeDisk()
  const gc = new SandboxGc({ ...DEFAULT_GC, headroom: 0, disk, clock, log })
  disk.left = [
    { path: '/young', ageMs: 6 * DAY_MS },
    { path: '/old', ageMs: 8 * DAY_MS },
    { path: '/older', ageMs: 9 * DAY_MS },
    { path: '/runs', ageMs: 99 * DAY_MS },
  ]
  await gc.begin(path => path === '/runs')
  gc.ended('/new')
  await world.advance(61_000)
  t.strictSame(disk.removed, ['/older', '/old'])
  disk.part = 0.5
  disk.fails = '/young'
  await world.advance(61_000)
  t.strictSame(disk.removed, ['/older', '/old'])
  t.ok(log.messages('warn').includes('failed to remove old directory'))
  const gauges = new Map<string, () => number>()
  gc.measure({ gauge: (name: string, read: () => number) => void gauges.set(name, read) })
  t.strictSame(
    [...gauges].map(([name, read]) => [name, read()]),
    [
      ['gc/path_removals_pending', 1],
      ['gc/path_removals_succeeded', 2],
      ['gc/path_removals_failed', 1],
      ['slave/executor_directory_max_allowed_age_secs', (3.5 * DAY_MS) / 1_000],
    ],
  )
  t.notOk(await gc.discard('/young'))
  t.equal(gauges.get('gc/path_removals_failed')!(), 2)
  disk.part = -1
  await world.advance(61_000)
  disk.part = 1
  await world.advance(61_000)
  t.strictSame(disk.removed, ['/older', '/old', '/new'])
  gc.end()
  gc.ended('/later')
  await world.advance(10 * 60_000)
  t.equal(disk.removed.length, 3)
})

t.test('a sandbox becomes garbage once all its updates are acknowledged', async t => {
  const disk = new FakeDisk()
  const world = new World({ log: collectingLogger() })
  const gc = new SandboxGc({ ...DEFAULT_GC, disk, clock: world.clock, log: collectingLogger() })
  const s = await scene({ options: { gc, measures: [metrics => gc.measure(metrics)] } })
  disk.part = 1
  s.master.acknowledges = false
  s.master.run(AWARE, command('a', 'true'))
  await s.reaches('a', 'TASK_STARTING')
  await world.advance(120_000)
  await s.world.advance(1_000)
  t.strictSame(disk.removed, [], 'its end is not acknowledged')
  for (let i = 0; i < 3; i++) {
    s.master.acknowledge(s.master.updates.at(-1))
    await s.world.advance(1_000)
  }
  await world.advance(120_000)
  t.match(disk.removed, [/executors.a.runs/])
  const metrics = JSON.parse((await s.get('/metrics/snapshot')).body)
  t.match(metrics, {
    'gc/path_removals_pending': 0,
    'gc/path_removals_succeeded': 1,
    'gc/path_removals_failed': 0,
  })
})

t.test('collects sandboxes on a real disk', async t => {
  const workDir = t.testdir({ outside: { kept: '' } })
  const runs = (agent: string, executor: string) =>
    `${workDir}/slaves/${agent}/frameworks/F/executors/${executor}/runs`
  for (const run of [`${runs('S0', 'a')}/r1`, `${runs('S0', 'a')}/r2`, `${runs('S1', 'b')}/r3`]) {
    mkdirSync(`${run}/deep/er`, { recursive: true })
    writeFileSync(`${run}/deep/file`, '')
    symlinkSync(`${workDir}/outside`, `${run}/out`)
    symlinkSync('/no/such', `${run}/nowhere`)
    utimesSync(run, 1000, 1000)
  }
  symlinkSync('r2', `${runs('S0', 'a')}/latest`)
  symlinkSync('r3', `${runs('S1', 'b')}/latest`)
  // An agent died before it was put in its place.
  symlinkSync('r2', `${runs('S0', 'a')}/latest.4711.new`)
  symlinkSync('S1', `${workDir}/slaves/latest`)
  for (const agent of ['S0', 'S1'])
    mkdirSync(`${workDir}/meta/slaves/${agent}`, { recursive: true })
  symlinkSync('S1', `${workDir}/meta/slaves/latest`)
  for (const agent of ['S0', 'S1']) mkdirSync(`${workDir}/slaves/${agent}/trial`)
  // Of two that belonged to no framework, one within the other.
  for (const name of ['one', 'one..two'])
    mkdirSync(`${workDir}/containers/${name}`, { recursive: true })
  const disk = new SystemGarbageDisk(workDir)
  const found = [...(await disk.find())].map(({ path }) => path.slice(workDir.length)).sort()
  t.strictSame(found, [
    '/containers/one..two',
    '/meta/slaves/S0',
    '/slaves/S0/frameworks/F/executors/a/runs/r1',
    '/slaves/S0/frameworks/F/executors/a/runs/r2',
    '/slaves/S0/trial',
    '/slaves/S1/frameworks/F/executors/b/runs/r3',
  ])
  const age = (await disk.find()).find(({ path }) => path.endsWith('r1'))!.ageMs
  t.ok(Math.abs(Date.now() - 1_000_000 - age) < 60_000, 'by the time of a file that is written now')
  const used = await disk.used()
  t.ok(used > 0 && used < 1)
  await disk.remove(`${runs('S0', 'a')}/r1`)
  t.strictSame(readdirSync(runs('S0', 'a')).sort(), ['latest', 'latest.4711.new', 'r2'])
  await disk.remove(`${runs('S0', 'a')}/r2`)
  await disk.remove(`${workDir}/slaves/S0/trial`)
  t.strictSame(readdirSync(`${workDir}/slaves`).sort(), ['S1', 'latest'], 'what is empty goes, too')
  await disk.remove(`${workDir}/meta/slaves/S0`)
  t.strictSame(readdirSync(`${workDir}/meta/slaves`).sort(), ['S1', 'latest'])
  t.ok(existsSync(`${workDir}/outside/kept`), 'links are not followed')
})

t.test('old sandboxes are found on a full disk', async t => {
  const workDir = t.testdir()
  const run = `${workDir}/slaves/S0/frameworks/F/executors/e/runs/r1`
  mkdirSync(run, { recursive: true })
  // A directory in the file's place refuses it as a full disk does.
  mkdirSync(`${workDir}/.now.${process.pid}`)
  t.match(await new SystemGarbageDisk(workDir).find(), [{ path: run }])
})

t.test('a restarted agent completes interrupted removals', async t => {
  const workDir = t.testdir()
  const executors = (framework: string) => `${workDir}/slaves/S0/frameworks/${framework}/executors`
  // It died after the sandbox went, after the link, after runs, and after the executor.
  mkdirSync(`${executors('F')}/linked/runs`, { recursive: true })
  symlinkSync('r1', `${executors('F')}/linked/runs/latest`)
  mkdirSync(`${executors('F')}/empty/runs`, { recursive: true })
  mkdirSync(`${executors('F')}/bare`, { recursive: true })
  mkdirSync(executors('G'), { recursive: true })
  mkdirSync(`${executors('F')}/full/runs/r2`, { recursive: true })
  symlinkSync('r2', `${executors('F')}/full/runs/latest`)
  const found = await new SystemGarbageDisk(workDir).find()
  t.match(found, [{ path: `${executors('F')}/full/runs/r2` }])
  t.strictSame(readdirSync(`${workDir}/slaves/S0/frameworks`), ['F'])
  t.strictSame(readdirSync(executors('F')), ['full'])
  t.strictSame(readdirSync(`${executors('F')}/full/runs`).sort(), ['latest', 'r2'])
})

t.test('checkpoint directories without a run are abandoned', async t => {
  const workDir = t.testdir()
  const failed = (error: string): void => void t.fail(error)
  const disk = new SystemDisk(new Trash({ directory: `${workDir}/meta/trash`, rm: 'rm', failed }))
  const { clock } = new World({ log: collectingLogger() })
  const checkpoints = new Checkpoints({ disk, workDir, clock, log: collectingLogger() })
  const id = { value: 'S0' }
  await checkpoints.agent({ id, hostname: 'here', port: 5051, resources: [], attributes: [] })
  await checkpoints.framework('S0', { id: { value: 'F' }, user: '', name: 'f', checkpoint: true })
  const executor = `${workDir}/meta/slaves/S0/frameworks/F/executors/e`
  mkdirSync(`${executor}/runs`, { recursive: true })
  t.strictSame((await recover({ disk, workDir, strict: true }))?.abandoned, [executor])
})

function collector(found: () => Promise<{ path: string; ageMs: number }[]>) {
  const log = collectingLogger()
  const world = new World({ log })
  const removed: string[] = []
  const disk = {
    find: found,
    used: async () => 0,
    remove: async (path: string) => void removed.push(path),
  }
  const settings = { delayMs: 3_000, headroom: 0, intervalMs: 1_000 }
  return { log, world, removed, gc: new SandboxGc({ ...settings, disk, clock: world.clock, log }) }
}

t.test('a sandbox is removed once, at the first sweep after it expires', async t => {
  const { gc, world, removed } = collector(async () => [{ path: '/found', ageMs: 2_000 }])
  await gc.begin(() => false)
  gc.ended('/ended')
  gc.ended('/discarded')
  t.equal(await gc.discard('/discarded'), true)
  await world.advance(1_500)
  t.strictSame(removed, ['/discarded', '/found'])
  await world.advance(2_000)
  t.strictSame(removed, ['/discarded', '/found', '/ended'])
  const counts: Record<string, unknown> = {}
  gc.measure({
    gauge: (name, _, about) => void (counts[name] = typeof about === 'object' && about?.counts),
  })
  t.strictSame(
    Object.keys(counts).filter(name => counts[name]),
    ['gc/path_removals_succeeded', 'gc/path_removals_failed'],
  )
})

t.test('new sandboxes are still removed if the initial scan fails', async t => {
  const { gc, world, removed, log } = collector(() => Promise.reject(new Error('no disk')))
  await gc.begin(() => false)
  gc.ended('/ended')
  await world.advance(4_500)
  t.strictSame([removed, log.messages('warn').length], [['/ended'], 1])
})

t.test('the collector starts and stops with its agent', async t => {
  const { gc, world, removed } = collector(async () => [{ path: '/found', ageMs: 9_000 }])
  const s = await scene({ options: { gc } })
  await world.advance(1_500)
  s.master.say.tell('shutdown', { message: 'enough' })
  await s.world.advance(100)
  gc.ended('/later')
  await world.advance(9_000)
  t.strictSame(removed, ['/found'])
})

t.test('an agent that registers during the search keeps its own checkpoints', async t => {
  const search = deferred<{ path: string; ageMs: number }[]>()
  const { gc, world, removed } = collector(() => search.promise)
  const s = await scene({ options: { gc } })
  const paths = [s.master.agentId, 'earlier'].map(id => `/work/meta/slaves/${id}`)
  search.resolve(paths.map(path => ({ path, ageMs: 0 })))
  await world.advance(9_000)
  t.strictSame(removed, ['/work/meta/slaves/earlier'])
})
