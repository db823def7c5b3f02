// Reads which configuration and layers belong to an image: from `manifest.json` of `docker save`, from the index of an OCI image layout, or
// from the manifest of a directory of skopeo's transport `dir:`. These files are not trusted. Content that is named by a digest is compared with the digest, here or when a layer is unpacked.

import { createHash } from 'node:crypto'
import * as v from 'valibot'
import { UserError } from '../../../base/errors.ts'
import { ImageConfig, type RuntimeConfig, runtimeConfig } from '../spec/image-config.ts'
import { DIGEST, type Reference, referenceText } from '../spec/image-reference.ts'

/** Maximum size of an image's JSON files. */
export const MAX_JSON = 4 * 2 ** 20
const MAX_LAYERS = 127
/** An index may name another index for each platform. */
const MAX_DEPTH = 4

/** The files of an image's archive or directory. */
export interface ImageFiles {
  /** Undefined if there is no such file. Rejects if the file is larger than `maxBytes`. */
  read(name: string, maxBytes: number): Promise<Buffer | undefined>
}

export interface Layer {
  /** Name of the layer's archive. */
  readonly file: string
  /** `sha256:…` of the uncompressed archive. */
  readonly diffId: string
}

export interface Manifest {
  readonly config: RuntimeConfig
  /** The lowest layer comes first. */
  readonly layers: readonly Layer[]
}

const name = v.pipe(v.string(), v.regex(/^[^\0]{1,1024}$/))

const DockerManifest = v.array(
  v.object({
    Config: name,
    RepoTags: v.nullish(v.array(v.string()), []),
    Layers: v.pipe(v.array(name), v.maxLength(MAX_LAYERS)),
  }),
)

const digest = v.pipe(v.string(), v.regex(DIGEST, 'not a sha256 digest'))

const Descriptor = v.object({
  mediaType: v.optional(v.string(), ''),
  digest,
  size: v.optional(v.pipe(v.number(), v.safeInteger(), v.minValue(0))),
  annotations: v.nullish(v.record(v.string(), v.string())),
  platform: v.nullish(
    v.object({
      os: v.optional(v.string()),
      architecture: v.optional(v.string()),
      variant: v.optional(v.string()),
    }),
  ),
})
export type Descriptor = v.InferOutput<typeof Descriptor>

const Index = v.object({ manifests: v.array(Descriptor) })

const OciManifest = v.object({
  config: Descriptor,
  layers: v.pipe(v.array(Descriptor), v.maxLength(MAX_LAYERS)),
})

const OldManifest = v.object({ fsLayers: v.array(v.unknown()) })

/** The CPU architecture as images spell it, for example `amd64`. */
export type Architecture = string

/** Rejects with a `UserError` if the files do not contain the image, or contradict each other. */
export async function readManifest(
  files: ImageFiles,
  reference: Reference,
  architecture: Architecture,
): Promise<Manifest> {
  const index = await files.read('index.json', MAX_JSON)
  const docker = await files.read('manifest.json', MAX_JSON)
  // An image that is named by a digest needs OCI's index, since `manifest.json` has no digests of manifests.
  if (reference.digest !== undefined || !docker) {
    if (index)
      return readOciIndex(files, parse(Index, index, 'index.json'), reference, architecture)
    const what = docker ? 'cannot be referenced by digest' : 'is not an image'
    throw unusableImage(reference, `the archive or directory ${what}: it has no index.json`)
  }
  const parsed = parse(v.union([DockerManifest, v.looseObject({})]), docker, 'manifest.json')
  if (Array.isArray(parsed)) return readDockerManifest(files, parsed, reference)
  return follow(docker, 'manifest.json', text => text.replace('sha256:', ''), {
    files,
    reference,
    architecture,
  })
}

async function readDockerManifest(
  files: ImageFiles,
  images: v.InferOutput<typeof DockerManifest>,
  reference: Reference,
): Promise<Manifest> {
  const wanted = shortName(referenceText(reference))
  // If the archive has only one image, that image is used, whatever name it was saved under.
  const image =
    images.length === 1
      ? images[0]
      : images.find(each => each.RepoTags?.some(name => shortName(name) === wanted))
  if (!image)
    throw unusableImage(reference, 'the archive contains several images, but none with this name')
  const text = await readRequired(files, image.Config, reference)
  return manifest(text, image.Layers, reference)
}

async function readOciIndex(
  files: ImageFiles,
  index: v.InferOutput<typeof Index>,
  reference: Reference,
  architecture: Architecture,
): Promise<Manifest> {
  const { digest: name } = selectManifest(index.manifests, reference, architecture)
  const image = { files, reference, architecture }
  return follow(await blob(files, name, reference, blobName), name, blobName, image)
}

/** Follows a manifest whose referenced content is in separate files. `nameOf` gives the file name for a digest. */
function follow(
  first: Buffer,
  name: string,
  nameOf: NameOf,
  {
    files,
    ...image
  }: Pick<ManifestWalk, 'reference' | 'architecture'> & { readonly files: ImageFiles },
): Promise<Manifest> {
  const get = (each: Descriptor): Promise<Buffer> =>
    blob(files, each.digest, image.reference, nameOf)
  return followManifests({ first, name, ...image, get, layer: each => nameOf(each.digest) })
}

