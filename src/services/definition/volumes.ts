// Parses the volumes of an app: persistent, external, secret and host path.

import type { Constraint, Volume } from '../model/app.ts'
import { volumeNameProblem } from '../model/volume.ts'
import { readConstraint } from './constraints.ts'
import type { AppInput } from './schema.ts'
import type { ReadOptions } from './options.ts'
import { omitUndefined } from './omit-undefined.ts'
import type { Problems } from './problems.ts'

type GivenVolume = NonNullable<NonNullable<AppInput['container']>['volumes']>[number]
type Report = (path: string, message: string) => void

const KINDS = ['persistent', 'external', 'secret', 'hostPath'] as const

export function readVolumes(
  { container, secrets }: AppInput,
  { features }: ReadOptions,
  problems: Problems,
): readonly Volume[] {
  const names = new Set<string>()
  const paths = new Set<string>()
  return (container?.volumes ?? []).map((volume, i) => {
    const report: Report = (path, message) =>
      problems.add(`/container/volumes(${i})${path}`, message)
    const { containerPath = '', mode = 'RW' } = volume
    if (containerPath === '') report('/containerPath', 'must not be empty')
    const kinds = KINDS.filter(kind => volume[kind] !== undefined)
    if (kinds.length !== 1) report('', `must have one of ${KINDS.join(', ')}, not ${kinds.length}`)
    if (volume.persistent) {
      if (paths.has(containerPath))
        report('/containerPath', `must be unique, but "${containerPath}" occurs twice`)
      paths.add(containerPath)
      return persistentVolume(volume, volume.persistent, report)
    }
    if (volume.external) {
      if (!features?.has('external_volumes')) {
        report('/external', 'needs --enable_features=external_volumes')
      }
      const found = externalVolume(volume, volume.external, report)
      const { name = '' } = found.external
      if (names.has(name)) report('/external/name', `must be unique, but "${name}" occurs twice`)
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
    if (volume.hostPath === '') report('/hostPath', 'must not be empty')
    return { containerPath, hostPath, mode }
  })
}

function persistentVolume(
  { containerPath = '', mode = 'RW' }: GivenVolume,
  persistent: NonNullable<GivenVolume['persistent']>,
  report: Report,
): Volume {
  const { name, profileName, size = 0, maxSize, constraints = [] } = persistent
  const type = persistent.type ?? (profileName === undefined ? 'root' : 'mount')
  if (containerPath.includes('/') || containerPath === '.' || containerPath === '..') {
    report('/containerPath', 'must be a name without a slash, in the sandbox of the task')
  }
  const badName = name === undefined ? undefined : volumeNameProblem(name)
  if (badName !== undefined) report('/persistent/name', badName)
  if (mode !== 'RW') report('/mode', 'must be RW for a persistent volume')
  if (size === 0) report('/persistent/size', 'must be the size of the volume in MiB')
  if (maxSize !== undefined && type !== 'mount') {
    report('/persistent/maxSize', 'must be absent: only volumes of type mount have it')
  } else if (maxSize !== undefined && maxSize < size) {
    report('/persistent/maxSize', `must be at least size (${size})`)
  }
  if (constraints.length > 0 && type === 'root') {
    report('/persistent/constraints', 'must be absent for a volume of type root')
  }
  return {
    containerPath,
    mode,
    persistent: omitUndefined({
      name,
      type,
      size,
      maxSize,
      profileName,
      constraints: constraints.flatMap((parts, i): readonly Constraint[] => {
        const found = readConstraint(parts)
        const isValid =
          typeof found !== 'string' &&
          found[0] === 'path' &&
          (found[1] === 'LIKE' || found[1] === 'UNLIKE')
        if (isValid) return [found]
        const why =
          typeof found === 'string' ? found : 'must have the form ["path", "LIKE", "/mnt/.*"]'
        report(`/persistent/constraints(${i})`, why)
        return []
      }),
    }),
  }
}

function externalVolume(
  { containerPath = '', mode = 'RW' }: GivenVolume,
  external: NonNullable<GivenVolume['external']>,
  report: Report,
): Extract<Volume, { external: unknown }> {
  const { provider = '', name, size, options = {}, shared } = external
  if (provider !== 'dvdi' && provider !== 'csi') {
    report('/external/provider', 'must be "dvdi" or "csi"')
  }
  if ((name ?? '') === '') report('/external/name', 'must name the volume')
  if (provider === 'dvdi' && (options['dvdi/driver'] ?? '') === '') {
    report('/external/options', 'must name the driver, such as {"dvdi/driver": "rexray"}')
  }
  return { containerPath, mode, external: omitUndefined({ provider, name, size, options, shared }) }
}
