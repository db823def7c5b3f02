// Finding and removing sandboxes on a real disk.

import t from 'tap'
import { SystemGarbageDisk } from '../../../src/agent/gc/system-garbage-disk.ts'
import { existsSync, mkdirSync, readdirSync, symlinkSync, utimesSync } from 'node:fs'

t.test('removing a run removes only its "latest" symlinks', async t => {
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

t.test('empty parents of an already deleted sandbox are removed', async t => {
  const workDir = t.testdir()
  const executors = `${workDir}/slaves/S0/frameworks/F/executors`
  mkdirSync(executors, { recursive: true })
  await new SystemGarbageDisk(workDir).remove(`${executors}/e/runs/r1`)
  t.strictSame([existsSync(`${workDir}/slaves/S0`), existsSync(`${workDir}/slaves`)], [false, true])
})

t.test('sandbox ages are computed on a full disk', async t => {
  const workDir = t.testdir()
  const run = `${workDir}/slaves/S0/frameworks/F/executors/e/runs/r1`
  mkdirSync(run, { recursive: true })
  utimesSync(run, 0, 0)
  // A directory in the file's place refuses it as a full disk does.
  mkdirSync(`${workDir}/.now.${process.pid}`)
  const [found] = await new SystemGarbageDisk(workDir).find()
  t.ok(found!.ageMs > 365 * 24 * 3_600_000)
})
