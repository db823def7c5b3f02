// Without enough file descriptors a program fails to start: with a clear error, without open files left, and without ending the agent.

import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, createReadStream, openSync, readdirSync } from 'node:fs'
import t, { type Test } from 'tap'
import { unpackLayer } from '../../../../src/agent/containers/images/unpack.ts'
import { spawnPiped } from '../../../../src/agent/machine/processes/spawn-piped.ts'
import { until } from '../../containers.ts'

const LIMIT = 200

/** Uses up this process' file descriptors. The returned function frees all but a given number of them again. */
function scarcity(t: Test): (free: number) => void {
  const limit = (value: number | string): void => {
    const { status, stderr } = spawnSync('prlimit', [`--pid=${process.pid}`, `--nofile=${value}:`])
    if (status !== 0) throw new Error(String(stderr))
  }
  const ask = ['--raw', '--noheadings', '--output=SOFT', '--nofile', `--pid=${process.pid}`]
  const before = spawnSync('prlimit', ask, { encoding: 'utf8' }).stdout.trim()
  const files: number[] = []
  t.teardown(() => {
    for (const file of files) closeSync(file)
    limit(before)
  })
  limit(LIMIT)
  return free => {
    for (;;) {
      try {
        files.push(openSync('/dev/null', 'r'))
      } catch {
        break
      }
    }
    for (const file of files.splice(0, free)) closeSync(file)
  }
}

const open = (): number => readdirSync('/proc/self/fd').length

t.test('a program that cannot be started leaves no files open', async t => {
  const leave = scarcity(t)
  for (const free of [1, 3, 6, 7, 9]) {
    leave(free)
    const before = open()
    t.throws(() => spawnPiped('true', [], { stdio: 'pipe' }), {
      code: 'unavailable',
      message: /^true could not be started: .*ulimit -n/,
    })
    t.equal(open(), before, `room for ${free}`)
  }
  leave(12)
  t.same(await once(spawnPiped('true', [], { stdio: 'pipe' }), 'close'), [0, null])
})

t.test('a failed extraction leaves no files open', async t => {
  const folder = t.testdir({ archive: 'x'.repeat(100_000), to: {} })
  const leave = scarcity(t)
  leave(2)
  const before = open()
  const archive = createReadStream(`${folder}/archive`)
  const limits = { bytes: 1_000_000, entries: 10 }
  const layer = { tar: 'tar', directory: `${folder}/to`, style: 'overlay' as const, limits }
  await t.rejects(unpackLayer(archive, layer), { code: 'unavailable' })
  await until(() => open() === before, 'it is closed')
})
