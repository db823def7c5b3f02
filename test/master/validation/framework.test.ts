import t from 'tap'
import { validateCall } from '../../../src/master/validation/call.ts'
import {
  rolesOf,
  validateChange,
  validateConstrainedRoles,
  validateFramework,
  validateSuppressed,
  validateId,
} from '../../../src/master/validation/framework.ts'
import { validateMachines, validateSchedule } from '../../../src/master/validation/schedule.ts'
import type { Call } from '../../../src/messages/scheduler-api.ts'

const rules = { rootSubmissions: true }
const multi = { capabilities: [{ type: 'MULTI_ROLE' }] }
const framework = (more: object = {}) => ({ name: 'f', user: 'u', ...more })

/** The least that a framework wants to be offered, in alternatives. */
const filters = (...all: Readonly<Record<string, number>>[]) => ({
  '*': {
    min_allocatable_resources: {
      quantities: all.map(amounts => ({
        quantities: Object.fromEntries(
          Object.entries(amounts).map(([name, value]) => [name, { value }]),
        ),
      })),
    },
  },
})

t.test('ids must be valid directory names', async t => {
  for (const id of ['a', 'A.b-c_d', ' blanks are fine ', 'ünïcödé', '...', 'x'.repeat(255)]) {
    t.equal(validateId(id), undefined, id)
  }
  t.equal(validateId(''), 'ID must not be empty')
  t.equal(validateId('x'.repeat(256)), 'ID must not be greater than 255 characters')
  t.equal(validateId('ü'.repeat(128)), 'ID must not be greater than 255 characters', 'in bytes')
  for (const id of ['.', '..']) t.equal(validateId(id), `'${id}' is disallowed`)
  for (const id of ['a/b', 'a\\b', 'a\nb', 'a\u0000b', 'a\u007fb']) {
    t.equal(validateId(id), `'${id}' contains invalid characters`)
  }
})

t.test('the roles of a framework come from `role` or `roles`', async t => {
  t.same(rolesOf(framework()), ['*'])
  t.same(rolesOf(framework({ role: 'a' })), ['a'])
  t.same(rolesOf(framework({ ...multi, roles: ['a', 'b'] })), ['a', 'b'])
  t.same(rolesOf(framework(multi)), [])
})

t.test('invalid FrameworkInfo is rejected', async t => {
  const cases: [object, string | undefined][] = [
    [{}, undefined],
    [{ ...multi, roles: ['a', 'b/c'] }, undefined],
    [{ id: { value: '' } }, undefined],
    [{ failover_timeout: -1 }, undefined],
    [
      { ...multi, role: 'a' },
      "'FrameworkInfo.role' must not be set when the framework is MULTI_ROLE capable",
    ],
    [
      { roles: ['a'] },
      "'FrameworkInfo.roles' must not be set when the framework is not MULTI_ROLE capable",
    ],
    [
      { labels: { labels: [{ key: 'k', value: 'x'.repeat(300_000) }] } },
      'FrameworkInfo is 300049 bytes when encoded, and the limit is 256KB',
    ],
    [{ ...multi, roles: ['a', 'b', 'a'] }, "'FrameworkInfo.roles' contains duplicate items: { a }"],
    [
      { ...multi, roles: ['/bad'] },
      "'FrameworkInfo.roles' contains invalid role: Role '/bad' cannot start with a slash",
    ],
    [
      { role: 'a b' },
      "'FrameworkInfo.role' is not a valid role: Role component 'a b' is invalid because it contains backspace or whitespace",
    ],
    [{ id: { value: 'a/b' } }, "'a/b' contains invalid characters"],
    [{ failover_timeout: 9_223_372_035 }, undefined],
    [{ failover_timeout: -1e10 }, 'The framework failover_timeout (-10000000000) is invalid'],
    [{ offer_filters: filters({ cpus: 0 }, { mem: 5 }) }, undefined],
    [
      { offer_filters: filters({ cpus: 1 }, {}) },
      'Resource quantities must contain at least one quantity',
    ],
    [
      { offer_filters: filters({ cpus: 1 }, { cpus: 1, mem: -1 }) },
      "Invalid resource quantity for 'mem': Negative values not supported",
    ],
    [{ failover_timeout: 1e10 }, 'The framework failover_timeout (10000000000) is invalid'],
  ]
  for (const [info, error] of cases) t.equal(validateFramework(framework(info), rules), error)
})

t.test("suppressed roles are the framework's own", async t => {
  const info = framework({ ...multi, roles: ['a', 'b'] })
  t.equal(validateSuppressed(info, ['a']), undefined)
  t.equal(
    validateSuppressed(info, ['a', 'c', 'd']),
    'Suppressed roles { c, d } are not contained in the set of roles',
  )
})

t.test("offer constraints are for the framework's own roles", async t => {
  const info = framework({ ...multi, roles: ['a', 'b'] })
  const constrained = (...roles: string[]) =>
    validateConstrainedRoles(info, {
      role_constraints: Object.fromEntries(roles.map(role => [role, {}])),
    })
  t.equal(constrained('a', 'b'), undefined)
  t.match(constrained('a', 'c'), /for a role 'c'/)
  t.equal(validateConstrainedRoles(info, {}), undefined)
})