export interface ManifestWalk {
  /** A manifest, or an index of manifests. */
  readonly first: Buffer
  readonly name: string
  readonly reference: Reference
  readonly architecture: Architecture
  /** Reads the content that a descriptor names, and checks its digest. */
  readonly get: (descriptor: Descriptor, kind: 'manifest' | 'config') => Promise<Buffer>
  /** Name of the file of a layer. */
  readonly layer: (descriptor: Descriptor) => string
}

/** Follows indices to the manifest for this host, and reads it. */
export async function followManifests(walk: ManifestWalk): Promise<Manifest> {
  const { reference, architecture, get, layer } = walk
  let { first: text, name } = walk
  for (let depth = 0; depth < MAX_DEPTH; depth++) {
    const json = parse(v.union([Index, OciManifest, OldManifest]), text, name)
    if ('fsLayers' in json) throw unusableImage(reference, 'manifest schema 1 is not supported')
    if ('layers' in json) {
      if (json.layers.some(({ mediaType }) => mediaType.endsWith('+encrypted'))) {
        throw unusableImage(reference, 'its layers are encrypted')
      }
      const config = await get(json.config, 'config')
      return manifest(config, json.layers.map(layer), reference)
    }
    const [match] = json.manifests.filter(({ platform }) => matchesPlatform(platform, architecture))
    if (!match) throw unusableImage(reference, `it has no manifest for linux/${architecture}`)
    text = await get(match, 'manifest')
    name = match.digest
  }
  throw unusableImage(reference, 'its indexes are nested too deeply')
}

const TAG_ANNOTATIONS = ['io.containerd.image.name', 'org.opencontainers.image.ref.name']

/** Strips default registries and `library/` from an image name: tools write names in full, in short, or as a tag only. */
const shortName = (name: string): string =>
  name.replace(/^(localhost|(index\.)?docker\.io)\//, '').replace(/^library\//, '')

function selectManifest(
  manifests: readonly Descriptor[],
  reference: Reference,
  architecture: Architecture,
): Descriptor {
  if (reference.digest !== undefined) {
    const found = manifests.find(each => each.digest === reference.digest)
    if (found) return found
    throw unusableImage(reference, 'its index has no manifest with this digest')
  }
  const names = [shortName(referenceText(reference)), reference.tag ?? '']
  const named = TAG_ANNOTATIONS.map(key =>
    manifests.filter(({ annotations }) => names.includes(shortName(annotations?.[key] ?? ''))),
  ).find(found => found.length > 0)
  const here = (named ?? manifests).filter(({ platform }) =>
    matchesPlatform(platform, architecture),
  )
  const [first] = here
  if (!first) throw unusableImage(reference, `its index has no manifest for linux/${architecture}`)
  if (named || here.every(({ digest }) => digest === first.digest)) return first
  throw unusableImage(reference, 'its index contains several manifests, but none with this name')
}

const matchesPlatform = (platform: Descriptor['platform'], architecture: string): boolean =>
  !platform || (platform.os === 'linux' && platform.architecture === architecture)

/** The operating system that an image is for. Docker has not always written this field. */
const System = v.object({ os: v.optional(v.string(), '') })

function manifest(text: Buffer, files: readonly string[], reference: Reference): Manifest {
  const { os } = parse(System, text, 'config')
  if (os !== '' && os !== 'linux')
    throw unusableImage(reference, `it is for the operating system '${os.slice(0, 100)}'`)
  const config = parse(ImageConfig, text, 'config')
  const { diff_ids: ids } = config.rootfs
  if (ids.length !== files.length) {
    throw unusableImage(reference, `it has ${files.length} layers, but ${ids.length} layer digests`)
  }
  if (files.length === 0) throw unusableImage(reference, 'it has no layers')
  return {
    config: runtimeConfig(config),
    layers: files.map((file, i) => ({ file, diffId: ids[i]! })),
  }
}

/** The name of the file that has the content of a digest. */
type NameOf = (digest: string) => string

const blobName: NameOf = text => `blobs/${text.replace(':', '/')}`

/** Reads a file that is named by its digest, and checks the digest. */
async function blob(
  files: ImageFiles,
  text: string,
  reference: Reference,
  nameOf: NameOf,
): Promise<Buffer> {
  const name = nameOf(text)
  const bytes = await readRequired(files, name, reference)
  if (`sha256:${createHash('sha256').update(bytes).digest('hex')}` === text) return bytes
  throw unusableImage(reference, `'${name}' does not match its digest`)
}

async function readRequired(
  files: ImageFiles,
  file: string,
  reference: Reference,
): Promise<Buffer> {
  const bytes = await files.read(file, MAX_JSON)
  if (bytes) return bytes
  throw unusableImage(reference, `it has no file '${file.slice(0, 200)}'`)
}

function parse<S extends v.GenericSchema>(
  schema: S,
  bytes: Buffer,
  file: string,
): v.InferOutput<S> {
  let json: unknown
  try {
    json = JSON.parse(bytes.toString())
  } catch {
    throw new UserError('invalid_value', `the image's '${file.slice(0, 200)}' is not valid JSON`)
  }
  const found = v.safeParse(schema, json)
  if (found.success) return found.output
  const [issue] = found.issues
  const at = v.getDotPath(issue) ?? ''
  throw new UserError(
    'invalid_value',
    `the image's '${file.slice(0, 200)}' is invalid at '${at.slice(0, 100)}'`,
  )
}

const unusableImage = (reference: Reference, why: string): UserError =>
  new UserError('invalid_value', `the image '${referenceText(reference)}' cannot be used: ${why}`)
