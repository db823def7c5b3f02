// Which entries of archives are extracted into a sandbox, and with which attributes.

import t from 'tap'
import { SandboxEntries } from '../../../../src/agent/containers/fetcher/sandbox-entries.ts'
import type { EntryType, TarHeader } from '../../../../src/agent/containers/images/tar.ts'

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

t.test('normalizes and limits archive entries', t => {
  const entries = new SandboxEntries({ entries: 3, bytes: 100 })
  t.equal(entries.resolve('a//./b'), 'a/b')
  const file = {
    name: 'f',
    type: 'file' as const,
    linkName: '',
    mode: 0o6777,
    uid: 1,
    gid: 1,
    size: 10,
    mtime: 0,
    xattrs: new Map([['security.capability', Buffer.alloc(1)]]),
  }
  t.match(entries.take(file), { mode: 0o777, uid: 0, gid: 0, xattrs: new Map() })
  t.throws(() => new SandboxEntries({ entries: 3, bytes: 9 }).take(file), /larger than 9 bytes/)
  entries.take(file)
  entries.take(file)
  t.throws(() => entries.take(file), /more than 3 files/)
  t.end()
})
