// Copies a directory of a Docker image, to seed a persistent volume.

import { UserError } from '../../../base/errors.ts'
import type { DockerCommand } from './docker-command.ts'
import { errorSummary } from './docker-state.ts'
import { containerName, csv, LABEL } from './run-options.ts'

export interface ImageSource {
  readonly docker: Pick<DockerCommand, 'run'>
  readonly token: string
  readonly containerId: string
  readonly image: string
  readonly signal: AbortSignal
  /** Retries the removal of a container. */
  readonly removeLater: (name: string) => void
}

/**
 * Gives `target` the files, owner and mode of `path`, if the image has it. Docker does that for
 * its own volumes when it creates a container, so `target` becomes the volume of a container that
 * never starts. The next agent process removes a leftover container by its label.
 */
export async function copyDirectory(
  { docker, token, containerId, image, signal, removeLater }: ImageSource,
  path: string,
  target: string,
): Promise<void> {
  const name = containerName(`${containerId}.seed`)
  const options = ['type=none', 'o=bind', `device=${target}`].map(each => `volume-opt=${each}`)
  const mount = csv(['type=volume', `target=${path}`, 'volume-driver=local', ...options])
  const flags = [
    `--name=${name}`,
    `--label=${LABEL}=${token}`,
    '--network=none',
    `--mount=${mount}`,
  ]
  const { ok, stderr } = await docker.run(['create', ...flags, '--', image, 'never-started'], {
    isLong: true,
    signal,
  })
  const removed = await docker.run(['rm', '--force', '--volumes', '--', name])
  // After an abort the daemon may still be creating the container.
  if (!removed.ok || signal.aborted) removeLater(name)
  if (!ok) throw new UserError('internal', errorSummary(stderr))
}
