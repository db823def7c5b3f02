// Zip archives from many tools: names, modes, and leading and trailing data.

import {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { crc32 } from 'node:zlib'
import t, { type Test } from 'tap'
import { place } from '../../src/agent/containers/fetcher/placing.ts'
import { SandboxEntries } from '../../src/agent/containers/fetcher/sandbox-entries.ts'
import { wantedOf } from '../../src/agent/containers/fetcher/uri.ts'
import { zip } from './zip-files.ts'

const [DOS, NTFS] = [0, 10]
const LIMITS = { entries: 100, bytes: 1_000_000 }

function sandboxOf(t: Test) {
  const sandbox = mkdtempSync(`${tmpdir()}/mesos-test-`)
  t.teardown(() => rmSync(sandbox, { recursive: true }))
  const unpack = async (archive: Buffer): Promise<void> => {
    const file = `${sandbox}/a.zip`
    writeFileSync(file, archive)
    const entries = new SandboxEntries(LIMITS)
    const { signal: stop } = new AbortController()
    const where = { sandbox, account: undefined, entries, limits: LIMITS, stop }
    try {
      await place(wantedOf({ value: file }, { home: undefined }), file, where)
    } finally {
      rmSync(file)
    }
  }
  const names = (): string[] =>
    readdirSync(sandbox, { recursive: true, encoding: 'utf8' }).toSorted()
  return { sandbox, unpack, names }
}

const utf8 = (text: string): string => Buffer.from(text).toString('latin1')

t.test('decodes entry names', async t => {
  const { unpack, names } = sandboxOf(t)
  const old = 'old'
  const field = Buffer.alloc(9)
  field.writeUInt16LE(0x7075, 0)
  field.writeUInt16LE(5 + Buffer.byteLength('é'), 2)
  field.writeUInt8(1, 4)
  field.writeUInt32LE(crc32(old), 5)
  await unpack(
    zip(
      { name: 'win\\dows\\a', system: DOS },
      { name: 'win\\empty\\', system: NTFS, data: '' },
      { name: 'unix\\b' },
      { name: '\x81 437', system: DOS },
      { name: utf8('ü no flag'), system: DOS },
      { name: utf8('ü flag'), system: DOS, flags: 0x800 },
      { name: utf8('ü unix') },
      { name: old, extra: Buffer.concat([field, Buffer.from('é')]) },
      { name: '/absolute' },
    ),
  )
  const wanted = ['win', 'win/dows', 'win/dows/a', 'win/empty', 'unix\\b', 'é', 'absolute']
  const umlauts = ['ü 437', 'ü no flag', 'ü flag', 'ü unix']
  t.strictSame(names(), [...wanted, ...umlauts].toSorted())
})

t.test('preserves modes and symlinks', async t => {
  const { sandbox, unpack } = sandboxOf(t)
  await unpack(
    zip(
      { name: 'run', mode: 0o104755 },
      { name: 'none' },
      { name: 'dir/', mode: 0o040700, data: '' },
      { name: 'link', mode: 0o120777, data: 'dir', method: 0 },
      { name: 'link/inside' },
    ),
  )
  t.equal(readFileSync(`${sandbox}/dir/inside`, 'utf8'), 'here')
  t.ok(lstatSync(`${sandbox}/link`).isSymbolicLink())
  t.strictSame(
    ['run', 'none', 'dir'].map(name => statSync(`${sandbox}/${name}`).mode & 0o7777),
    [0o755, 0o644, 0o700],
  )
  t.equal(statSync(`${sandbox}/run`).mtime.getFullYear(), 2025)
})

t.test('ignores data before and after an archive', async t => {
  const { sandbox, unpack } = sandboxOf(t)
  const archive = zip({ name: 'a' })
  const front = Buffer.from('#!/bin/sh\nexit\n'.repeat(100))
  for (const whole of [
    Buffer.concat([front, archive]),
    Buffer.concat([archive, Buffer.from('behind')]),
    Buffer.concat([front, archive, Buffer.alloc(600)]),
  ]) {
    await unpack(whole)
    t.equal(readFileSync(`${sandbox}/a`, 'utf8'), 'here')
    rmSync(`${sandbox}/a`)
  }
})

t.test('rejects invalid and unsafe archives', async t => {
  const { unpack } = sandboxOf(t)
  const refused: readonly (readonly [Buffer, RegExp])[] = [
    [zip({ name: 'a', flags: 1 }), /'a' in the archive is encrypted/],
    [
      zip({ name: 'a', method: 14 }),
      /'a' in the archive uses the unsupported compression method 14/,
    ],
    [zip({ name: 'a', crc: 1 }), /'a' in the archive is damaged/],
    [zip({ name: 'a' }).subarray(0, 50), /not a zip archive, or truncated/],
    [zip({ name: 'a/../../b' }), /has an entry 'a\/\.\.\/\.\.\/b'/],
    [zip({ name: '..\\b', system: DOS }), /has an entry '\.\.\/b'/],
    [zip({ name: 'a', data: 'x'.repeat(1_000_001) }), /is larger than 1000000 bytes/],
    [
      zip({ name: 'l', mode: 0o120777, data: '/etc' }, { name: 'l/b' }),
      /leaves the sandbox through a symlink/,
    ],
  ]
  for (const [archive, why] of refused) await t.rejects(unpack(archive), why)
})
