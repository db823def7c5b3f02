// The collector of old sandboxes at the limits of time and of names.

import { existsSync, mkdirSync, readdirSync, symlinkSync, utimesSync } from 'node:fs'
import t from 'tap'
import { SandboxGc } from '../../../src/agent/gc/sandbox-gc.ts'
import { SystemGarbageDisk } from '../../../src/agent/gc/system-garbage-disk.ts'
import { deferred } from '../../../src/base/deferred.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import { World } from '../../../src/sim/world.ts'
import { scene } from '../world.ts'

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

t.test('a sandbox goes at the look at which it is as old as it may be, and once', async t => {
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

t.test('a collector that cannot look for old sandboxes still removes new ones', async t => {
  const { gc, world, removed, log } = collector(() => Promise.reject(new Error('no disk')))
  await gc.begin(() => false)
  gc.ended('/ended')
  await world.advance(4_500)
  t.strictSame([removed, log.messages('warn').length], [['/ended'], 1])
})

t.test('an agent begins its collector, and ends it with itself', async t => {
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

t.test('only the links to the latest run go with that run', async t => {
  const workDir = t.testdir()
  const runs = `${workDir}/slaves/S0/frameworks/F/executors/e/runs`
  for (const run of ['r1', 'r2']) mkdirSync(`${runs}/${run}`, { recursive: true })
  const others = ['latest.1.newer', 'latest.x.new', 'not-latest']
  for (const name of ['latest', 'latest.12.new', ...others]) symlinkSync('r1', `${runs}/${name}`)
  const disk = new SystemGarbageDisk(workDir)
  await disk.remove(`${runs}/r1`)
  t.strictSame(readdirSync(runs).toSorted(), [...others, 'r2'])
  t.strictSame(
    (await disk.find()).map(({ path }) => path),
    [`${runs}/r2`],
  )
  t.strictSame(readdirSync(workDir), ['slaves'], 'looking leaves no file')
})

t.test('a sandbox that is gone already takes its empty directories along', async t => {
  const workDir = t.testdir()
  const executors = `${workDir}/slaves/S0/frameworks/F/executors`
  mkdirSync(executors, { recursive: true })
  await new SystemGarbageDisk(workDir).remove(`${executors}/e/runs/r1`)
  t.strictSame([existsSync(`${workDir}/slaves/S0`), existsSync(`${workDir}/slaves`)], [false, true])
})

t.test('sandboxes have an age on a disk that takes no new file', async t => {
  const workDir = t.testdir()
  const run = `${workDir}/slaves/S0/frameworks/F/executors/e/runs/r1`
  mkdirSync(run, { recursive: true })
  utimesSync(run, 0, 0)
  // A directory in the file's place refuses it as a full disk does.
  mkdirSync(`${workDir}/.now.${process.pid}`)
  const [found] = await new SystemGarbageDisk(workDir).find()
  t.ok(found!.ageMs > 365 * 24 * 3_600_000)
})
