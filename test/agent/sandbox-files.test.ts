// Files that are fetched into a sandbox: their names, the entries of archives, and the account that gets them.

import t from 'tap'
import { packingOf } from '../../src/agent/containers/fetcher/packing.ts'
import { SandboxEntries } from '../../src/agent/containers/fetcher/sandbox-entries.ts'
import { sandboxFetch } from '../../src/agent/containers/fetcher/sandbox-fetch.ts'
import { zipPlace } from '../../src/agent/containers/fetcher/zip-place.ts'
import type { EntryType, TarHeader } from '../../src/agent/containers/images/tar.ts'

t.test('detects the archive format by file name', async t => {
  const names = {
    tar: ['a.tar', 'a.tgz', 'a.tbz2', 'a.txz', 'a.tar.gz', 'a.tar.bz2', 'a.tar.xz', 'a.TAR.zst'],
    zip: ['a.zip', 'a.ZIP'],
    gz: ['a.gz', 'a.tar.gz.gz', 'tar.gz'],
  }
  for (const [packing, all] of Object.entries(names)) {
    for (const name of all) t.equal(packingOf(name), packing, name)
  }
  for (const name of ['a', 'atar', 'a.tar.lz', 'a.gz.txt', 'a.zipped', 'a.xz']) {
    t.equal(packingOf(name), undefined, name)
  }
})

const header = (
  name: string,
  type: EntryType = 'file',
  more: Partial<TarHeader> = {},
): TarHeader => ({
  name,
  type,
  linkName: '',
  mode: 0o4754,
  uid: 1,
  gid: 2,
  size: 0,
  mtime: 3,
  xattrs: new Map([['user.a', Buffer.of(1)]]),
  ...more,
})

