// Archives of images as other tools write them, unpacked by the real tar(1).

import { existsSync, readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { unpackLayer } from '../../src/agent/containers/images/unpack.ts'
import { tarOf } from './image-files.ts'

const limits = { entries: 100, bytes: 1e6 }

const unpack = (archive: Readable, directory: string) =>
  unpackLayer(archive, { tar: 'tar', directory, style: 'list', limits })

/** As a slow server sends it. */
const byteByByte = (bytes: Buffer) => Readable.from([...bytes].map(byte => Buffer.from([byte])))

t.test("a hard link with its target's size has no data", async t => {
  const directory = t.testdir()
  const archive = tarOf([
    { name: 'target', data: 'twelve bytes' },
    { name: 'link', type: '1', link: 'target' },
    { name: 'after', data: 'the file behind the link' },
  ])
  // The second entry's header, with the size that some tools write there.
  const link = archive.subarray(1024, 1536)
  link.write('00000000014', 124)
  link.fill(' ', 148, 156)
  const sum = link.reduce((total, byte) => total + byte, 0)
  link.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148)
  await unpack(Readable.from([archive]), directory)
  t.equal(readFileSync(`${directory}/link`, 'utf8'), 'twelve bytes')
  t.equal(readFileSync(`${directory}/after`, 'utf8'), 'the file behind the link')
})

t.test('detects compression when bytes arrive one by one', async t => {
  const directory = t.testdir()
  const archive = gzipSync(tarOf([{ name: 'file', data: 'text' }]))
  await unpack(byteByByte(archive), directory)
  t.equal(readFileSync(`${directory}/file`, 'utf8'), 'text')
})

t.test('an archive of a few bytes is damaged, and one of zero bytes is empty', async t => {
  const directory = t.testdir()
  await t.rejects(unpack(byteByByte(Buffer.from('ab')), directory), { message: /it is truncated/ })
  await unpack(Readable.from([]), directory)
  t.notOk(existsSync(`${directory}/file`))
})
