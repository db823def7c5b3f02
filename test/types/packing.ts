// `pack` accepts its own `rest`, however the caller declared it. This file is only type-checked.

import { type Offer, pack, type TaskRequest } from '../../src/framework/framework.ts'

declare const offer: Offer

let waiting = [
  { name: 'a', task_id: { value: 'a' }, command: { value: 'true' }, needs: { cpus: 1 } },
]
const first = pack(offer, waiting)
waiting = first.rest
let { tasks } = first
;({ tasks, rest: waiting } = pack([offer], waiting))
tasks.push(...pack(offer, waiting).tasks)

let declared: TaskRequest[] = waiting
declared = pack(offer, declared).rest

let fixed: readonly TaskRequest[] = declared
fixed = pack(offer, fixed).rest

// @ts-expect-error A request says what it needs.
pack(offer, [{ name: 'a', task_id: { value: 'a' } }])

export { declared, fixed, tasks }
