// Selecting an image from the output of docker, podman, skopeo, buildah and buildkit.

import { execFileSync } from 'node:child_process'
import { Readable } from 'node:stream'
import t from 'tap'
import { decompressed } from '../../../../src/agent/containers/images/compression.ts'
import { readManifest } from '../../../../src/agent/containers/images/manifest.ts'
import { parseReference } from '../../../../src/agent/containers/spec/image-reference.ts'
import { programAt } from '../../../../src/agent/machine/programs.ts'
import { spawnPiped } from '../../../../src/agent/machine/processes/spawn-piped.ts'
import { sha256 } from './image-files.ts'

/** The files of an image by their names, as JSON. */
class Files {
  readonly #files = new Map<string, string>()

  put(name: string, json: unknown): void {
    this.#files.set(name, JSON.stringify(json))
  }

  blob(json: unknown, name = (digest: string) => `blobs/${digest.replace(':', '/')}`) {
    const digest = sha256(JSON.stringify(json))
    this.put(name(digest), json)
    return { digest, size: JSON.stringify(json).length }
  }

  read(name: string): Promise<Buffer | undefined> {
    const text = this.#files.get(name)
    return Promise.resolve(text === undefined ? undefined : Buffer.from(text))
  }

  /** A manifest of an image whose program is `cmd`. */
  image(cmd: string, more: object = {}, name?: (digest: string) => string) {
    const diffIds = [sha256(cmd)]
    const config = {
      os: 'linux',
      config: { Cmd: [cmd] },
      rootfs: { type: 'layers', diff_ids: diffIds },
    }
    const layer = { mediaType: 'application/vnd.oci.image.layer.v1.tar', digest: sha256(cmd) }
    return { schemaVersion: 2, config: this.blob({ ...config, ...more }, name), layers: [layer] }
  }
}

const LINUX = { platform: { os: 'linux', architecture: 'amd64' } }
const ARM = { platform: { os: 'linux', architecture: 'arm64' } }
const ATTESTATION = { platform: { os: 'unknown', architecture: 'unknown' } }
const named = (name: string) => ({ annotations: { 'org.opencontainers.image.ref.name': name } })

const taken = async (files: Files, name: string): Promise<string | undefined> =>
  (await readManifest(files, parseReference(name), 'amd64')).config.cmd[0]

t.test('follows nested platform indexes with attestations', async t => {
  const files = new Files()
  const inner = files.blob({
    manifests: [
      { ...files.blob(files.image('attestation')), ...ATTESTATION },
      { ...files.blob(files.image('arm')), ...ARM },
      { ...files.blob(files.image('ours')), ...LINUX },
    ],
  })
  files.put('index.json', { manifests: [inner] })
  t.equal(await taken(files, 'a:1'), 'ours')
  const here = files.blob(files.image('first'))
  const other = { ...files.blob(files.image('attestation')), ...ATTESTATION }
  files.put('index.json', { manifests: [other, { ...here, ...LINUX }, { ...inner, ...ARM }] })
  t.equal(await taken(files, 'a:1'), 'first', 'platforms in the index itself')
  files.put('index.json', { manifests: [{ ...here, ...ARM }] })
  await t.rejects(taken(files, 'a:1'), /no manifest for linux\/amd64/)
})

t.test('selects among several tags', async t => {
  const files = new Files()
  const [one, two] = ['one', 'two'].map(cmd => files.blob(files.image(cmd)))
  const manifests = [
    { ...one, ...named('docker.io/library/a:1') },
    { ...two, ...named('2') },
  ]
  files.put('index.json', { manifests })
  t.equal(await taken(files, 'a:1'), 'one')
  t.equal(await taken(files, 'a:2'), 'two')
  await t.rejects(taken(files, 'a:3'), /contains several manifests, but none with this name/)
  files.put('index.json', { manifests: [one, { ...one, ...named('x') }] })
  t.equal(await taken(files, 'a:3'), 'one', 'one image under two names')
  const image = (cmd: string, ...tags: string[]) => {
    const { config } = files.image(cmd)
    return { Config: `blobs/${config.digest.replace(':', '/')}`, RepoTags: tags, Layers: ['l'] }
  }
  files.put('manifest.json', [image('three', 'localhost/a:3', 'a:4'), image('five', 'a:5')])
  t.equal(await taken(files, 'a:3'), 'three')
  t.equal(await taken(files, 'docker.io/library/a:5'), 'five')
})

t.test("reads a directory of skopeo's transport dir:", async t => {
  const files = new Files()
  files.put(
    'manifest.json',
    files.image('dir', {}, digest => digest.replace('sha256:', '')),
  )
  t.equal(await taken(files, 'a:1'), 'dir')
})

