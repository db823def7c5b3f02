// Removes unused images when the disk gets full, as `--image_gc_config` says.

import * as v from 'valibot'
import type { Clock, Timer } from '../../../actors/clock.ts'
import { checked } from '../../../base/checked.ts'
import { messageOf, UserError } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import { Image } from '../../../messages/volume.ts'
import { parseReference, referenceText } from '../spec/image-reference.ts'

const HOUR_NS = 3_600e9

/** Mesos' `ImageGcConfig`, with its defaults. */
const Config = v.strictObject({
  image_disk_headroom: v.optional(v.pipe(v.number(), v.minValue(0), v.maxValue(1)), 0.1),
  image_disk_watch_interval: v.optional(
    v.strictObject({ nanoseconds: v.pipe(v.number(), v.minValue(1e6)) }),
    { nanoseconds: HOUR_NS },
  ),
  excluded_images: v.optional(v.array(Image), []),
})

export interface ImageGcConfig {
  /** Fraction of the disk to keep free, from 0 to 1. */
  readonly headroom: number
  readonly intervalMs: number
  /** Names of images that are never removed. */
  readonly excluded: readonly string[]
}

/** Throws a `UserError` if the JSON has another form. */
export function readGcConfig(json: unknown): ImageGcConfig {
  const config = checked(Config, json)
  const { image_disk_headroom, image_disk_watch_interval, excluded_images } = config
  return {
    headroom: image_disk_headroom,
    intervalMs: image_disk_watch_interval.nanoseconds / 1e6,
    excluded: excludedNames(excluded_images),
  }
}

/** Names of the images in the store's form. Throws a `UserError` for an image that the store cannot hold. */
export function excludedNames(images: readonly Image[]): readonly string[] {
  return images.map(({ type, docker }) => {
    if (type !== 'DOCKER' || !docker) {
      throw new UserError(
        'invalid_value',
        'excluded_images: only images of type DOCKER are supported',
      )
    }
    return referenceText(parseReference(docker.name))
  })
}

export interface ImageGcOptions {
  readonly config: ImageGcConfig
  readonly clock: Clock
  /** Resolves with the used part of the disk, from 0 to 1. */
  readonly usage: () => Promise<number>
  readonly prune: (retained: ReadonlySet<string>) => Promise<number>
  readonly log: Logger
}

/** Checks the disk at intervals. The returned function stops that. */
export function watchImages({ config, clock, usage, prune, log }: ImageGcOptions): () => void {
  let timer: Timer
  let isStopped = false
  const check = async (): Promise<void> => {
    try {
      const used = await usage()
      if (used > 1 - config.headroom) {
        const removed = await prune(new Set(config.excluded))
        if (removed > 0)
          log.info(
            { used, layers: removed },
            'removed unused images because the disk is nearly full',
          )
      }
    } catch (error) {
      log.warn({ error: messageOf(error) }, 'failed to prune images')
    }
    next()
  }
  const next = (): void => {
    if (!isStopped) timer = clock.delay(config.intervalMs, () => void check())
  }
  next()
  return () => {
    isStopped = true
    timer.cancel()
  }
}
