// Parses the volumes of an app: persistent, external, secret and host path.

import type { Constraint, Volume } from '../model/app.ts'
import { volumeNameProblem } from '../model/volume.ts'
import { readConstraint } from './constraints.ts'
import type { Given } from './given.ts'
import type { ReadOptions } from './options.ts'
import { present } from './present.ts'
import type { Problems } from './problems.ts'

type GivenVolume = NonNullable<NonNullable<Given['container']>['volumes']>[number]
type Say = (path: string, message: string) => void

const KINDS = ['persistent', 'external', 'secret', 'hostPath'] as const

export function readVolumes(
  { container, secrets }: Given,
  { features }: ReadOptions,
  problems: Problems,
): readonly Volume[] {
  const names = new Set<string>()
  const paths = new Set<string>()
  return (container?.volumes ?? []).map((volume, i) => {
    const say: Say = (path, message) => problems.add(`/container/volumes(${i})${path}`, message)
    const { containerPath = '', mode = 'RW' } = volume
    if (containerPath === '') say('/containerPath', 'must not be empty')
    const kinds = KINDS.filter(kind => volume[kind] !== undefined)
    if (kinds.length !== 1) say('', `must have one of ${KINDS.join(', ')}, not ${kinds.length}`)
    if (volume.persistent) {
      if (paths.has(containerPath))
        say('/containerPath', `must be unique, but "${containerPath}" occurs twice`)
      paths.add(containerPath)
      return persistentVolume(volume, volume.persistent, say)
    }
    if (volume.external) {
      if (!features?.has('external_volumes')) {
        say('/external', 'needs --enable_features=external_volumes')
      }
      const found = externalVolume(volume, volume.external, say)
      const { name = '' } = found.external
      if (names.has(name)) say('/external/name', `must be unique, but "${name}" occurs twice`)
      names.add(name)
      return found
    }
    if (volume.secret !== undefined) {
      if (!secrets?.[volume.secret]) {
        problems.rule(
          ['secrets', 'container'],
          `/container/volumes(${i})/secret`,
          'must be one of the names in secrets',
        )
      }
      return { containerPath, secret: volume.secret }
    }
    const hostPath = volume.hostPath ?? ''
    if (volume.hostPath === '') say('/hostPath', 'must not be empty')
    return { containerPath, hostPath, mode }
  })
}

function persistentVolume(
  { containerPath = '', mode = 'RW' }: GivenVolume,
  persistent: NonNullable<GivenVolume['persistent']>,
  say: Say,
): Volume {
  const { name, profileName, size = 0, maxSize, constraints = [] } = persistent
  const type = persistent.type ?? (profileName === undefined ? 'root' : 'mount')
  if (containerPath.includes('/') || containerPath === '.' || containerPath === '..') {
    say('/containerPath', 'must be a name without a slash, in the sandbox of the task')
  }
  const badName = name === undefined ? undefined : volumeNameProblem(name)
  if (badName !== undefined) say('/persistent/name', badName)
  if (mode !== 'RW') say('/mode', 'must be RW for a persistent volume')
  if (size === 0) say('/persistent/size', 'must be the size of the volume in MiB')
  if (maxSize !== undefined && type !== 'mount') {
    say('/persistent/maxSize', 'must be absent: only volumes of type mount have it')
  } else if (maxSize !== undefined && maxSize < size) {
    say('/persistent/maxSize', `must be at least size (${size})`)
  }
  if (constraints.length > 0 && type === 'root') {
    say('/persistent/constraints', 'must be absent for a volume of type root')
  }
  return {
    containerPath,
    mode,
    persistent: present({
      name,
      type,
      size,
      maxSize,
      profileName,
      constraints: constraints.flatMap((parts, i): readonly Constraint[] => {
        const found = readConstraint(parts)
        const isFine =
          typeof found !== 'string' &&
          found[0] === 'path' &&
          (found[1] === 'LIKE' || found[1] === 'UNLIKE')
        if (isFine) return [found]
        const why =
          typeof found === 'string' ? found : 'must have the form ["path", "LIKE", "/mnt/.*"]'
        say(`/persistent/constraints(${i})`, why)
        return []
      }),
    }),
  }
}

function externalVolume(
  { containerPath = '', mode = 'RW' }: GivenVolume,
  external: NonNullable<GivenVolume['external']>,
  say: Say,
): Extract<Volume, { external: unknown }> {
  const { provider = '', name, size, options = {}, shared } = external
  if (provider !== 'dvdi' && provider !== 'csi') {
    say('/external/provider', 'must be "dvdi" or "csi"')
  }
  if ((name ?? '') === '') say('/external/name', 'must name the volume')
  if (provider === 'dvdi' && (options['dvdi/driver'] ?? '') === '') {
    say('/external/options', 'must name the driver, such as {"dvdi/driver": "rexray"}')
  }
  return { containerPath, mode, external: present({ provider, name, size, options, shared }) }
}
