// Finds the volume that a command line names. Pure.

import { UserError } from '../../base/errors.ts'
import { labelOf, type Volume } from './inventory.ts'

export const VOLUME = {
  name: 'VOLUME',
  required: true,
  help: 'Name the volume: by its name (/shop/dbdata, or dbdata if that is unique), NAME@REPLICA, its id, or HOST/ID.',
}

/** Splits `NAME@REPLICA`. */
function parseName(text: string): { readonly name: string; readonly replica?: number } {
  const [, name, replica] = /^(.+)@(\d+)$/.exec(text) ?? []
  return name === undefined ? { name: text } : { name, replica: Number(replica) }
}

/** The volumes with this absolute name, or whose names end in these whole segments. */
const volumesNamed = (name: string, volumes: readonly Volume[]): readonly Volume[] =>
  volumes.filter(({ managed }) =>
    name.startsWith('/') ? managed?.name === name : managed?.name.endsWith(`/${name}`),
  )

/**
 * The volumes that `text` may mean; a part of an id or name means none. With `prefersAttached` a
 * name leaves out the former volumes that are kept under it.
 */
export function matchingVolumes(
  text: string,
  volumes: readonly Volume[],
  prefersAttached: boolean,
): readonly Volume[] {
  const byId = volumes.filter(({ id, hostname, agentId }) =>
    [id, `${hostname}/${id}`, `${agentId}/${id}`].includes(text),
  )
  const { name, replica } = parseName(text)
  const named = volumesNamed(name, volumes)
  if (replica !== undefined) {
    return [...byId, ...named.filter(({ managed }) => managed?.replica === replica)]
  }
  const attached = named.filter(({ managed }) => managed?.replica !== null)
  const isOneName = new Set(named.map(({ managed }) => managed?.name)).size === 1
  const byName = prefersAttached && isOneName && attached.length > 0 ? attached : named
  return [...new Set([...byId, ...byName])]
}

/** Throws a `UserError` unless there is exactly one match. */
export function onlyVolume(text: string, matches: readonly Volume[]): Volume {
  const [one, ...others] = matches
  if (!one) {
    throw new UserError('not_found', `There is no volume '${text}'.`, {
      hint: "Give a whole name or id, as 'mesos volume list' shows them.",
    })
  }
  if (others.length === 0) return one
  const lines = matches.map(each => `  ${labelOf(each)}`).join('\n')
  throw new UserError(
    'invalid_value',
    `'${text}' is ambiguous; it matches ${matches.length} volumes:\n${lines}`,
    {
      hint: 'Name one of them: by /GROUP/NAME@REPLICA, by its id, or by HOST/ID or AGENT_ID/ID.',
    },
  )
}

/** The whole name that `NAME[@REPLICA]` means. A name that no volume has yet needs its group. */
export function resolveSlot(
  text: string,
  volumes: readonly Volume[],
): ReturnType<typeof parseName> {
  const slot = parseName(text)
  const byName = new Map(volumesNamed(slot.name, volumes).map(each => [each.managed!.name, each]))
  if (byName.size > 0)
    return { ...slot, name: onlyVolume(text, [...byName.values()]).managed!.name }
  if (slot.name.includes('/')) return { ...slot, name: slot.name.replace(/^\/?/, '/') }
  throw new UserError('not_found', `There is no volume '${text}'.`, {
    hint: `Give a new name in full, such as /shop/${slot.name}.`,
  })
}
