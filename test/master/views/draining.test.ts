// The status of drains, with what each is waiting for.

import t from 'tap'
import type { MasterContext } from '../../../src/master/state/context.ts'
import { drains } from '../../../src/master/views/draining.ts'

interface Left {
  readonly of: 'web' | 'db'
  readonly state: string
  readonly kill_policy?: object
}

const RUNS = { of: 'web', state: 'TASK_RUNNING' } as const
const ENDED = { of: 'web', state: 'TASK_KILLED' } as const

/** A master that drains one agent with these tasks. */
function drain(
  left: readonly Left[],
  more: { connected?: boolean; operations?: boolean[]; state?: string } = {},
) {
  const { connected = true, operations = [], state = 'DRAINING' } = more
  const tasks = new Map<string, Map<string, object>>()
  for (const [index, { of, state, kill_policy }] of left.entries()) {
    const own = tasks.get(of) ?? new Map<string, object>()
    const task = {
      task_id: { value: `t${index}` },
      agent_id: { value: 'S' },
      name: `n${index}`,
      state,
      kill_policy,
    }
    tasks.set(of, own.set(`t${index}`, { task, statuses: [] }))
  }
  const agent = {
    tasks,
    connected,
    operations: new Map(operations.map((ended, i) => [i, { ended }])),
  }
  const framework = (id: string, isThere: boolean) =>
    [id, { id, info: { name: `the ${id}` }, connected: isThere, executors: new Map() }] as const
  const how = { since_ms: 5_000, drain_info: { state, config: { mark_gone: true } } }
  const m = {
    registryView: {
      deactivated: new Map<string, object>([
        ['S', how],
        ['T', {}],
      ]),
    },
    state: {
      agents: new Map([['S', agent]]),
      agentInfo: () => ({ hostname: 'node', port: 5052 }),
      frameworks: new Map([framework('web', true), framework('db', false)]),
    },
  } as unknown as MasterContext
  const { drains: all } = drains(m)
  if (all.length !== 1) throw new Error('a deactivated agent is not drained')
  return all[0]!
}
const waits = (...all: Parameters<typeof drain>) => drain(...all).waits_for

t.test('a drain is shown with all its fields', async t => {
  t.strictSame(drain([RUNS]), {
    agent_id: 'S',
    hostname: 'node',
    port: 5052,
    state: 'draining',
    since: 5,
    mark_gone: true,
    tasks: 1,
    until: 8,
    waits_for: '1 task has not ended',
    left: [
      {
        framework_id: 'web',
        framework: 'the web',
        id: 't0',
        name: 'n0',
        state: 'TASK_RUNNING',
        until: 8,
      },
    ],
  })
  t.strictSame(drain([], { state: 'DRAINED' }), {
    agent_id: 'S',
    hostname: 'node',
    port: 5052,
    state: 'drained',
    since: 5,
    mark_gone: true,
    tasks: 0,
    left: [],
  })
  const many = drain(Array.from({ length: 21 }, () => RUNS))
  t.strictSame([many.tasks, many.left.length], [21, 20])
})

t.test('a drain reports each stage that it waits for', async t => {
  t.match(
    waits([RUNS], { connected: false }),
    /^the agent is disconnected; its tasks will be killed when it/,
  )
  t.equal(waits([RUNS, ENDED]), '1 task has not ended')
  t.equal(waits([RUNS, RUNS, ENDED]), '2 tasks have not ended')
  t.equal(waits([ENDED]), "'the web' has not acknowledged the final status of 1 task")
  t.equal(
    waits([ENDED, ENDED, { ...ENDED, of: 'db' }]),
    "'the web' and 'the db', which is not connected have not acknowledged the final status of 3 tasks",
  )
  t.equal(waits([], { operations: [true, false] }), '1 operation on its resources')
  t.equal(waits([], { operations: [false, false] }), '2 operations on its resources')
  t.equal(waits([], { operations: [true] }), 'the registry is being written')
})

t.test('a task with a drain delay waits for its replacement', async t => {
  const delayed = { ...RUNS, kill_policy: { drain_delay: { nanoseconds: 60e9 } } }
  t.match(drain([RUNS, delayed]), { waits_for: "waits for the replacement of 'n1'", until: 68 })
  t.match(waits(Array.from({ length: 7 }, () => delayed)), /'n4' and 2 more$/)
  t.equal(waits([{ ...delayed, state: 'TASK_KILLING' }]), '1 task has not ended')
})
