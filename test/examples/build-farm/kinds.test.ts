// The file that describes kinds of workers.

import { join } from 'node:path'
import t from 'tap'
import { kindsIn } from '../../../examples/build-farm/kinds.ts'

t.test('kinds of workers are parsed, and invalid ones are rejected', t => {
  t.same([...kindsIn(undefined).keys()], ['default'])
  const read = (text: string) => kindsIn(join(t.testdir({ kinds: text }), 'kinds'))
  const big = read('{"big": {"cpus": 4, "idle": 5, "once": true}}').get('big')
  t.match(big, { cpus: 4, mem: 128, once: true, rules: { idleMs: 5_000, most: 20 } })
  for (const [text, complaint] of [
    ['{big', /kinds is not valid JSON: /],
    ['[]', /expected an object/],
    ['{"big": 4}', /big: expected an object/],
    ['{"Big one": {}}', /'Big one' is not a valid label/],
    ['{"big": {"cpu": 4}}', /big: unknown field 'cpu'/],
    ['{"big": {"cpus": "4"}}', /big: cpus cannot be "4"/],
    ['{"big": {"mem": -1}}', /big: mem cannot be -1/],
    ['{"big": {"once": 1}}', /big: once cannot be 1/],
  ] as const) {
    t.throws(() => read(text), complaint)
  }
  t.end()
})