t.test('invalid calls are rejected', async t => {
  const framework_id = { value: 'F' }
  const why = (call: object, principal?: string) => validateCall(call as Call, principal)
  const subscribe = (info: object, of?: object) => ({
    type: 'SUBSCRIBE',
    ...of,
    subscribe: { framework_info: framework(info) },
  })
  t.equal(why(subscribe({})), undefined)
  t.equal(why(subscribe({ id: framework_id }, { framework_id })), undefined)
  t.match(why(subscribe({ id: framework_id })), /^'framework_id' differs/)
  t.match(why(subscribe({}, { framework_id })), /^'framework_id' differs/)
  t.equal(why(subscribe({ principal: 'p' })), undefined, 'nobody is authenticated')
  t.equal(why(subscribe({}), 'p'), undefined)
  t.equal(why(subscribe({ principal: 'p' }), 'p'), undefined)
  t.match(why(subscribe({ principal: 'q' }), 'p'), /'p' does not match principal 'q'/)

  t.match(why({ type: 'REVIVE' }), /^Expecting 'framework_id'/)
  t.equal(why({ type: 'REVIVE', framework_id }), undefined)
  const update = (value: string) => ({
    type: 'UPDATE_FRAMEWORK',
    framework_id,
    update_framework: { framework_info: framework({ id: { value } }) },
  })
  t.equal(why(update('F')), undefined)
  t.match(why(update('G')), /^'framework_id' differs from 'update_framework/)

  const uuid = (version: number, length = 16) =>
    Buffer.from(Array.from({ length }, (_, i) => (i === 6 ? version << 4 : 1))).toString('base64')
  const acknowledge = (of: string) =>
    why({ type: 'ACKNOWLEDGE', framework_id, acknowledge: { uuid: of } })
  for (const version of [1, 4, 5]) t.equal(acknowledge(uuid(version)), undefined)
  for (const wrong of [uuid(0), uuid(6), uuid(4, 15), uuid(4, 17), '', '?'])
    t.equal(acknowledge(wrong), 'Not a valid UUID', wrong)
  const operation = (of: object) =>
    why({ type: 'ACKNOWLEDGE_OPERATION_STATUS', framework_id, acknowledge_operation_status: of })
  t.equal(operation({ uuid: uuid(4), agent_id: { value: 'S' } }), undefined)
  t.match(operation({ uuid: uuid(4) }), /^Expecting 'agent_id'/)
  t.equal(operation({ uuid: uuid(0), agent_id: { value: 'S' } }), 'Not a valid UUID')
})

t.test('a machine may be in one maintenance window, by host name or address', async t => {
  const [a, b] = [{ hostname: 'a' }, { hostname: 'b', ip: '10.0.0.1' }]
  const window = (machine_ids: object[], nanoseconds = 0) => ({
    machine_ids,
    unavailability: { start: { nanoseconds: 0 }, duration: { nanoseconds } },
  })
  t.equal(validateSchedule({ windows: [window([a]), window([b], 5)] }), undefined)
  t.equal(validateSchedule({}), undefined)
  t.match(validateSchedule({ windows: [window([a]), window([])] }), /maintenance window is empty$/)
  t.match(validateSchedule({ windows: [window([a]), window([b], -1)] }), /'duration' is negative$/)
  t.match(validateSchedule({ windows: [window([a]), window([b, a])] }), /more than once/)
  t.equal(validateMachines([a, b]), undefined)
  t.equal(validateMachines([]), 'List of machines is empty')
  t.match(validateMachines([a, {}]), /^Both 'hostname' and 'ip'/)
  t.match(validateMachines([a, { ip: '10.0.0' }]), /^Failed to parse the IP: /)
  t.match(validateMachines([b, b]), /more than once/)
})

t.test('root needs --root_submissions', async t => {
  const root = framework({ user: 'root' })
  t.equal(validateFramework(root, rules), undefined)
  t.match(validateFramework(root, { rootSubmissions: false }), /root_submissions/)
})

t.test(
  'SUBSCRIBE cannot change the principal, and UPDATE_FRAMEWORK has more immutable fields',
  async t => {
    const before = framework({ principal: 'p' })
    t.match(validateChange(before, framework(), { strict: false }), /principal/)
    t.equal(
      validateChange(before, framework({ principal: 'p', user: 'x' }), { strict: false }),
      undefined,
    )
    t.equal(
      validateChange(before, framework({ principal: 'p', name: 'x', checkpoint: false }), {
        strict: true,
      }),
      undefined,
    )
    t.equal(
      validateChange(before, framework({ principal: 'p', user: 'x' }), { strict: true }),
      "Updating 'FrameworkInfo.user' is unsupported; attempted to update from 'u' to 'x'",
    )
    t.equal(
      validateChange(before, framework({ principal: 'p', checkpoint: true }), { strict: true }),
      "Updating 'FrameworkInfo.checkpoint' is unsupported; attempted to update from 'false' to 'true'",
    )
  },
)
