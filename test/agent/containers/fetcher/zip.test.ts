// Zip archives from many tools: names, modes, and leading and trailing data.

import fs, {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { PassThrough, Readable } from 'node:stream'
import { crc32 } from 'node:zlib'
import t, { type Test } from 'tap'
import { copyToSandbox } from '../../../../src/agent/containers/fetcher/copy-to-sandbox.ts'
import { SandboxEntries } from '../../../../src/agent/containers/fetcher/sandbox-entries.ts'
import { parseUri } from '../../../../src/agent/containers/fetcher/uri.ts'
import { findZipBounds } from '../../../../src/agent/containers/fetcher/zip-bounds.ts'
import { tarOfZip } from '../../../../src/agent/containers/fetcher/zip.ts'
import { ByteReader } from '../../../../src/agent/containers/images/byte-reader.ts'
import { TarReader } from '../../../../src/agent/containers/images/tar-reader.ts'
import { padded } from '../../../../src/agent/containers/images/tar.ts'
import { opened, replace } from '../../fake-host.ts'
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
      await copyToSandbox(parseUri({ value: file }, { home: undefined }), file, where)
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
  const place = (offset: number, ...parts: Buffer[]) => findZipBounds(Buffer.concat(parts), offset)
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

/** The entries of a zip archive as the tar archive has them. Programs that decompress give `output`, and note their input. */
async function entriesOf(t: Test, archive: Buffer, output = '') {
  const path = `${t.testdirName}/a.zip`
  writeFileSync(path, archive)
  const inputs: PassThrough[] = []
  const start = (program: string) => {
    const [stdin, stdout] = [Object.assign(new PassThrough(), { program }), new PassThrough()]
    inputs.push(stdin)
    stdin.once('finish', () => stdout.write(output))
    return Object.assign(new PassThrough(), { stdin, stdout, stderr: new PassThrough(), kill() {} })
  }
  const tar = Buffer.concat(await Readable.from(tarOfZip(path, start as never)).toArray())
  const bytes = new ByteReader(Readable.from([tar]), () => {})
  const [reader, headers] = [new TarReader(bytes), []] as [TarReader, object[]]
  for (let header = await reader.next(); header; header = await reader.next()) {
    const { name, type, mode, size, linkName } = header
    headers.push([name, type, mode.toString(8), size, linkName])
    await bytes.pass(padded(size))
  }
  return { headers, inputs, tar }
}

t.test('converts zip entries without modes, with unusual names and with long links', async t => {
  t.testdir()
  const link = (length: number) => ({ name: 'l', mode: 0o120777, data: 'x'.repeat(length) })
  const { headers, tar } = await entriesOf(
    t,
    zip(
      { name: 'plain/', data: 'ignored' },
      { name: 'by mode', mode: 0o040700, data: '' },
      { name: 'empty', data: '' },
      { name: '\x81 unix' },
      { name: '\x81 flag', system: 0, flags: 0x800 },
      { name: 'mac\\os', system: 19, mode: 0o100600 },
      link(4_096),
    ),
  )
  t.strictSame(headers, [
    ['plain/', 'directory', '755', 0, ''],
    ['by mode', 'directory', '700', 0, ''],
    ['empty', 'file', '644', 0, ''],
    ['\x81 unix', 'file', '644', 4, ''],
    ['\x81 flag', 'file', '644', 4, ''],
    ['mac\\os', 'file', '600', 4, ''],
    ['l', 'symlink', '777', 0, 'x'.repeat(4_096)],
  ])
  t.ok(tar.subarray(-1_024).every(byte => byte === 0))
  await t.rejects(entriesOf(t, zip(link(4_097))), /^the link 'l' is too long$/)
  await t.rejects(
    entriesOf(t, zip({ name: 'x'.repeat(300), crc: 1 })),
    /^'x{200}' in the archive is damaged$/,
  )
  t.strictSame(opened(t.testdirName), [])
})

t.test('uses external commands for other zip methods, and verifies their output', async t => {
  t.testdir()
  const has = new Set(['bzip2', 'funzip'])
  const exists = replace(t, fs, 'existsSync', (path: string) => {
    const [, name] = /^\/.*bin\/(bzip2|funzip)$/.exec(path) ?? []
    return name === undefined ? exists(path) : has.has(name)
  })
  const [data, text] = ['BZh91AY&SY', 'ten bytes.']
  const packed = (method: number, crc = crc32(text)) => zip({ name: 'a', method, data, crc })
  const bzip = await entriesOf(t, packed(12), text)
  t.match(bzip.inputs, [{ program: 'bzip2' }])
  t.ok(bzip.tar.includes(text))
  const { inputs, tar } = await entriesOf(t, packed(9), text)
  const header = `PK\x03\x04\x15\0\0\0\x09${'\0'.repeat(21)}`
  t.strictSame([String(inputs[0]!.read()), tar.includes(text)], [header + data, true])
  await t.rejects(
    entriesOf(t, packed(9, crc32(`${text}!`)), `${text}!`),
    /'a' in the archive is damaged/,
  )
  await t.rejects(entriesOf(t, packed(14), text), { code: 'not_implemented' })
  has.delete('funzip')
  await t.rejects(entriesOf(t, packed(9), text), /unsupported compression method 9/)
})