t.test('rejects invalid and unsupported images', async t => {
  const refuse = async (manifest: object, files: Files, why: RegExp): Promise<void> => {
    files.put('index.json', { manifests: [files.blob(manifest)] })
    await t.rejects(taken(files, 'a:1'), why)
  }
  const files = new Files()
  const { layers, ...image } = files.image('x')
  const [layer] = layers
  const secret = { ...layer, mediaType: `${layer!.mediaType}+gzip+encrypted` }
  await refuse({ ...image, layers: [secret] }, files, /its layers are encrypted/)
  await refuse(
    files.image('x', { os: 'windows' }),
    files,
    /it is for the operating system 'windows'/,
  )
  await refuse({ schemaVersion: 1, fsLayers: [{}] }, files, /schema 1 is not supported/)
  const empty = { rootfs: { type: 'layers', diff_ids: [] } }
  const config = files.blob(empty)
  await refuse({ config, layers: [] }, files, /it has no layers$/)
  await refuse({ config, layers: 'many' }, files, /^the image's 'sha256:\w+' is invalid/)
  const loop = files.blob({ manifests: [{ ...files.blob({}), ...ARM }] })
  await refuse({ manifests: [{ ...loop, ...LINUX }] }, files, /no manifest for linux\/amd64$/)
  let deep: object = files.image('deep')
  for (let i = 0; i < 4; i++) deep = { manifests: [files.blob(deep)] }
  await refuse(deep, files, /its indexes are nested too deeply$/)
  files.put('index.json', { manifests: [{ digest: sha256('elsewhere') }] })
  await t.rejects(taken(files, 'a:1'), /it has no file 'blobs\/sha256\/\w+'$/)
  files.put('index.json', { manifests: [{ digest: 'sha1:0' }] })
  await t.rejects(taken(files, 'a:1'), /'index.json' is invalid at 'manifests.0.digest'/)
  const broken = { read: async () => Buffer.from('{') }
  await t.rejects(
    readManifest(broken, parseReference('a'), 'amd64'),
    /'index.json' is not valid JSON|'manifest.json' is not valid JSON/,
  )
  const none = { read: async () => undefined }
  await t.rejects(readManifest(none, parseReference('a'), 'amd64'), /it has no index.json$/)
})

t.test('finds an image by its digest', async t => {
  const files = new Files()
  const [one, two] = ['one', 'two'].map(cmd => files.blob(files.image(cmd)))
  files.put('index.json', { manifests: [one, { ...two, ...named('a:1') }] })
  t.equal(await taken(files, `a@${one!.digest}`), 'one')
  t.equal(await taken(files, `a@${two!.digest}`), 'two')
  await t.rejects(taken(files, `a@${sha256('x')}`), /its index has no manifest with this digest$/)
  const saved = new Files()
  const { config } = saved.image('saved')
  const path = `blobs/${config.digest.replace(':', '/')}`
  saved.put('manifest.json', [{ Config: path, Layers: ['l'] }])
  t.equal(await taken(saved, 'any/name:7'), 'saved', 'the only image has whatever name')
  await t.rejects(taken(saved, `a@${one!.digest}`), /cannot be referenced by digest/)
  saved.put(
    'manifest.json',
    ['a:1', 'a:2'].map(tag => ({ Config: path, RepoTags: [tag], Layers: ['l'] })),
  )
  await t.rejects(taken(saved, 'a:3'), /contains several images, but none with this name$/)
})

t.test('detects one wrong layer among several, and follows indexes three levels deep', async t => {
  const files = new Files()
  const put = (manifest: object) => files.put('index.json', { manifests: [files.blob(manifest)] })
  const { layers, ...image } = files.image('x')
  const [layer] = layers
  put({ ...image, layers: [layer, { ...layer, mediaType: 'x+encrypted' }] })
  await t.rejects(taken(files, 'a:1'), /its layers are encrypted$/)
  put({ ...image, layers: [layer, layer] })
  await t.rejects(taken(files, 'a:1'), /it has 2 layers, but 1 layer digests$/)
  let deep: object = files.image('deep')
  for (let i = 0; i < 3; i++) deep = { manifests: [files.blob(deep)] }
  put(deep)
  t.equal(await taken(files, 'a:1'), 'deep')
  const wrong = files.blob(files.image('right'))
  files.put(`blobs/${wrong.digest.replace(':', '/')}`, files.image('wrong'))
  files.put('index.json', { manifests: [wrong] })
  await t.rejects(taken(files, 'a:1'), /does not match its digest$/)
})

const zstd = { skip: programAt('zstd') === undefined ? 'there is no zstd(1) here' : false }

t.test('reads zstd with several frames, skippable frames and a long window', zstd, async t => {
  const pack = (data: string, ...args: string[]): Buffer =>
    execFileSync('zstd', ['-qc', ...args], { input: data })
  const skipped = Buffer.from('\x5a\x2a\x4d\x18\x03\0\0\0abc', 'latin1')
  const frames = [
    skipped,
    pack('one '),
    skipped,
    pack('two ', '--ultra', '--long=31'),
    pack('three'),
  ]
  const archive = Readable.from([Buffer.concat(frames)], { objectMode: false })
  const start = (program: string, args: readonly string[]) =>
    spawnPiped(program, args, { stdio: ['pipe', 'pipe', 'pipe'] })
  let text = ''
  for await (const chunk of await decompressed(archive, start, 'it')) text += chunk.toString()
  t.equal(text, 'one two three')
})
