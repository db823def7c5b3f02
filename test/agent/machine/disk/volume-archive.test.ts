// Volumes through tar and back, with the real tar: complete, or not at all.

import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Readable } from 'node:stream'
import t, { type Test } from 'tap'
import { fillVolume, recoverDisk } from '../../../../src/agent/machine/disk/fill-volume.ts'
import { createArchive, extractArchive } from '../../../../src/agent/machine/disk/volume-archive.ts'

const sh = (cwd: string, script: string): Buffer => execFileSync('sh', ['-ec', script], { cwd })
const listing = (cwd: string): string =>
  sh(cwd, "find . -printf '%p %y %m %U:%G %n %l %T@\\n' | sort").toString()

function setUp(t: Test, isWholeDisk = false) {
  const top = mkdtempSync(`${tmpdir()}/mesos-archive-`)
  t.teardown(() => rmSync(top, { recursive: true, force: true }))
  const [source, path] = [`${top}/source`, `${top}/volumes/roles/db/v`]
  for (const each of [source, path]) mkdirSync(each, { recursive: true })
  const restore = (chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<void> =>
    fillVolume({ id: 'v', path, isWholeDisk }, to => extractArchive(to, Readable.from(chunks)))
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
  await t.rejects(restore(broken()), /broke off: reset/)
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

t.test('a whole disk is filled in place, and an interrupted move is completed', async t => {
  const { source, path, restore } = setUp(t, true)
  sh(source, 'mkdir lost+found; touch a .b')
  mkdirSync(`${path}/lost+found`)
  await t.rejects(restore([Buffer.from('no archive')]), /archive/)
  t.same(readdirSync(path), ['lost+found'])
  await restore(backup(source))
  t.same(readdirSync(path).toSorted(), ['.b', 'a', 'lost+found'])
  sh(path, 'mkdir -p .mesos-complete .mesos-staging/x; touch .mesos-complete/c')
  await recoverDisk(path)
  t.same(readdirSync(path).toSorted(), ['.b', 'a', 'c', 'lost+found'])
  t.notOk(existsSync(`${path}/.mesos-staging`))
})
