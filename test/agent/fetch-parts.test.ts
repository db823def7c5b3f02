// The fetcher's cache and the commands that fill a sandbox, with mocked servers and processes.

import fs, { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { PassThrough, Readable } from 'node:stream'
import { crc32, gzipSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { CacheSpace } from '../../src/agent/containers/fetcher/cache-space.ts'
import { download } from '../../src/agent/containers/fetcher/download.ts'
import { Fetcher } from '../../src/agent/containers/fetcher/fetcher.ts'
import { fetcherFlags } from '../../src/agent/containers/fetcher/flags.ts'
import { place } from '../../src/agent/containers/fetcher/placing.ts'
import { SandboxEntries } from '../../src/agent/containers/fetcher/sandbox-entries.ts'
import { startFetcher } from '../../src/agent/containers/fetcher/start.ts'
import { wantedOf } from '../../src/agent/containers/fetcher/uri.ts'
import { tarOfZip } from '../../src/agent/containers/fetcher/zip.ts'
import { ByteReader } from '../../src/agent/containers/images/byte-reader.ts'
import { TarReader } from '../../src/agent/containers/images/tar-reader.ts'
import { padded } from '../../src/agent/containers/images/tar.ts'
import type { WebClient } from '../../src/agent/containers/transfer/client.ts'
import { programAt } from '../../src/agent/machine/programs.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { silentLogger } from '../../src/base/log.ts'
import { sha256, tarOf } from './image-files.ts'
import { localRuntime, spawned } from './local-runtime.ts'
import { type Child, opened, PretendedMachine, replace, soon, turns } from './pretended-machine.ts'
import { zip } from './zip-files.ts'

const wanted = (value: string, more: object = {}) =>
  wantedOf({ value, ...more }, { home: '/home//' })
const CLEAN = { LC_ALL: 'C', PATH: '/usr/bin:/bin' }
const NEVER = AbortSignal.any([])

t.test('parses unusual URIs and rejects invalid ones', async t => {
  t.strictSame(wanted('a/b:c').source, { path: '/home/a/b:c' })
  t.strictSame(wanted('file:///localhost/a').source, { path: '/localhost/a' })
  t.match(wanted('HTTP://h.test/a').source, { url: { protocol: 'http:' } })
  const sum = '0'.repeat(64)
  for (const [value, more, why] of [
    ['file://localhostile/a', {}, /has no absolute path$/],
    ['gopher://h.test/a', {}, /ftps or file$/],
    ['s3://h.test/a', {}, /; use http, https, ftp, ftps or file\. Hadoop is not supported/],
    ["/a'b", {}, /contains NUL, a backslash or a single quote$/],
    ['/a', { output_file: 'b/./c' }, /not a relative path inside the sandbox$/],
    ['/a', { output_file: 'b\0' }, /not a relative path inside the sandbox$/],
    ['/a', { checksum: `xsha256:${sum}` }, /has the invalid checksum/],
    ['/a', { checksum: `sha256:${sum}x` }, /has the invalid checksum/],
  ] as const) {
    t.throws(() => wanted(value, more), why, `${value} ${JSON.stringify(more)}`)
  }
})

t.test('evicted and unknown files take no cache space', async t => {
  const space = new CacheSpace(10)
  space.touch('never')
  const gone = ['a', 'b', 'c'].map(key => space.admit(key, 10, () => false))
  t.strictSame([gone, space.usedBytes], [[[], ['a'], ['b']], 10])
})

t.test('the defaults are a stall timeout of one minute and a size limit of 10 GB', async t => {
  const parsed = parseFlags(fetcherFlags, { argv: [], env: {}, readFile: () => '' })
  if (!parsed.ok) throw new Error(parsed.errors.join())
  t.match(parsed.values, { fetcher_stall_timeout: 60_000, fetcher_size_limit: 10 * 2 ** 30 })
  const top = t.testdir({ cache: { me: { old: '' }, other: { kept: '' } } })
  const flags = { ...parsed.values, fetcher_cache_dir: `${top}/cache` }
  const counting: string[] = []
  startFetcher({
    flags,
    workDir: top,
    token: 'me',
    runtime: localRuntime(),
    log: silentLogger,
  } as never).measure({
    gauge: (name, _, more) =>
      void (typeof more === 'object' && more?.counts && counting.push(name)),
  })
  t.match(counting, { length: 2, 0: /succeeded$/, 1: /failed$/ })
  t.strictSame(
    ['me', 'other'].map(name => readdirSync(`${top}/cache/${name}`)),
    [[], ['kept']],
  )
})

/** A machine whose programs end at once as `behave` says, and a fetcher whose downloads a test fills. */
function fetching(t: Test) {
  const machine = new PretendedMachine(t)
  const directory = `${machine.top}/cache`
  const downloads: { path: string; body: PassThrough; signal: AbortSignal }[] = []
  const get = async (
    { pathname: path }: URL,
    { pace: { signal } }: { pace: { signal: AbortSignal } },
  ) => {
    const body = new PassThrough()
    downloads.push({ path, body, signal })
    signal.addEventListener('abort', () => body.destroy(new Error('ended')))
    return { status: 200, headers: {}, body }
  }
  const web = { get } as unknown as WebClient
  const limits = { cacheBytes: 10, limitBytes: 12, stallMs: 1_000 }
  const fetcher = spawned(
    new Fetcher({ directory, ...limits, home: undefined, web, log: silentLogger }),
  )
  const finish = (child: Child): void => void setImmediate(() => child.emit('close', 0))
  machine.onSpawn = finish
  const fetch = (name: string, more: object = {}, stop = NEVER) => {
    const uris = [{ value: `http://h.test/${name}`, cache: true, ...more }]
    const fetched = fetcher.fetch(
      { containerId: 'c', uris, sandbox: '/box', account: undefined },
      stop,
    )
    return fetched.then(
      () => 'fetched',
      ({ message }: Error) => message.split(': ').at(-1),
    )
  }
  const asked = async (count: number) => {
    await soon(() => downloads.length >= count, `there are ${count} downloads`)
    return downloads[count - 1]!
  }
  /** Fetches a file that is not in the cache. */
  const fresh = async (name: string, text: string, more?: object) => {
    const outcome = fetch(name, more)
    ;(await asked(downloads.length + 1)).body.end(text)
    return outcome
  }
  const files = (): string[] => readdirSync(directory).filter(name => name.startsWith('c'))
  return { machine, directory, downloads, finish, fetch, asked, fresh, files }
}

t.test('a file is not evicted while it is copied to a sandbox', async t => {
  const { machine, directory, downloads, finish, fetch, fresh, files } = fetching(t)
  t.equal(await fresh('a', '123456'), 'fetched')
  const [first] = files()
  machine.onSpawn = () => (machine.onSpawn = finish)
  const slow = fetch('a')
  await soon(() => machine.children.length === 2, 'the file is being copied')
  const own = readdirSync(directory).find(name => name.startsWith('f'))
  t.strictSame(
    [directory, `${directory}/${own}`].map(it => statSync(it).mode & 0o777),
    [0o711, 0o711],
  )
  t.equal(await fresh('b', '123456'), 'fetched')
  await soon(() => files().join() === first, 'the other file is not kept')
  finish(machine.children[1]!)
  await slow
  t.equal(await fresh('b', '123456'), 'fetched')
  await soon(() => files().length === 1 && files()[0] !== first, 'the old file has made room')
  t.equal(
    await fresh('b', '1', { checksum: sha256('1') }),
    'fetched',
    'another checksum is another file',
  )
  t.strictSame(
    downloads.map(({ path }) => path),
    ['/a', '/b', '/b', '/b'],
  )
  t.ok(
    downloads.every(({ signal }) => signal.aborted),
    'their connections are closed',
  )
})

t.test(
  'a download is aborted when all its fetches are cancelled, and can be restarted',
  async t => {
    const { fetch, asked, fresh, files, downloads } = fetching(t)
    const stop = new AbortController()
    const leaving = fetch('a', {}, stop.signal)
    const { signal } = await asked(1)
    t.equal(await fetch('a', {}, AbortSignal.abort()), 'The fetch was cancelled.')
    t.notOk(signal.aborted)
    stop.abort()
    t.equal(await leaving, 'The fetch was cancelled.')
    t.ok(signal.aborted)
    t.equal(await fresh('a', 'x'), 'fetched')
    t.strictSame([await fetch('a'), downloads.length], ['fetched', 2])
    t.equal(
      await fresh('large', 'x'.repeat(13)),
      'the file is larger than 12 bytes (--fetcher_size_limit)',
    )
    t.equal(await fresh('most', 'x'.repeat(12), { cache: false }), 'fetched')
    await soon(() => files().length === 1, 'nothing is left of the others')
  },
)

/** Has each program say this on its standard error, and end with this status. */
function ending(machine: PretendedMachine, code: number, said = ''): void {
  machine.onSpawn = child => {
    child.stdin.resume()
    child.stdout.end()
    child.stderr.end(said)
    Object.assign(child, { kill: () => {} })
    void turns().then(() => child.emit('close', code))
  }
}

t.test("a local file is read by a process of the task's user", async t => {
  const hasSetpriv = programAt('setpriv') !== undefined
  const machine = new PretendedMachine(t)
  const account = { uid: process.getuid!(), gid: process.getgid!(), groups: [5] }
  let count = 0
  const read = (of?: typeof account) =>
    download(
      wanted('/a'),
      `${machine.top}/${count++}`,
      of,
      { bytes: 9, stallMs: 9 } as never,
      NEVER,
    ).catch(({ message }) => message)
  ending(machine, 1, '\n')
  t.equal(await read(), "'/a' could not be fetched: cat exited with 1")
  ending(machine, 1, 'x'.repeat(10_000))
  t.match(await read(), /: x{1,1000}$/, 'long error output is truncated')
  ending(machine, 0)
  t.equal(await read(account), 0)
  const exists = replace(
    t,
    fs,
    'existsSync',
    (path: string) => !path.endsWith('/setpriv') && exists(path),
  )
  await read(account)
  const [own, , whole, plain] = machine.children.map(({ argv, options }) => [
    argv.slice(-3),
    Object.fromEntries(Object.entries(options).filter(([name]) => name !== 'signal')),
  ])
  const options = { env: CLEAN, cwd: '/', stdio: ['ignore', 'pipe', 'pipe'], killSignal: 'SIGKILL' }
  t.strictSame(own, [['cat', '--', '/a'], options])
  if (hasSetpriv) t.strictSame(whole, own, 'setpriv(1) takes the account')
  t.strictSame(plain, [['cat', '--', '/a'], { ...options, uid: account.uid, gid: account.gid }])
})

t.test('reports why a file could not be copied to the sandbox', async t => {
  const machine = new PretendedMachine(t, { file: gzipSync('x') })
  const limits = { entries: 9, bytes: 9 }
  const put = (name: string) => {
    const where = {
      sandbox: '/box',
      account: undefined,
      entries: new SandboxEntries(limits),
      limits,
    }
    return place(wanted('/a', { output_file: name }), `${machine.top}/file`, {
      ...where,
      stop: NEVER,
    }).then(
      () => machine.children.at(-1)!.argv.slice(4),
      ({ message }: Error) => message.slice(message.indexOf(': ') + 2),
    )
  }
  ending(machine, 0)
  t.strictSame(await put('d/e/ü'), [`${machine.top}/file`, 'd/e', 'ü', ''])
  t.strictSame(await put('d/e/a.gz.GZ'), ['d/e', 'a.gz'])
  t.strictSame(await put('a.gz'), ['.', 'a'])
  t.strictSame(
    machine.children
      .slice(0, 2)
      .map(({ options: { stdio, cwd, signal } }) => [stdio, cwd, signal === NEVER]),
    [
      [['ignore', 'ignore', 'pipe'], '/box', true],
      [['pipe', 'ignore', 'ignore'], '/box', true],
    ],
  )
  await t.rejects(
    place(wanted('/stdout.gz'), '', { entries: new SandboxEntries(limits) } as never),
    /log file/,
  )
  ending(machine, 3, '\n')
  t.equal(await put('a'), '/bin/sh exited with 3')
  t.equal(await put('a.gz'), 'failed to write the file (exit status 3)')
  ending(machine, 3, 'x'.repeat(10_000))
  t.match(await put('a'), /^x{1,1000}$/, 'long error output is truncated')
  machine.onSpawn = child => child.fail('ENOENT')
  t.equal(await put('a'), "command '/bin/sh' not found")
})

t.test('magic bytes take precedence over the file name', async t => {
  const top = t.testdir({ box: {} })
  const limits = { entries: 9, bytes: 9_999 }
  for (const [name, bytes] of [
    ['a.tar', zip({ name: 'zipped' })],
    ['b.tar', zip()],
    ['c.zip', tarOf([{ name: 'tarred', data: 'PK\x03\x04' }])],
    ['d.tar', tarOf([{ name: 'aPK\x03\x04' }])],
  ] as const) {
    writeFileSync(`${top}/${name}`, bytes)
    const where = { sandbox: `${top}/box`, account: undefined, entries: new SandboxEntries(limits) }
    await place(wanted(`/${name}`), `${top}/${name}`, { ...where, limits, stop: NEVER })
  }
  t.strictSame(readdirSync(`${top}/box`).toSorted(), ['aPK\x03\x04', 'tarred', 'zipped'])
  t.equal(readFileSync(`${top}/box/zipped`, 'utf8'), 'here')
  await soon(() => opened(top).length === 0, 'all files are closed')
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
