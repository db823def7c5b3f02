// Volumes through tar and back, with the real tar: complete, or not at all.

import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { PassThrough, Readable } from 'node:stream'
import t, { type Test } from 'tap'
import { fillVolume, finishDiskFill } from '../../../../src/agent/machine/disk/fill-volume.ts'
import { createArchive, extractArchive } from '../../../../src/agent/machine/disk/volume-archive.ts'
import { fillRecordPath } from '../../../../src/agent/machine/disk/volume-paths.ts'

const sh = (cwd: string, script: string): Buffer => execFileSync('sh', ['-ec', script], { cwd })
const listing = (cwd: string): string =>
  sh(cwd, "find . -printf '%p %y %m %U:%G %n %l %T@\\n' | sort").toString()

function setUp(t: Test, isWholeDisk = false) {
  const top = mkdtempSync(`${tmpdir()}/mesos-archive-`)
  t.teardown(() => rmSync(top, { recursive: true, force: true }))
  const [source, path] = [`${top}/source`, `${top}/volumes/roles/db/v`]
  for (const each of [source, path]) mkdirSync(each, { recursive: true })
  const restore = (chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void> =>
    fillVolume(top, { id: 'v', path, isWholeDisk }, to => extractArchive(to, Readable.from(chunks)))
  return { top, source, path, restore }
}

const backup = (directory: string, check = (): void => {}) =>
  createArchive(directory, { allowsChanges: false, check })

t.test('owners, modes, times, links and holes survive', async t => {
  const { source, path, restore } = setUp(t)
  sh(source, 'mkdir d; seq 99999 >d/f; ln d/f hard; ln -s /etc/passwd soft; truncate -s 1G sparse')
  sh(source, 'chmod 700 .; chmod 2750 d; [ "$(id -u)" != 0 ] || chown -hR 999:998 .')
  await restore(backup(source))
  t.equal(listing(path), listing(source))
  t.same(readFileSync(`${path}/hard`), readFileSync(`${source}/hard`))
  t.ok(Number.parseInt(sh(path, 'du -k sparse').toString(), 10) < 100)
  await t.rejects(restore(backup(source)), /has data, which is never overwritten/)
})

t.test('an incomplete archive leaves the volume empty', async t => {
  const { top, source, path, restore } = setUp(t)
  sh(source, 'head -c 2048 /dev/zero >a; echo b >b')
  const archive = sh(source, 'tar -c a b')
  await t.rejects(restore([archive.subarray(0, 2_560)]), /no end marker/, 'cut between two files')
  await t.rejects(restore([archive.subarray(0, 1_000)]), /not extracted/, 'cut in a file')
  await t.rejects(restore([]), /archive/)
  await t.rejects(restore([Buffer.alloc(2 ** 20, 'x')]), /not look like a tar archive/)
  function* broken(): Generator<Buffer> {
    yield archive
    throw new Error('reset')
  }
  await t.rejects(restore(broken()), /was interrupted: reset/)
  t.same([readdirSync(path), readdirSync(`${top}/volumes/staging`)], [[], []])
})

t.test('a backup that fails at its end cannot be restored', async t => {
  const { source, restore } = setUp(t)
  const chunks: Uint8Array[] = []
  const changing = async (): Promise<void> => {
    for await (const chunk of backup(source)) {
      if (chunks.push(chunk) === 1) sh(source, 'echo more >>a; touch b')
    }
  }
  sh(source, 'seq 999999 >a')
  await t.rejects(changing(), /tar failed with status 1: .*changed/)
  await t.rejects(restore(chunks), /archive/)
})

t.test('nothing is written outside of the volume', async t => {
  const { top, source, path, restore } = setUp(t)
  mkdirSync(`${top}/outside`)
  sh(source, `touch f; ln -s ${top}/outside link`)
  await t.rejects(restore([sh(source, 'tar -cP --transform=s,f,../f, f')]), /'\.\.'/)
  await t.rejects(restore([sh(source, "tar -c '--transform=s,^f,link/f,' link f")]), /link\/f/)
  t.same(
    [`${top}/outside`, `${top}/volumes/staging`, path].map(each => readdirSync(each)),
    [[], [], []],
  )
})

t.test('zeros in place of a header are no end marker', async t => {
  const { source, path, restore } = setUp(t)
  sh(source, 'echo a >a; echo b >b; seq 99999 >c')
  const archive = sh(source, 'tar --format=ustar -c a b c')
  const zeroed = (from: number, to: number): Buffer[] => [Buffer.from(archive).fill(0, from, to)]
  await t.rejects(restore(zeroed(1_024, 1_536)), /data follows the zero block at byte 1024/)
  await t.rejects(restore(zeroed(1_024, 300_000)), /data follows/)
  await t.rejects(restore([archive, archive]), /data follows/)
  await t.rejects(restore([archive.subarray(0, 1_024), Buffer.alloc(512)]), /no end marker/)
  await t.rejects(restore([Buffer.alloc(2 ** 20)]), /has no entries/)
  await restore(backup(path))
  t.same(readdirSync(path), [], 'the backup of an empty volume is valid')
  await restore([archive, Buffer.alloc(2 ** 20)])
  t.same(readdirSync(path), ['a', 'b', 'c'], 'and so is padding')
})

t.test('a restore that stalls fails', async t => {
  const { source, path } = setUp(t)
  const stalled = new PassThrough()
  stalled.write(sh(source, 'tar -c .').subarray(0, 512))
  await t.rejects(extractArchive(path, stalled, 20), /no data was received for 20ms/)
})

t.test('a restore creates no setuid programs and no devices', async t => {
  const { source, path, restore } = setUp(t)
  sh(source, 'mkdir d; touch d/f; chmod 6755 d/f; chmod 2775 d; mkfifo pipe')
  const devices = process.geteuid?.() === 0 ? '-C /dev null' : ''
  await restore([sh(source, `tar -c d pipe ${devices}`)])
  t.same(readdirSync(path), ['d', 'pipe'])
  t.same([statSync(`${path}/d`).mode, statSync(`${path}/d/f`).mode], [0o42775, 0o100755])
})

t.test('a whole disk is filled in place', async t => {
  const { top, source, path, restore } = setUp(t, true)
  sh(source, 'mkdir lost+found .mesos-complete; touch a .mesos-staging lost+found/1')
  mkdirSync(`${path}/lost+found`)
  await t.rejects(restore([Buffer.from('no archive')]), /archive/)
  t.same(readdirSync(path), ['lost+found'])
  await restore(backup(source))
  t.same(readdirSync(path, { recursive: true }), readdirSync(source, { recursive: true }))
  t.same(readdirSync(`${top}/volumes/fills`), [])
})

t.test('names that a task leaves on a whole disk are its data', async t => {
  const { top, source, path, restore } = setUp(t, true)
  sh(path, `ln -s ${source} .mesos-staging`)
  await t.rejects(restore([]), /has data/)
  sh(path, 'mkdir -p .mesos-complete .mesos-staging-x/files; touch db .mesos-complete/db')
  const before = listing(path)
  await finishDiskFill(top, path)
  t.equal(listing(path), before)
})

t.test('the record of an interrupted fill decides what becomes of its files', async t => {
  const { top, path } = setUp(t, true)
  const recover = (phase: 'writing' | 'moving', text: string): Promise<void> => {
    sh(top, `mkdir -p volumes/fills; printf x >'${fillRecordPath(top, path, phase)}'`)
    sh(path, `mkdir -p .mesos-staging-x/files; echo ${text} >.mesos-staging-x/files/db`)
    return finishDiskFill(top, path)
  }
  await recover('writing', 'partial')
  t.same(readdirSync(path), [])
  await recover('moving', 'complete')
  t.same([readdirSync(path), readdirSync(`${top}/volumes/fills`)], [['db'], []])
  await t.rejects(recover('moving', 'other'))
  t.equal(sh(path, 'cat db .mesos-staging-x/files/db').toString(), 'complete\nother\n')
})
