// Concurrent pulls and layer retention in the image store, with mocked registries.

import { getEventListeners } from 'node:events'
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { Readable } from 'node:stream'
import t, { type Test } from 'tap'
import type { RegistryRequest, Registry } from '../../../../src/agent/containers/images/source.ts'
import { ImageStore, type PullOptions } from '../../../../src/agent/containers/images/store.ts'
import { parseReference } from '../../../../src/agent/containers/spec/image-reference.ts'
import { silentLogger } from '../../../../src/base/log.ts'
import { sha256, tarOf } from './image-files.ts'
import { soon, stateOf } from '../../fake-host.ts'

const asRoot = { skip: process.getuid?.() === 0 ? false : 'only root can unpack images' }
const CONFIG = { entrypoint: [], cmd: ['/a'], env: [], workingDir: '', user: '' }

const layerOf = (name: string): Buffer => tarOf([{ name, data: name }])

/** A store whose registry has every image: each letter of its name is a layer. Layers come when `gate` lets them. */
async function storing(t: Test) {
  const top = t.testdir()
  const askings: RegistryRequest[] = []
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
  const get = (name: string, wish?: PullOptions) => store.get(parseReference(name), wish)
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
