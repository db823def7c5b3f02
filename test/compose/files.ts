// Small Compose files, and what becomes of them.

import { type Converted, readCompose, type ComposeOptions } from '../../src/compose/compose.ts'

type More = Partial<ComposeOptions>

export const read = (source: string, more: More = {}): Converted =>
  readCompose(source, { variables: () => undefined, directory: 'shop', ...more })

/** A file whose service `web` has these keys, in one line. `rest`: the lines after it. */
export const service = (keys: string, rest = '', more: More = {}): Converted =>
  read(`services: {web: {${keys}}}\n${rest}`, more)

/** Each note as a sentence, without `services.web.`. A refusal begins with `!`. */
export const sentences = ({ notes }: Converted): string[] =>
  notes.map(
    ({ path, message, isError }) =>
      `${isError ? '!' : ''}${path.replace('services.web.', '')} ${message}`,
  )

/** The first app of a file that has to be accepted. */
export function appIn(found: Converted) {
  if (!found.group) throw new Error(sentences(found).join('\n'))
  return found.group.apps[0]!
}

/** The sentences, each as long as the beginning that is expected in its place. */
export const beginnings = (found: Converted, expected: readonly string[]): string[] =>
  sentences(found).map((sentence, i) => sentence.slice(0, expected[i]?.length))
