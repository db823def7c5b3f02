// The counter's messages. Both programs import this file; the adder needs no other code of the
// counter.

import * as v from 'valibot'
import { call, protocol } from 'mesos-ts/actors'

export const Counting = protocol('counting', {
  add: call(v.object({ number: v.number() }), v.object({ total: v.number() })),
})
