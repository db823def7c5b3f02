// The provisioner, the store and the client of registries, each with stand-ins for the others.

import { EventEmitter, getEventListeners } from 'node:events'
import fs, {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { findImage } from '../../src/agent/containers/images/archive.ts'
import {
  byProgram,
  compressionOf,
  decompressed,
} from '../../src/agent/containers/images/compression.ts'
import { copyLayers } from '../../src/agent/containers/images/copy-layers.ts'
import { isUrl } from '../../src/agent/containers/images/flags.ts'
import { readGcConfig, watchImages } from '../../src/agent/containers/images/garbage.ts'
import { dockerRuntimeIsolator } from '../../src/agent/containers/images/isolator.ts'
import { readManifest } from '../../src/agent/containers/images/manifest.ts'
import { ImageProvisioner } from '../../src/agent/containers/images/provisioner.ts'
import { credentialsFor, parseChallenges } from '../../src/agent/containers/images/registry-auth.ts'
import { remoteOf, whyNoRegistryUrl } from '../../src/agent/containers/images/registry-url.ts'
import { httpRegistry } from '../../src/agent/containers/images/registry.ts'
import type { Asking, Registry } from '../../src/agent/containers/images/source.ts'
import { startProvisioner } from '../../src/agent/containers/images/start.ts'
import { ImageStore, type Wish } from '../../src/agent/containers/images/store.ts'
import { unpack } from '../../src/agent/containers/images/unpack.ts'
import { parseReference } from '../../src/agent/containers/spec/image-reference.ts'
import { emptyPlan } from '../../src/agent/containers/spec/launch-plan.ts'
import type { WebClient } from '../../src/agent/containers/transfer/client.ts'
import { collectingLogger, silentLogger } from '../../src/base/log.ts'
import { VirtualClock } from '../../src/sim/virtual-clock.ts'
import { flagsOf } from './flags.ts'
import { saveImage, sha256, tarOf } from './image-files.ts'
import { localRuntime, spawned } from './local-runtime.ts'
import { opened, PretendedTime, replace, soon, stateOf, turns } from './pretended-machine.ts'

const asRoot = { skip: process.getuid?.() === 0 ? false : 'only root can unpack images' }
const CONFIG = { entrypoint: [], cmd: ['/a'], env: [], workingDir: '', user: '' }
const imageOf = (name: string, more: object = {}) => ({
  type: 'DOCKER' as const,
  docker: { name, ...more },
})
const hex = (digit: string): string => digit.repeat(64)

/** A provisioner whose store has one image of the layers a, b and c, where b removes all below it. */
function provisioning(t: Test, backend: 'overlay' | 'copy' = 'overlay') {
  const layers = Object.fromEntries(['a', 'b', 'c'].map(it => [hex(it), { rootfs: { [it]: '' } }]))
  const top = t.testdir(layers)
  const log = collectingLogger()
  const told: unknown[][] = []
  const wishes: Wish[] = []
  const image = { name: 'i', layers: ['a', 'b', 'c'], config: CONFIG }
  const store = {
    isBroken: false,
    get: async (_: unknown, wish: Wish) => wishes.push(wish) && image,
    tree: async (name: string) => {
      told.push(['tree', name])
      if (store.isBroken) throw new Error('no marks')
      const opaques = name === 'b' ? [''] : []
      return { path: `${top}/${hex(name)}/rootfs`, whiteouts: [], opaques, implied: [] }
    },
    hold: (held: unknown) => told.push(['hold', held]),
    release: (held: unknown) => told.push(['release', held]),
    prune: async (kept: Set<string>) => told.push(['prune', ...kept]),
    close: async () => told.push(['close']),
  }
  const directory = `${top}/provisioner`
  const next = (more: object = {}) =>
    spawned(
      new ImageProvisioner({
        directory,
        backend,
        store: store as never,
        programs: { cp: 'cp', rm: 'rm' },
        log,
        ...more,
      }),
    )
  return { top, directory, log, told, wishes, image, store, next }
}

t.test('layers below an opaque root are omitted', async t => {
  const { top, directory, next, told, log, image, store } = provisioning(t)
  const provisioner = next()
  store.isBroken = true
  await t.rejects(provisioner.provision('broken', imageOf('i')), /no marks/)
  store.isBroken = false
  told.length = 0
  const at = `${directory}/containers/one/backends/overlay`
  t.strictSame(await provisioner.provision('one', imageOf('i')), {
    rootfs: `${at}/rootfses/0`,
    image: CONFIG,
    overlay: {
      directory: `${at}/scratch/0/links`,
      options: 'lowerdir=0:1,upperdir=../upper,workdir=../work',
    },
  })
  const links = ['0', '1'].map(name => readlinkSync(`${at}/scratch/0/links/${name}`))
  t.strictSame(links, [`${top}/${hex('c')}/rootfs`, `${top}/${hex('b')}/rootfs`])
  t.strictSame(log.messages('warn'), [])
  image.config = { ...CONFIG, user: 'app' }
  await provisioner.provision('two', imageOf('i'))
  t.equal(told.length, 3, 'the layers are read once')
  t.match(log.records, [
    { level: 'warn', fields: { container_id: 'two', image: 'i', user: 'app' } },
  ])
})

t.test('the copy backend needs no mount', async t => {
  const { directory, next } = provisioning(t, 'copy')
  const rootfs = `${directory}/containers/one/backends/copy/rootfses/0`
  t.strictSame(await next().provision('one', imageOf('i')), { rootfs, image: CONFIG })
  t.strictSame(
    ['a', 'b', 'c'].filter(name => existsSync(`${rootfs}/${name}`)),
    ['b', 'c'],
  )
})

t.test("passes an image's credentials, cache setting and cancellation to the store", async t => {
  const { next, wishes, store } = provisioning(t)
  const provisioner = next()
  const secret = (text: string) => ({ config: { value: { data: btoa(text) } } })
  await provisioner.provision('a', imageOf('i'))
  await provisioner.provision('b', { ...imageOf('i', secret('{"auths":{}}')), cached: false })
  provisioner.abandon('a')
  await turns()
  t.strictSame(
    wishes.map(({ mayBeKnown, config, signal }) => [mayBeKnown, config, signal!.aborted]),
    [
      [true, undefined, false],
      [false, { auths: {} }, false],
    ],
  )
  for (const [image, why] of [
    [imageOf('i', secret('{')), /credentials are not JSON/],
    [imageOf('i', { config: { reference: { name: 'x' } } }), /a reference to a secret/],
    [imageOf('i', { credential: { principal: 'x' } }), /'credential' is not supported/],
    [{ type: 'DOCKER' }, /does not support images of type DOCKER/],
    [{ ...imageOf('i'), type: 'APPC' }, /does not support images of type APPC/],
  ] as const) {
    await t.rejects(provisioner.provision('c', image), why)
  }
  store.get = (_, wish) => new Promise(() => wishes.push(wish))
  void provisioner.provision('waits', imageOf('i'))
  provisioner.abandon('waits')
  await turns()
  t.ok(wishes.at(-1)!.signal!.aborted)
})

t.test('recovery holds linked layers, even without an image record', async t => {
  const { directory, next, told, log } = provisioning(t)
  const before = next()
  for (const id of ['damaged', 'unmade']) await before.provision(id, imageOf('i'))
  const at = `${directory}/containers`
  writeFileSync(`${at}/damaged/image.json`, '{')
  const links = `${at}/damaged/backends/overlay/scratch/0/links`
  for (const [name, target] of [`/${hex('d')}/rootfs/below`, '/d/rootfs'].entries())
    symlinkSync(target, `${links}/x${name}`)
  rmSync(`${at}/unmade/backends`, { recursive: true })
  told.length = 0
  const provisioner = next({ excluded: ['always:1'], stopWatch: () => told.push(['stop']) })
  t.strictSame([...(await provisioner.recover(new Set(['damaged', 'unmade'])))], [])
  t.strictSame(told.splice(0), [
    ['hold', [`sha256:${hex('c')}`, `sha256:${hex('b')}`]],
    ['hold', []],
  ])
  t.match(log.records, [{ level: 'warn', fields: { container_id: 'damaged' } }])
  await provisioner.prune([imageOf('now')])
  await before.prune([])
  for (let i = 0; i < 2; i++) await provisioner.destroy('unmade')
  await provisioner.close()
  t.strictSame(told, [
    ['prune', 'always:1', 'now:latest'],
    ['prune'],
    ['release', []],
    ['stop'],
    ['close'],
  ])
})

t.test("docker/runtime applies the image's configuration unless it is ignored", async t => {
  const image = { entrypoint: ['/e'], cmd: ['c'], env: ['A=b'], workingDir: '/w', user: '' }
  const planned = async (ignores: boolean, config: object, root: object | undefined = {}) => {
    const plan = { ...emptyPlan(), root } as never as ReturnType<typeof emptyPlan>
    await dockerRuntimeIsolator(ignores).prepare(config as never, plan)
    return [plan.program?.argv, plan.env, plan.root]
  }
  const command = { shell: false }
  t.strictSame(await planned(false, { image, command }), [
    ['/e', 'c'],
    { A: 'b' },
    { workingDirectory: '/w' },
  ])
  t.strictSame(await planned(true, { image, command: { ...command, value: '/own' } }), [
    ['/own'],
    {},
    {},
  ])
  await t.rejects(planned(true, { image, command }), 'nothing says what runs')
  t.strictSame(await planned(false, { command }), [undefined, {}, {}])
  t.strictSame(await planned(false, { image, command }, null as never), [undefined, {}, null])
})

const layerOf = (name: string): Buffer => tarOf([{ name, data: name }])

/** A store whose registry has every image: each letter of its name is a layer. Layers come when `gate` lets them. */
async function storing(t: Test) {
  const top = t.testdir()
  const askings: Asking[] = []
  const streamed: string[] = []
  const source = {
    closed: 0,
    gate: async (_name: string): Promise<Buffer | undefined> => undefined,
  }
  const registry: Registry = {
    name: 'registry',
    find: async ({ name }, asking) => {
      askings.push(asking)
      const layers = name.split('').map(file => ({ file, diffId: sha256(layerOf(file)) }))
      return {
        manifest: async () => ({ config: CONFIG, layers }),
        stream: async file => {
          streamed.push(file)
          const bytes = await source.gate(file)
          return bytes && Readable.from([bytes])
        },
        close: async () => void source.closed++,
      }
    },
  }
  const programs = { tar: 'tar', sync: 'true', rm: 'rm' }
  const open = () =>
    ImageStore.open({
      directory: top,
      registry,
      style: 'list',
      architecture: 'amd64',
      programs,
      log: silentLogger,
    })
  const store = await open()
  const get = (name: string, wish?: Wish) => store.get(parseReference(name), wish)
  return { top, askings, streamed, source, store, open, get }
}

t.test('unpacks four layers concurrently, and aborts the pull at the first failure', async t => {
  const { source, streamed, askings, get, store, top } = await storing(t)
  for (let round = 0; round < 2; round++) {
    const gates: (() => void)[] = []
    source.gate = () => new Promise(resolve => gates.push(() => resolve(undefined)))
    const failure = get('abcde').catch(({ message }) => message)
    await soon(() => streamed.length === 4, 'four are asked for')
    t.equal(readdirSync(`${top}/staging`).length, 4)
    t.notOk(askings[round]!.stop.aborted)
    const [first] = streamed
    gates.shift()!()
    await soon(() => streamed.length === 5, 'the fifth has its turn')
    t.strictSame([await stateOf(failure), askings[round]!.stop.aborted], ['pending', true])
    for (const go of gates) go()
    t.equal(await failure, `the image has no file '${first}'`)
    t.strictSame([source.closed, readdirSync(`${top}/staging`)], [round + 1, []])
    streamed.length = 0
  }
  await store.close()
})

t.test(
  'only requests with the same credentials share a pull, and closing the store aborts it',
  async t => {
    const { source, streamed, askings, get, store } = await storing(t)
    let go = (): void => {}
    source.gate = () => new Promise(resolve => (go = () => resolve(undefined)))
    const { signal } = new AbortController()
    const wishes = [{ signal }, {}, { config: 1 }, { config: 1 }, { config: 2 }]
    const all = Promise.all(wishes.map(wish => get('a', wish).catch(({ message }) => message)))
    await t.rejects(get('a', { signal: AbortSignal.abort() }), /cancelled/)
    await soon(() => streamed.length > 0, 'the layer is asked for')
    t.strictSame(
      askings.map(({ config, stop }) => [config, stop.aborted]),
      [
        [undefined, false],
        [1, false],
        [2, false],
      ],
    )
    await store.close()
    go()
    t.strictSame((await all).slice(1, 3), [
      "the image has no file 'a'",
      'The launch was cancelled.',
    ])
    t.strictSame([streamed, getEventListeners(signal, 'abort')], [['a'], []])
  },
)

t.test(
  'a layer is retained until its last user releases it, and an image needs all its layers',
  asRoot,
  async t => {
    const { source, get, store, open, top } = await storing(t)
    source.gate = async name => layerOf(name === 'x' ? 'other' : name)
    await t.rejects(get('x'), /^a layer of the image has the digest sha256:\w+ instead of sha256:/)
    const { layers } = await get('ab')
    await get('ab')
    await get('b')
    await store.close()
    store.release(layers)
    rmSync(dirname(store.layerPath(layers[0]!)), { recursive: true })
    const next = await open()
    t.strictSame(
      [next.images.map(({ name }) => name), readdirSync(`${top}/images`).length],
      [['b:latest'], 1],
    )
    const held = layers.slice(1)
    writeFileSync(`${next.layerPath(held[0]!)}/../marks.json`, '{"whiteouts":[],"opaques":[]}')
    t.strictSame((await next.tree(held[0]!)).implied, [], 'a layer of an older agent')
    for (let i = 0; i < 2; i++) next.hold(held)
    next.release(held)
    t.equal(await next.prune(new Set()), 0)
    next.release(held)
    t.equal(await next.prune(new Set()), 1)
    await next.close()
    mkdirSync(`${top}/layers/list/x`)
    rmSync(`${top}/images`, { recursive: true })
    writeFileSync(`${top}/images`, '')
    for (let i = 0; i < 2; i++)
      await t.rejects(open(), { code: 'ENOTDIR' }, 'the lock is given back')
  },
)

t.test('the provisioner times its pulls, and prunes when the disk is full', asRoot, async t => {
  const top = t.testdir({ images: {} })
  for (const name of ['kept', 'other'])
    saveImage(`${top}/images`, `${name}:1`, { layers: [layerOf(name)] })
  const disk = { blocks: 0, bavail: 0 }
  replace(t, fs.promises, 'statfs', async () => disk)
  const [clock, timings] = [new VirtualClock(), [] as string[]]
  const gc = { image_disk_headroom: 0.25, excluded_images: [imageOf('kept:1')] }
  const flags = flagsOf(
    '--image_providers=docker',
    '--image_provisioner_backend=copy',
    `--docker_registry=${top}/images`,
    `--docker_store_dir=${top}/own`,
    `--image_gc_config=${JSON.stringify(gc)}`,
  )
  const stored = () => readdirSync(`${top}/own/images`).length
  const metrics = { timing: (name: string) => ({ record: () => void timings.push(name) }) }
  const runtime = localRuntime()
  const rest = {
    workDir: top,
    web: {} as WebClient,
    metrics,
    runtime: { clock, spawn: runtime.spawn.bind(runtime) },
    log: silentLogger,
  }
  const provisioner = (await startProvisioner({ flags, ...rest }))!
  await t.rejects(provisioner.provision('none', imageOf('none')))
  for (const name of ['kept', 'other']) {
    await provisioner.provision(name, imageOf(`${name}:1`))
    await provisioner.destroy(name)
  }
  t.match(timings.at(-1), /image_pull_ms$/)
  t.equal(readdirSync(`${top}/own/layers/list`).length, 2)
  for (const [blocks, bavail, left] of [
    [0, 0, 2],
    [100, 25, 2],
    [100, 24, 1],
  ] as const) {
    Object.assign(disk, { blocks, bavail })
    await clock.advance(3_600_000)
    await soon(() => clock.pending === 1, 'the next look is planned')
    t.equal(stored(), left, `${bavail} of ${blocks} blocks are free`)
  }
  await provisioner.prune([])
  await provisioner.close()
  t.strictSame([stored(), clock.pending], [1, 0])
})

t.test('disk checks continue after a failure, and stop on close', async t => {
  const clock = new VirtualClock()
  let looks = 0
  const usage = async (): Promise<number> => {
    if (++looks === 2) stop()
    throw new Error('no disk')
  }
  const stop = watchImages({
    config: readGcConfig({}),
    clock,
    usage,
    prune: async () => 0,
    log: silentLogger,
  })
  await clock.advance(10 * 3_600_000)
  t.equal(looks, 2)
})

/** A registry whose web client answers as a test says. Nothing is sent anywhere. */
function asking(url: string, config?: unknown) {
  type Given = { status?: number; headers?: object; body?: string }
  const asked: {
    url: string
    accept: unknown
    authorization: unknown
    check: (url: URL) => void
  }[] = []
  const answers: Given[] = []
  const bodies: Readable[] = []
  const web = {
    without: () => web,
    get: async (
      at: URL,
      {
        headers,
        authorization,
        check,
      }: { headers: { accept?: string }; authorization: unknown; check: () => void },
    ) => {
      asked.push({ url: at.href, accept: headers.accept, authorization, check })
      const { status = 200, body = '', headers: given = {} } = answers.shift() ?? { status: 404 }
      bodies.push(Readable.from([Buffer.from(body)]))
      return { status, text: String(status), headers: given, body: bodies.at(-1) }
    },
  }
  const registry = httpRegistry({ url, web: web as unknown as WebClient, config })
  const find = async (own?: unknown) =>
    (await registry.find(parseReference('app:1'), { stop: AbortSignal.any([]), config: own }))!
  const challenge = (text: string): Given => ({
    status: 401,
    headers: { 'www-authenticate': text },
  })
  return { asked, answers, bodies, find, challenge }
}

t.test("requests a token with the image's credentials, or else the agent's", async t => {
  const time = new PretendedTime(t)
  const auths = (host: string, login: string) => ({ auths: { [host]: { auth: btoa(login) } } })
  const { asked, answers, bodies, find, challenge } = asking(
    'https://r.test',
    auths('r.test', 'agent:x'),
  )
  const bearer = challenge('Basic, Bearer realm="https://t.test/token",scope="all"')
  for (const [own, login] of [
    [auths('r.test', 'own:x'), 'own:x'],
    [auths('other.test', 'own:x'), 'agent:x'],
  ] as const) {
    answers.push(bearer, { body: '{"token":"t"}' }, { status: 401 })
    await t.rejects((await find(own)).manifest('amd64'), { code: 'forbidden' })
    const [first, token, second] = asked.splice(0)
    t.match(token, { url: /^https:\/\/t\.test\/token\?scope=all$/, accept: 'application/json' })
    t.strictSame(
      [token!.authorization, second!.authorization],
      [`Basic ${btoa(login)}`, 'Bearer t'],
    )
    t.match(first!.accept, /oci\.image\.index.*docker\.distribution\.manifest\.v2/)
    t.doesNotThrow(() => first!.check(new URL('https://elsewhere.test')))
    t.throws(
      () => first!.check(new URL('http://elsewhere.test')),
      /redirects to 'elsewhere.test' without TLS/,
    )
  }
  for (const [given, why] of [
    [[bearer, { body: 'token' }], /^the token of 't.test' is not JSON$/],
    [[bearer, { status: 500 }], /failed to get a token/],
    [[challenge('Negotiate')], /scheme is not supported$/],
    [[{ status: 401 }], /scheme is not supported$/],
    [[challenge('Negotiate, Basic'), { status: 416 }], /failed to download .*: HTTP 416$/],
  ] as const) {
    answers.push(...given)
    await t.rejects((await find()).manifest('amd64'), why)
  }
  await t.rejects((await find()).stream('sha256:0'), { code: 'not_found' })
  t.ok(
    bodies.every(({ destroyed }) => destroyed),
    'no answer stays open',
  )
  t.strictSame(time.due, [])
})

t.test('a layer is limited to the size in its manifest', async t => {
  const { asked, answers, find } = asking('http://r.test')
  const config = JSON.stringify({
    rootfs: { type: 'layers', diff_ids: [sha256('a'), sha256('b')] },
  })
  const layers = [
    { digest: sha256('four'), size: 4 },
    { digest: sha256('seven'), size: 4 },
  ]
  answers.push(
    { body: JSON.stringify({ config: { digest: sha256(config) }, layers }) },
    { body: config },
  )
  const image = await find()
  await image.manifest('amd64')
  t.match(asked[1], { url: `http://r.test/v2/app/blobs/${sha256(config)}`, accept: '*/*' })
  t.doesNotThrow(() => asked[0]!.check(new URL('http://elsewhere.test')))
  const read = async (body: string): Promise<string> => {
    answers.push({ body })
    return (await (await image.stream(sha256(body)))!.toArray()).join('')
  }
  t.equal(await read('four'), 'four')
  await t.rejects(read('seven'), { code: 'too_large' })
})

t.test('parses registry names, and challenges with spaces', async t => {
  const baseOf = (host: string) => remoteOf({ name: `${host}/a` }, 'http://usual.test//').base
  for (const host of ['localhost:5000', '127.10.20.30']) t.equal(baseOf(host), `http://${host}`)
  for (const host of ['my.localhost', 'localhost.test', '127.0.0.1.test', '127.x.y.z']) {
    t.equal(baseOf(host), `https://${host}`)
  }
  t.equal(baseOf('team'), 'http://usual.test')
  t.equal(remoteOf({ name: 'app.v2' }, 'http://usual.test').repository, 'app.v2')
  for (const url of ['xhttp://r.test', 'httpss://r.test'])
    t.match(whyNoRegistryUrl(url), /not an http or https URL/)
  t.strictSame(['http://r', '/images/a://b'].map(isUrl), [true, false])
  const auth = btoa('a:b')
  t.equal(credentialsFor({ auths: { 'r.http://test': { auth } } }, 'r.test'), undefined)
  t.strictSame(parseChallenges('  Bearer  a  =  1 ,, b=2, X'), [
    { scheme: 'bearer', params: { a: '1', b: '2' } },
    { scheme: 'x', params: {} },
  ])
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

t.test('detects compression only at the start of a file', async t => {
  const nameOf = (text: string) => compressionOf(Buffer.from(text, 'latin1'))?.name
  const starts = [
    '\x1f\x8b\x08',
    'BZh91AY&SY',
    'BZh1\x17rE8P\x90',
    '\xfd7zXZ\0',
    '\x28\xb5\x2f\xfd',
    'P*M\x18',
  ]
  t.strictSame(starts.map(nameOf), ['gzip', 'bzip2', 'bzip2', 'xz', 'zstd', 'zstd'])
  for (const start of starts) t.equal(nameOf(`x${start}`), undefined)
  const exists = replace(
    t,
    fs,
    'existsSync',
    (path: string) => !path.endsWith('/xz') && exists(path),
  )
  const archive = Readable.from([Buffer.from(`${starts[3]} and more`, 'latin1')], {
    objectMode: false,
  })
  await t.rejects(
    decompressed(archive, () => program() as never, 'it'),
    {
      code: 'not_found',
      message: "it is compressed with xz, but the command 'xz' is not installed on the agent",
    },
  )
})

/** A program that a test speaks for. It ends when it is killed. */
function program() {
  const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()]
  const child = Object.assign(new EventEmitter(), {
    stdin,
    stdout,
    stderr,
    isKilled: false,
    end: async (code: number | null, said = '') => {
      stdout.end()
      stderr.end(said)
      await turns()
      stdin.destroy()
      child.emit('close', code)
    },
    kill: () => {
      child.isKilled = true
      setImmediate(() => child.emit('close', null))
    },
  })
  return child
}

t.test('decompression fails if the command or its input fails', async t => {
  const outcome = async (code: number, said: string, failure?: Error): Promise<string> => {
    const [child, archive] = [program(), new PassThrough()]
    const reading = Readable.from(byProgram(archive, () => child as never, 'xz')).toArray()
    const why = reading.then(
      () => 'fine',
      ({ message }) => message,
    )
    await turns()
    if (failure) archive.destroy(failure)
    await child.end(code, said)
    await why
    t.ok(child.isKilled)
    return why
  }
  t.equal(await outcome(0, 'a warning'), 'fine')
  t.equal(await outcome(1, '\n'), 'xz exited with 1')
  t.equal(await outcome(1, ` ${'x'.repeat(400)}`), 'x'.repeat(299))
  t.equal(await outcome(0, '', new Error('cut')), 'cut')
})

t.test('reports the error output of tar(1), and closes the archive', async t => {
  const failure = async (sizeBytes: number, said: string): Promise<string> => {
    const child = program()
    const bytes = tarOf(['a', 'b'].map(name => ({ name, data: Buffer.alloc(sizeBytes) })))
    const archive = new PassThrough()
    archive.write(bytes)
    const limits = { entries: 9, bytes: 2 ** 20 }
    const unpacking = unpack(archive, {
      start: () => child as never,
      tar: ['tar'],
      entries: { take: header => header },
      limits,
      what: 'it',
    }).catch(({ message }) => message)
    await turns()
    await child.end(2, said)
    await unpacking
    t.ok(archive.destroyed && child.isKilled)
    return unpacking
  }
  t.equal(await failure(1, ''), 'it could not be unpacked: tar exited with 2')
  t.equal(await failure(2 ** 17, 'one\ntwo\n'), 'it could not be unpacked: tar ended (one; two)')
  t.match(await failure(1, 'x'.repeat(600)), /\(x{500}\)$/)
})

t.test('whiteouts remove files of lower layers, but not of their own', async t => {
  const top = t.testdir({
    one: { a: { b: { gone: '', stays: '' }, full: { old: '' }, file: {} }, first: '' },
    two: { a: { full: { new: '' }, file: 'x', b: { added: '' } } },
    root: {},
  })
  const layers = [
    { path: `${top}/one`, whiteouts: [], opaques: [] },
    {
      path: `${top}/two`,
      whiteouts: ['a/b/gone', 'a/none', 'none/x'],
      opaques: ['a/full', 'first'],
    },
  ]
  await copyLayers(layers, `${top}/root`, `${top}/aside`, { cp: 'cp', rm: 'rm' })
  const names = readdirSync(`${top}/root`, { recursive: true, encoding: 'utf8' }).toSorted()
  t.strictSame(names, [
    'a',
    'a/b',
    'a/b/added',
    'a/b/stays',
    'a/file',
    'a/full',
    'a/full/new',
    'first',
  ])
  t.strictSame(
    [statSync(`${top}/root/a/file`).isFile(), readFileSync(`${top}/root/a/file`, 'utf8')],
    [true, 'x'],
  )
})
