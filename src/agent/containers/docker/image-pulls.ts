// Pulls images for Docker. Tasks that wait for the same image share one pull.

import type { Timed } from '../../../actors/metrics.ts'
import { UserError } from '../../../base/errors.ts'
import type { DockerResult, DockerCommand } from './docker-command.ts'
import { errorSummary } from './docker-state.ts'

interface Pull {
  readonly answer: Promise<DockerResult>
  readonly cancel: AbortController
  waiting: number
}

export class ImagePulls {
  readonly #docker: Pick<DockerCommand, 'run'>
  readonly #timed: Timed
  readonly #pulls = new Map<string, Pull>()

  constructor(docker: Pick<DockerCommand, 'run'>, timed: Timed = work => work()) {
    this.#docker = docker
    this.#timed = timed
  }

  /** Resolves when Docker has the image. Rejects with Docker's error, or when `signal` is aborted. */
  async ensure(image: string, isForced: boolean, signal: AbortSignal): Promise<void> {
    if (!isForced) {
      const found = await this.#docker.run(['image', 'inspect', '--format={{.Id}}', '--', image])
      if (found.ok) return
      // The image is missing, or Docker does not respond. In the second case a pull would report that the registry has no such image.
      const { ok, stderr } = await this.#docker.run(['version', '--format={{.Server.Version}}'])
      if (!ok) throw new UserError('unavailable', `Docker failed: ${errorSummary(stderr)}`)
    }
    const { ok, stderr } = await this.#pull(image, signal)
    if (ok) return
    throw new UserError('not_found', `Failed to pull the image '${image}': ${errorSummary(stderr)}`)
  }

  async #pull(image: string, signal: AbortSignal): Promise<DockerResult> {
    const pull = this.#pulls.get(image) ?? this.#begin(image)
    pull.waiting++
    const abandoned = new Promise<DockerResult>(resolve => {
      const given = { ok: false, code: undefined, stdout: '', stderr: 'the launch was cancelled' }
      if (signal.aborted) resolve(given)
      signal.addEventListener('abort', () => resolve(given))
    })
    const answer = await Promise.race([pull.answer, abandoned])
    // Nobody waits for this pull any more.
    if (--pull.waiting === 0) {
      this.#pulls.delete(image)
      pull.cancel.abort()
    }
    return answer
  }

  #begin(image: string): Pull {
    const cancel = new AbortController()
    const answer = this.#timed(() =>
      this.#docker.run(['pull', '--quiet', '--', image], { isLong: true, signal: cancel.signal }),
    )
    const pull = { answer, cancel, waiting: 0 }
    this.#pulls.set(image, pull)
    return pull
  }
}
