// `volumes` of a service, in their short and long forms.

import type { Mount } from './draft.ts'
import type { Field, Reader } from './fields.ts'

/**
 * Modes that need no note: `rw`, `ro`, and modes for the file systems of other platforms, which
 * Compose ignores as well.
 */
const NO_MODES = new Set(['cached', 'delegated', 'consistent', 'rw', 'ro'])

const SOCKET_OR_DEVICE = /\.sock(et)?$|^\/(dev(?!\/shm\b)|proc|sys)(\/|$)/

/** Whether the container can write files to a directory of the host. */
export const isHostData = ({ directory, isReadOnly }: Mount): boolean =>
  directory !== undefined && !isReadOnly && !SOCKET_OR_DEVICE.test(directory)

export function readMounts(
  field: Field,
  reader: Reader,
  tmpfs: (at: Field, target: string) => void,
): readonly Mount[] {
  return reader
    .list(field)
    .flatMap(item =>
      item.node.kind === 'map' ? longMount(item, reader, tmpfs) : shortMount(item, reader),
    )
}

function shortMount(field: Field, reader: Reader): readonly Mount[] {
  const text = reader.text(field)
  if (text === undefined) return []
  const parts = text.split(':')
  const [first = '', target = first, modes = ''] = parts
  if (parts.length > 3 || !target.startsWith('/')) {
    reader.notes.error(
      field,
      `must have the form 'data:/var/lib/data' or '/srv/files:/files:ro', not '${text.slice(0, 60)}'`,
    )
    return []
  }
  const words = modes === '' ? [] : modes.split(',')
  for (const mode of words) {
    if (!NO_MODES.has(mode))
      reader.notes.warn(
        field,
        `is mounted without the option '${mode}'; configure that on the agents`,
      )
  }
  const source = parts.length === 1 ? '' : first
  return mountFrom(field, source, { target, isReadOnly: words.includes('ro') }, reader)
}

function longMount(
  field: Field,
  reader: Reader,
  tmpfs: (at: Field, target: string) => void,
): readonly Mount[] {
  let [type, source, target, isReadOnly] = ['volume', '', '', false]
  const ignored = (what: string) => (at: Field) => reader.notes.warn(at, what)
  reader.each(field, {
    type: at => (type = reader.oneOf(at, 'volume', 'bind', 'tmpfs') ?? type),
    source: at => (source = reader.text(at) ?? ''),
    target: at => (target = reader.text(at) ?? ''),
    read_only: at => (isReadOnly = reader.boolean(at) ?? false),
    consistency: at => reader.text(at),
    bind: ignored('has no effect: the directory is mounted as it is on the agent'),
    volume: ignored('has no effect: the volume is mounted as a whole'),
    tmpfs: ignored("has no effect; use the service key 'tmpfs' to set a size: /run:size=64m"),
  })
  if (!target.startsWith('/')) {
    reader.notes.error(field, "needs a 'target', an absolute path in the container")
    return []
  }
  if (type === 'tmpfs') {
    tmpfs(field, target)
    return []
  }
  return mountFrom(field, source, { target, isReadOnly }, reader)
}

function mountFrom(
  place: Field,
  source: string,
  { target, isReadOnly }: Pick<Mount, 'target' | 'isReadOnly'>,
  reader: Reader,
): readonly Mount[] {
  const mount = { place: { line: place.line, path: place.path }, target, isReadOnly }
  if (source === '') {
    reader.notes.warn(
      place,
      "is an anonymous volume, whose data is deleted with the container. Use a named volume for persistent data: 'data:" +
        `${target}'`,
    )
    return []
  }
  if (source.startsWith('/')) {
    const bind = { ...mount, directory: source }
    if (isHostData(bind)) {
      reader.notes.warn(
        place,
        `mounts ${source} of the host that runs the instance; the data does not follow the instance to another host. Use a named volume, or a directory that all agents share`,
      )
    }
    return [bind]
  }
  if (/^[.~]/.test(source) || source.includes('/')) {
    reader.notes.error(
      place,
      `refers to the relative path '${source.slice(0, 60)}', which the agents do not have. Add the files to the image, or put them on all agents and use an absolute path`,
    )
    return []
  }
  return [{ ...mount, volume: source }]
}
