// Tasks of all definitions that people write are accepted by the master, and by an agent that has
// what they need.

import t from 'tap'
import { SAMPLES } from '../definition/samples.ts'
import { acceptance } from './acceptance.ts'

/** Agents do not have everything that a definition may ask for. */
const REFUSED: Readonly<Record<string, RegExp>> = {
  'a volume that follows its instance': /does not support volumes of type DOCKER_VOLUME$/,
}

for (const [name, { json, options }] of Object.entries(SAMPLES)) {
  t.test(name, async t => {
    const { verdict, refusal } = acceptance(json, options)
    t.match(verdict, { ok: true })
    const expected = REFUSED[name]
    if (expected) t.match(refusal?.message, expected)
    else t.equal(refusal, undefined)
  })
}
