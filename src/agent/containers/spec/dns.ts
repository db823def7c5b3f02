// DNS settings of a container, in the form of the CNI specification.

import * as v from 'valibot'

const MAX_ITEMS = 64

/** A word that can be written to resolv.conf(5). */
const Word = v.pipe(v.string(), v.regex(/^[\w.:%/-]{1,253}$/, 'is not valid in resolv.conf'))
const Words = v.optional(
  v.pipe(
    v.nullable(v.pipe(v.array(Word), v.maxLength(MAX_ITEMS))),
    v.transform(words => words ?? []),
  ),
  [],
)

export const Dns = v.looseObject({
  nameservers: Words,
  domain: v.optional(v.union([v.literal(''), Word])),
  search: Words,
  options: Words,
})
export type Dns = v.InferOutput<typeof Dns>
