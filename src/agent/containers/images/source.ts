// Sources of images: a directory (archive.ts) or registries (registry.ts).

import type { Readable } from 'node:stream'
import type { Manifest } from './manifest.ts'
import type { Reference } from '../spec/image-reference.ts'

export interface ImageSource {
  /** Rejects with a `UserError` if there is no such image, or if its files contradict each other. */
  manifest(architecture: string): Promise<Manifest>
  /** The bytes of a layer's file. Undefined if there is no such file. */
  stream(file: string): Promise<Readable | undefined>
  close(): Promise<void>
}

/** Options of a request to a registry. */
export interface RegistryRequest {
  /** Aborts the request. */
  readonly stop: AbortSignal
  /** Credentials for this image, in the form of Docker's config.json. */
  readonly config?: unknown
}

export interface Registry {
  readonly name: string
  /** Undefined if the registry certainly has no such image. */
  find(reference: Reference, request: RegistryRequest): Promise<ImageSource | undefined>
}
