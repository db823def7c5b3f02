// Finding and reading images in a directory of archives and OCI layouts.

import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { directoryRegistry, findImage } from '../../../../src/agent/containers/images/archive.ts'
import { readManifest } from '../../../../src/agent/containers/images/manifest.ts'
import { parseReference } from '../../../../src/agent/containers/spec/image-reference.ts'
import { tarOf, sha256 } from './image-files.ts'
import { opened, soon } from '../../fake-host.ts'

async function textOf(stream: Readable | undefined) {
  if (!stream) return undefined
  const chunks: Buffer[] = []
  for await (const chunk of stream) chunks.push(chunk as Buffer)
  return Buffer.concat(chunks).toString()
}

const open = async (t: Test, directory: string, name = 'a:1') => {
  const files = await findImage(directory, parseReference(name))
  if (!files) throw new Error(`there is no ${name}`)
  t.teardown(() => files.close())
  const read = async (file: string, maxBytes = 100) =>
    (await files.read(file, maxBytes))?.toString()
  return { read, stream: async (file: string) => textOf(await files.stream(file)) }
}

t.test('an archive takes precedence over a directory of the same name', async t => {
  const top = t.testdir({
    'a:1': { 'oci-layout': 'layout' },
    'b:1': { 'manifest.json': 'dir' },
    'c:1': { other: 'x', 'oci-layout': {} },
    'd:1.tar': { 'oci-layout': 'a directory' },
    team: { 'e:1': { 'oci-layout': 'e' } },
  })
  writeFileSync(`${top}/a:1.tar`, tarOf([{ name: 'file', data: 'archive' }]))
  writeFileSync(`${top}/f:1`, tarOf([{ name: 'file', data: 'bare' }]))
  t.equal(await (await open(t, top)).read('file'), 'archive')
  t.equal(await (await open(t, top, 'b:1')).read('manifest.json'), 'dir')
  t.equal(await (await open(t, top, 'team/e:1')).read('oci-layout'), 'e')
  t.equal(await (await open(t, top, 'f:1')).read('file'), 'bare')
  for (const name of ['c:1', 'd:1', 'none']) {
    t.equal(await findImage(top, parseReference(name)), undefined, name)
  }
  const registry = directoryRegistry(top)
  const asking = { stop: AbortSignal.any([]) }
  t.equal(registry.name, top)
  t.equal(await registry.find(parseReference('none'), asking), undefined)
  const found = await registry.find(parseReference('a:1'), asking)
  t.equal(await textOf(await found!.stream('file')), 'archive')
  await found!.close()
  await t.rejects(async () => textOf(await found!.stream('file')), 'it is closed')
})

t.test('reads files of an archive in place, and follows its links', async t => {
  const top = t.testdir({})
  const entries = [
    { name: './one', data: 'first' },
    { name: 'dir/two', data: 'second' },
    { name: 'dir/near', type: '2', link: 'two' },
    { name: 'up', type: '2', link: 'dir/../one' },
    { name: 'dir/hard', type: '1', link: 'one' },
    { name: 'l1', type: '2', link: 'up' },
    { name: 'l2', type: '2', link: 'l1' },
    { name: 'l3', type: '2', link: 'l2' },
    { name: 'out', type: '2', link: '/etc/passwd' },
    { name: 'empty', data: '' },
    { name: 'pipe', type: '6' },
  ]
  writeFileSync(`${top}/a:1.tar`, tarOf(entries))
  const { read, stream } = await open(t, top)
  const cases: [string, string | undefined][] = [
    ['one', 'first'],
    ['/one', 'first'],
    ['dir/two', 'second'],
    ['dir/near', 'second'],
    ['up', 'first'],
    ['dir/hard', 'first'],
    ['l2', 'first'],
    ['l3', undefined],
    ['out', undefined],
    ['pipe', undefined],
    ['none', undefined],
  ]
  for (const [name, text] of cases) {
    t.equal(await read(name), text, name)
    t.equal(await stream(name), text, name)
  }
  t.equal(await read('one', 5), 'first')
  await t.rejects(read('one', 4), {
    code: 'too_large',
    message: "the image's 'one' is larger than 4 bytes",
  })
  t.equal(await read('empty'), '')
  await t.rejects(stream('empty'), /'empty' is empty$/)
})