t.test("an entry gets the task's ownership and a path inside the sandbox", async t => {
  const entries = new SandboxEntries({ entries: 100, bytes: 10 })
  const plain = { uid: 0, gid: 0, mode: 0o754, xattrs: new Map() }
  const take = (...given: Parameters<typeof header>) => entries.take(header(...given))
  t.strictSame(take('/a//./b'), { ...header('a/b'), ...plain })
  t.strictSame(take('d', 'directory', { mode: 0o1055 }), {
    ...header('d', 'directory'),
    ...plain,
    mode: 0o755,
  })
  t.equal(take('null', 'device'), undefined)
  t.equal(take('./', 'directory'), undefined, 'the sandbox is there')
  const link = { linkName: '/etc' }
  t.strictSame(take('out', 'symlink', link), { ...header('out', 'symlink', link), ...plain })
  take('in', 'symlink', { linkName: 'd' })
  t.match(take('in/x'), { name: 'd/x' })
  t.match(take('hard', 'link', { linkName: './in/x' }), { linkName: 'd/x' })
  t.match(take('hard/y'), { name: 'hard/y' })
  take('hard', 'link', { linkName: 'in' })
  t.match(take('hard/y'), { name: 'd/y' }, 'a hard link to a link')
  take('hard', 'link', { linkName: 'd/x' })
  t.match(take('hard/y'), { name: 'hard/y' })
  take('in', 'directory')
  t.match(take('in/x'), { name: 'in/x' })
  const refused: [string, RegExp][] = [
    ['../a', /has an entry '\.\.\/a' that contains '\.\.'$/],
    ['a/..', /has an entry 'a\/\.\.' that contains '\.\.'$/],
    ['out/a', /'out\/a' that leaves the sandbox through a symlink$/],
    ['./stdout', /'\.\/stdout' that would overwrite the task's log file$/],
    ['stderr', /overwrite the task's log file$/],
  ]
  for (const [name, message] of refused) {
    t.throws(() => take(name), { code: 'invalid_value', message })
    t.throws(() => take('x', 'link', { linkName: name }), { message })
  }
  t.match(take('d/stdout'), { name: 'd/stdout' })
  t.match(take('out'), { name: 'out' }, 'a link itself may be replaced')
})

t.test('limits apply to all archives of a task together', async t => {
  const entries = new SandboxEntries({ entries: 2, bytes: 10 })
  entries.take(header('a', 'file', { size: 4 }))
  entries.count(6)
  t.throws(() => entries.count(1), /^.*is larger than 10 bytes when extracted/)
  const many = new SandboxEntries({ entries: 2, bytes: 10 })
  many.take(header('a', 'device'))
  many.take(header('b', 'file', { size: 10 }))
  t.throws(() => many.take(header('c')), /has more than 2 files$/)
})

t.test("files are fetched as the task's user", async t => {
  const done: unknown[] = []
  const ann = { uid: 7, gid: 8, groups: [8] }
  const accounts = {
    find: async (name: string) => (done.push(`find ${name}`), ann),
    give: async () => void done.push('give'),
  }
  const { signal } = new AbortController()
  const fetcher = {
    fetch: async (what: object, stop: AbortSignal) => void done.push(what, stop === signal),
  }
  const fetch = async (more: object) => {
    await sandboxFetch(fetcher, accounts)(
      { containerId: 'c', cwd: '/box', ...more } as never,
      signal,
    )
    return done.splice(0)
  }
  const uris = [{ value: '/a' }]
  const asked = { containerId: 'c', uris, sandbox: '/box' }
  t.strictSame(await fetch({}), [])
  t.strictSame(await fetch({ user: 'ann', command: { uris: [] } }), [])
  t.strictSame(await fetch({ command: { uris } }), [{ ...asked, account: undefined }, true])
  const given = await fetch({ user: 'ann', command: { uris } })
  t.strictSame(given, ['find ann', 'give', { ...asked, account: ann }, true])
})

t.test('locates a zip archive inside a file', async t => {
  /** The record at the end of an archive whose directory has `size` bytes and is said to begin `at`. */
  const end = (size: number, at: number, comment = '') => {
    const record = Buffer.alloc(22)
    record.writeUInt32LE(0x06054b50, 0)
    record.writeUInt32LE(size, 12)
    record.writeUInt32LE(at, 16)
    record.writeUInt16LE(comment.length, 20)
    return Buffer.concat([record, Buffer.from(comment)])
  }
  const before = (bytes: number) => Buffer.alloc(bytes, 'x')
  const place = (offset: number, ...parts: Buffer[]) => zipPlace(Buffer.concat(parts), offset)
  t.strictSame(place(0, before(30), end(10, 20)), { start: 0, end: 52 })
  t.strictSame(place(0, before(37), end(10, 20)), { start: 7, end: 59 }, 'a program is in front')
  t.strictSame(place(100, before(30), end(10, 120)), { start: 0, end: 152 })
  t.strictSame(place(0, before(30), end(10, 20, 'abc')), { start: 0, end: 55 })
  t.strictSame(place(0, before(30), end(10, 20), before(9)), { start: 0, end: 52 })
  t.strictSame(place(0, before(30), end(10, 25)), { start: 0, end: 52 }, 'a place that cannot be')
  t.strictSame(place(0, end(0, 0)), { start: 0, end: 22 }, 'an empty archive')
  const cut = end(10, 20, 'abc').subarray(0, 24)
  t.strictSame(
    place(0, before(30), end(10, 20), cut),
    { start: 0, end: 52 },
    'a comment is missing',
  )
  t.equal(place(0, before(100)), undefined)
  t.equal(place(0, before(21)), undefined)

  const large = Buffer.alloc(56)
  large.writeUInt32LE(0x06064b50, 0)
  const locator = (at: number) => {
    const record = Buffer.alloc(20)
    record.writeUInt32LE(0x07064b50, 0)
    record.writeBigUInt64LE(BigInt(at), 8)
    return record
  }
  const last = end(0xffffffff, 0xffffffff)
  t.strictSame(place(0, before(30), large, locator(30), last), { start: 0, end: 128 })
  t.strictSame(place(0, before(35), large, locator(30), last), { start: 5, end: 133 })
  t.strictSame(place(9, locator(30), last), { start: 0, end: 51 }, 'a record is missing')
})