t.test('rejects archives that cannot be read in place', async t => {
  const top = t.testdir({})
  const whole = tarOf([{ name: 'one', data: 'x'.repeat(600) }])
  const put = (name: string, bytes: Buffer) => writeFileSync(`${top}/${name}:1.tar`, bytes)
  put('gzip', gzipSync(whole))
  put('cut', whole.subarray(0, 1024))
  put('header', whole.subarray(0, 300))
  put('exact', whole.subarray(0, 512 + 1024))
  await t.rejects(open(t, top, 'gzip:1'), /is compressed with gzip; decompress it/)
  await t.rejects(open(t, top, 'cut:1'), /it is truncated$/)
  await t.rejects(open(t, top, 'header:1'), /it is truncated$/)
  const exact = await open(t, top, 'exact:1')
  t.equal((await exact.read('one', 600))?.length, 600, 'an archive without an end')
})

t.test('file names cannot escape a layout', async t => {
  const top = t.testdir({
    'a:1': { 'oci-layout': 'x', dir: { file: 'inside' } },
    secret: 'outside',
  })
  const layout = `${top}/a:1`
  symlinkSync('dir/file', `${layout}/link`)
  symlinkSync('../secret', `${layout}/out`)
  mkdirSync(`${top}/a:1x`)
  writeFileSync(`${top}/a:1x/file`, 'beside')
  symlinkSync('../a:1x/file', `${layout}/beside`)
  execFileSync('mkfifo', [`${layout}/pipe`])
  const { read, stream } = await open(t, top)
  for (const name of ['dir/file', 'link']) {
    t.equal(await read(name), 'inside')
    t.equal(await stream(name), 'inside')
  }
  for (const name of ['out', 'beside', 'dir', 'pipe', 'none', 'dir/../link', './link', '/link']) {
    t.equal(await read(name), undefined, name)
    t.equal(await stream(name), undefined, name)
  }
  t.equal(await read('link', 6), 'inside')
  await t.rejects(read('link', 5), { code: 'too_large' })
})

t.test('compares names in an index without default prefixes', async t => {
  const files = new Map<string, string>()
  const blob = (json: object) => {
    const digest = sha256(JSON.stringify(json))
    files.set(`blobs/${digest.replace(':', '/')}`, JSON.stringify(json))
    return { digest }
  }
  const image = (name: string, cmd = name) => {
    const config = blob({
      config: { Cmd: [cmd] },
      rootfs: { type: 'layers', diff_ids: [sha256('')] },
    })
    return {
      ...blob({ config, layers: [config] }),
      annotations: { 'io.containerd.image.name': name },
    }
  }
  const read = async (name: string) => (files.has(name) ? Buffer.from(files.get(name)!) : undefined)
  const taken = (name: string) =>
    readManifest({ read }, parseReference(name), 'amd64').then(
      ({ config }) => config.cmd[0],
      ({ message }) => message.split(': ').at(-1),
    )
  const names = ['index.docker.io/a:1', 'x/library/b:1', 'x/localhost/c:1', 'localhost/d:1']
  const windows = { ...image('a:1', 'windows'), platform: { os: 'windows', architecture: 'amd64' } }
  const manifests = [windows, ...names.map(name => image(name)), image('d:1', 'second')]
  files.set('index.json', JSON.stringify({ manifests }))
  const none = 'its index contains several manifests, but none with this name'
  t.strictSame(await Promise.all(['a:1', 'x/b:1', 'x/c:1', 'd:1'].map(taken)), [
    names[0],
    none,
    none,
    names[3],
  ])
  const saved = (Config: string) =>
    files.set('manifest.json', JSON.stringify([{ Config, Layers: [] }]))
  saved('x'.repeat(1_024))
  t.equal(await taken('a'), `it has no file '${'x'.repeat(200)}'`)
  for (const name of ['x'.repeat(1_025), 'x\0', '\0x']) {
    saved(name)
    t.match(await taken('a'), /'manifest.json' is invalid/)
  }
})

t.test('closes image files, also invalid ones', async t => {
  const top = t.testdir({ 'a:1': { 'oci-layout': 'x', dir: {} }, 'b:1.tar': gzipSync('x') })
  await t.rejects(findImage(top, parseReference('b:1')), /compressed with gzip/)
  const files = (await findImage(top, parseReference('a:1')))!
  await files.read('dir', 9)
  await files.read('oci-layout', 9)
  await (await files.stream('oci-layout'))!.toArray()
  await soon(() => opened(top).length === 0, 'all are closed')
  t.pass()
})
