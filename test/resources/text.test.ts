import t from 'tap'
import type { Resource } from '../../src/messages/resource.ts'
import {
  describe,
  describeResource,
  formatResources,
  stateAttributes,
  stateReservations,
  stateResources,
} from '../../src/resources/format.ts'
import {
  parseAgentResources,
  parseAttributes,
  parseResourceList,
  parseResources,
} from '../../src/resources/parse.ts'
import {
  addQuantities,
  covers,
  coversAny,
  formatQuantities,
  parseAlternatives,
  parseLimits,
  parseQuantities,
  quantitiesOf,
  subtractQuantities,
} from '../../src/resources/quantities.ts'
import { toBothForms, toPreRefinement, toRefinement } from '../../src/resources/reservations.ts'
import { Resources } from '../../src/resources/resources.ts'
import {
  isStrictSubrole,
  isWithinRole,
  validateRole,
  validateRoles,
} from '../../src/resources/roles.ts'
import { allocationRole, taskJson } from '../../src/resources/task-json.ts'
import {
  validateLimits,
  validateResource,
  validateResources,
} from '../../src/resources/validate.ts'
import fc from '../properties.ts'

const cpus = (value: number, fields: Partial<Resource> = {}): Resource => ({
  name: 'cpus',
  type: 'SCALAR',
  scalar: { value },
  ...fields,
})

t.test('parses resources from flags', async t => {
  const text = 'cpus:24;gpus:2;mem:24576;ports:[21000-24000,30000-34000];bugs(debug_role):{a,b,c}'
  const resources = parseResources(text)
  t.equal(resources.get('mem'), 24576)
  t.same(resources.ports(), [
    { begin: 21000, end: 24000 },
    { begin: 30000, end: 34000 },
  ])
  t.same(resources.reserved('debug_role').items('bugs'), ['a', 'b', 'c'])
  t.ok(
    parseResources(
      ' cpus : 24 ;\n gpus:2;mem:24576; ports:[ 21000 - 24000, 30000-34000 ];;bugs (debug_role):{ a, b,c}',
    ).equals(resources),
  )
  t.ok(parseResources('').isEmpty)
  t.same(parseResourceList('gpus:0'), [{ name: 'gpus', type: 'SCALAR', scalar: { value: 0 } }])
  t.equal(parseResources('cpus:1;mem(*):2', { defaultRole: 'eng' }).reserved('eng').get('cpus'), 1)
  t.equal(parseResources('cpus:1;mem(*):2', { defaultRole: 'eng' }).unreserved().get('mem'), 2)
  const json = '[{"name":"cpus","type":"SCALAR","scalar":{"value":"2"},"role":"a"}]'
  t.ok(parseResources(json).equals(parseResources('cpus(a):2')), 'JSON, numbers as text too')
})

t.test('reports syntax errors', async t => {
  const wrong: [string, RegExp][] = [
    ['cpus:-1', /'cpus:-1': '-1' is negative/],
    ['cpus:nan', /'nan' is not a finite number/],
    ['cpus:inf', /'inf' is not a finite number/],
    ['cpus:1e999', /too large/],
    ['cpus:four', /'four' is not a number/],
    ['cpus:1;mem', /'mem': missing or extra ':'/],
    ['cpus:1:2', /missing or extra ':'/],
    ['cpus:', /the value is missing/],
    [':1', /the name is missing/],
    ['cpus:1;cpus:2', /'cpus' is given twice/],
    ['cpus:0.0001', /'cpus' is invalid: Invalid scalar resource: value <= 0/],
    ['gpus:0.5', /must be an unsigned integer/],
    ['cpus(a:1', /mismatched parentheses/],
    ['cpus(/bad):1', /Role '\/bad' cannot start with a slash/],
    ['ports:[5-1]', /'5-1' begins after its end/],
    ['ports:[1-5', /'\]' is missing/],
    ['ports:[1-a]', /'1-a' is not a range/],
    ['ports:[5]', /'5' is not a range/],
    ['ports:[-1-5]', /not a range of non-negative/],
    ['ports:[1-99999999999999999999]', /not a range/],
    ['ports:[1-5,3-8]', /overlapping ranges/],
    ['disks:{a,}', /not a set/],
    ['disks:{a', /'}' is missing/],
    ['disks:{a,a}', /duplicated elements/],
    ['[{', /not JSON/],
    ['[{"name":"cpus"}]', /at 0\.type/],
    ['[{"name":"x","type":"TEXT","text":{"value":"y"}}]', /Unsupported resource type/],
  ]
  for (const [text, message] of wrong) {
    t.throws(
      () => parseResources(text),
      { name: 'UserError', code: 'invalid_value', message },
      text,
    )
  }
  t.throws(() => parseAgentResources('x:1;x(a):[1-2]'), /same name \('x'\) but different types/)
  for (const [resource, message] of [
    [cpus(1, { revocable: {} }), /Revocable resources cannot be specified/],
    [cpus(1, { role: 'a', reservation: {} }), /Dynamic reservations cannot be specified/],
    [
      { name: 'disk', type: 'SCALAR', scalar: { value: 1 }, disk: { persistence: { id: 'v' } } },
      /Persistent volumes cannot/,
    ],
  ] as const) {
    t.throws(() => parseAgentResources(JSON.stringify([resource])), message)
  }
  t.equal(parseAgentResources('cpus:1;cpus(a):2').length, 2)
})

t.test('formatted resources parse back', async t => {
  const names = fc.constantFrom('cpus', 'mem', 'odd name', 'a:b')
  const stack = fc.constantFrom<NonNullable<Resource['reservations']>>(
    [],
    [{ type: 'STATIC', role: 'eng' }],
    [{ type: 'DYNAMIC', role: 'eng' }],
    [{ type: 'DYNAMIC', role: 'eng', principal: 'p' }],
    [
      { type: 'STATIC', role: 'eng' },
      { type: 'DYNAMIC', role: 'eng/a', principal: 'p' },
    ],
  )
  const resource = fc.oneof(
    fc.tuple(names, fc.integer({ min: 1, max: 10 ** 12 }), stack).map(
      ([name, milli, reservations]): Resource => ({
        name,
        type: 'SCALAR',
        scalar: { value: milli / 1000 },
        reservations,
      }),
    ),
    fc.tuple(fc.nat(9), fc.nat(9), stack).map(
      ([begin, length, reservations]): Resource => ({
        name: 'ports',
        type: 'RANGES',
        ranges: { range: [{ begin, end: begin + length }] },
        reservations,
      }),
    ),
    fc.tuple(fc.uniqueArray(fc.string({ maxLength: 3 })), stack).map(
      ([item, reservations]): Resource => ({
        name: 'things',
        type: 'SET',
        set: { item },
        reservations,
      }),
    ),
  )
  fc.assert(
    fc.property(fc.array(resource), list => {
      const resources = Resources.of(list)
      t.ok(parseResources(formatResources(resources)).equals(resources), formatResources(resources))
    }),
  )
  t.equal(
    formatResources(parseResources('cpus:1;ports(a):[1-2, 5-6];d:{x,y}')),
    'cpus:1;ports(a):[1-2, 5-6];d:{x, y}',
  )
})

t.test('attributes', async t => {
  const attributes = parseAttributes('rack:r1;level:10;ports:[1-5];os:centos:5\nneg:-1x')
  t.same(attributes, [
    { name: 'rack', type: 'TEXT', text: { value: 'r1' } },
    { name: 'level', type: 'SCALAR', scalar: { value: 10 } },
    { name: 'ports', type: 'RANGES', ranges: { range: [{ begin: 1, end: 5 }] } },
    { name: 'os', type: 'TEXT', text: { value: 'centos:5' } },
    { name: 'neg', type: 'TEXT', text: { value: '-1x' } },
  ])
  t.same(stateAttributes(attributes), {
    rack: 'r1',
    level: 10,
    ports: '[1-5]',
    os: 'centos:5',
    neg: '-1x',
  })
  t.throws(() => parseAttributes('rack'), /missing ':'/)
  t.throws(() => parseAttributes(':x'), /the name is missing/)
  t.throws(() => parseAttributes('a:{b}'), /cannot be a set/)
})

t.test('the JSON of /state', async t => {
  const resources = parseResources('cpus:1.5;cpus(eng):2;mem:64;ports:[31000-32000];s:{b,a}').add(
    Resources.of([cpus(3, { revocable: {} })]),
  )
  t.same(stateResources(resources), {
    cpus: 3.5,
    disk: 0,
    gpus: 0,
    mem: 64,
    ports: '[31000-32000]',
    s: '{a, b}',
    cpus_revocable: 3,
  })
  t.same(stateReservations(resources), { eng: { cpus: 2, disk: 0, gpus: 0, mem: 0 } })
  t.same(stateResources(Resources.empty), { cpus: 0, disk: 0, gpus: 0, mem: 0 })
})

t.test('a task in /state', async t => {
  const least = {
    name: 'web',
    task_id: { value: 't' },
    framework_id: { value: 'F' },
    agent_id: { value: 'S' },
    state: 'TASK_RUNNING' as const,
  }
  const base = {
    id: 't',
    name: 'web',
    framework_id: 'F',
    executor_id: '',
    slave_id: 'S',
    state: 'TASK_RUNNING',
    resources: stateResources(Resources.empty),
    role: '*',
  }
  t.strictSame(taskJson(least), { ...base, statuses: [] }, 'what it has not is not there')
  const labels = [{ key: 'tier', value: 'front' }]
  const rest = {
    user: 'ada',
    limits: { cpus: { value: Number.POSITIVE_INFINITY }, mem: { value: 64 } },
    discovery: { visibility: 'CLUSTER' as const, name: 'web' },
    container: { type: 'MESOS' as const },
    health_check: { type: 'TCP' as const, tcp: { port: 80 } },
  }
  const status = {
    state: 'TASK_FAILED' as const,
    timestamp: 5,
    healthy: false,
    message: 'it broke',
    reason: 'REASON_COMMAND_EXECUTOR_FAILED' as const,
    check_status: { type: 'TCP' as const, tcp: { succeeded: false } },
  }
  const network_infos = [{ name: 'n' }]
  const task = {
    ...least,
    ...rest,
    labels: { labels },
    executor_id: { value: 'E' },
    resources: [
      cpus(1.23456, { allocation_info: { role: 'eng' } }),
      ...[1, 2].map(value => ({ ...cpus(value), name: 'mem' })),
    ],
    statuses: [
      { ...status, task_id: { value: 't' }, container_status: { network_infos, executor_pid: 7 } },
      { task_id: { value: 't' }, state: 'TASK_RUNNING' as const, labels: { labels } },
    ],
  }
  const health_check = {
    type: 'TCP',
    tcp: { protocol: 'IPv4', port: 80 },
    consecutive_failures: 3,
    delay_seconds: 15,
    grace_period_seconds: 10,
    interval_seconds: 10,
    timeout_seconds: 20,
  }
  t.strictSame(taskJson(task), {
    ...base,
    ...rest,
    health_check,
    labels,
    executor_id: 'E',
    role: 'eng',
    resources: { cpus: 1.23456, disk: 0, gpus: 0, mem: 3 },
    limits: { cpus: 'Infinity', mem: 64 },
    statuses: [
      { ...status, container_status: { network_infos } },
      { state: 'TASK_RUNNING', timestamp: 0, labels },
    ],
  })
})

t.test('human-readable formatting', async t => {
  const reservations: Resource['reservations'] = [
    { type: 'DYNAMIC', role: 'a', principal: 'p', labels: { labels: [{ key: 'k', value: 'v' }] } },
  ]
  t.equal(
    describe(
      Resources.of([
        cpus(1, { allocation_info: { role: 'a' }, reservations }),
        { ...cpus(2), name: 'mem' },
      ]),
    ),
    'cpus(allocated: a)(reservations: [(DYNAMIC,a,p,{k: v})]):1; mem:2',
  )
  const volume = { mode: 'RW' as const, container_path: 'data', host_path: '/x' }
  const disk = {
    source: { type: 'MOUNT' as const, mount: { root: '/mnt' } },
    persistence: { id: 'v' },
    volume,
  }
  t.equal(
    describeResource({ name: 'disk', type: 'SCALAR', scalar: { value: 8 }, disk, shared: {} }),
    'disk[MOUNT:/mnt,v:/x:data:rw]<SHARED>:8',
  )
  t.equal(describeResource(cpus(1, { revocable: {} })), 'cpus{REV}:1')
  t.equal(describe(Resources.empty), '{}')
})

t.test('roles', async t => {
  for (const role of ['*', 'a', 'a/b', 'a.b', 'a-b', '...'])
    t.equal(validateRole(role), undefined, role)
  const wrong: [string, string][] = [
    ['', 'Role names cannot be the empty string'],
    ['/bad', "Role '/bad' cannot start with a slash"],
    ['bad/', "Role 'bad/' cannot end with a slash"],
    ['a//b', "Role 'a//b' cannot contain two adjacent slashes"],
    ['a/./b', "Role 'a/./b' cannot include '.' as a component"],
    ['..', "Role '..' cannot include '..' as a component"],
    ['a/*', "Role 'a/*' cannot include '*' as a component"],
    ['a/-b', "Role component '-b' is invalid because it starts with a dash"],
    ['a b', "Role component 'a b' is invalid because it contains backspace or whitespace"],
    ['a\x7f', "Role component 'a\x7f' is invalid because it contains backspace or whitespace"],
  ]
  for (const [role, reason] of wrong) t.equal(validateRole(role), reason)
  t.equal(validateRoles(['a', '/b']), "Role '/b' cannot start with a slash")
  t.equal(validateRoles(['a', 'b']), undefined)
  t.ok(isStrictSubrole('a/b', 'a'))
  t.notOk(isStrictSubrole('ab', 'a'))
  t.notOk(isStrictSubrole('a', 'a'))
  t.notOk(isStrictSubrole('b/c', 'a'))
  t.strictSame(
    ['a', 'a/b', 'a/b/c', 'ab', 'b', 'b/a'].map(role => isWithinRole(role, 'a')),
    [true, true, true, false, false, false],
  )
})

t.test('validates resources', async t => {
  const disk = (fields: Partial<Resource>): Resource => ({
    name: 'disk',
    type: 'SCALAR',
    scalar: { value: 1 },
    ...fields,
  })
  const dynamic = (role: string) => ({ type: 'DYNAMIC' as const, role })
  const wrong: [Resource, RegExp][] = [
    [{ ...cpus(1), name: '' }, /^Empty resource name/],
    [cpus(-1), /value <= 0/],
    [cpus(Number.NaN), /not finite/],
    [cpus(1e300), /too large/],
    [{ name: 'cpus', type: 'SCALAR' }, /^Invalid scalar resource$/],
    [{ ...cpus(1), set: {} }, /^Invalid scalar resource$/],
    [{ name: 'p', type: 'RANGES' }, /^Invalid ranges resource$/],
    [{ name: 'p', type: 'RANGES', ranges: { range: [{ begin: 2, end: 1 }] } }, /begin > end/],
    [
      {
        name: 'p',
        type: 'RANGES',
        ranges: {
          range: [
            { begin: 3, end: 4 },
            { begin: 1, end: 3 },
          ],
        },
      },
      /overlapping/,
    ],
    [{ name: 's', type: 'SET' }, /^Invalid set resource$/],
    [{ name: 's', type: 'TEXT' }, /^Unsupported resource type/],
    [cpus(1, { disk: {} }), /DiskInfo should not be set for cpus/],
    [disk({ disk: { source: { type: 'PATH', mount: {} } } }), /Mount should not be set for PATH/],
    [disk({ disk: { source: { type: 'RAW', path: {} } } }), /Path should not be set for RAW/],
    [disk({ disk: { source: { type: 'UNKNOWN' } } }), /Unsupported/],
    [cpus(1, { role: '/a' }), /cannot start with a slash/],
    [cpus(1, { reservation: {} }), /role "\*" cannot be dynamically reserved/],
    [
      cpus(1, { role: 'a', reservation: { type: 'DYNAMIC' } }),
      /ReservationInfo.type' must not be set/,
    ],
    [cpus(1, { role: 'a', reservation: { role: 'a' } }), /ReservationInfo.role' must not be set/],
    [cpus(1, { reservations: [{ role: 'a' }] }), /type' field must be set/],
    [cpus(1, { reservations: [{ type: 'STATIC' }] }), /role' field must be set/],
    [cpus(1, { reservations: [dynamic('*')] }), /role "\*" cannot be reserved/],
    [
      cpus(1, { reservations: [dynamic('a'), { type: 'STATIC', role: 'a/b' }] }),
      /cannot be STATIC/,
    ],
    [
      cpus(1, { reservations: [dynamic('a'), dynamic('b')] }),
      /role 'b' is not a refinement of 'a'/,
    ],
    [cpus(1, { role: 'b', reservations: [dynamic('a')] }), /'b' does not match the role 'a'/],
    [cpus(1, { role: 'a', reservations: [dynamic('a')] }), /either be both set/],
    [cpus(1, { reservation: {}, reservations: [{ type: 'STATIC', role: 'a' }] }), /is STATIC/],
    [
      cpus(1, { role: 'a', reservation: { principal: 'p' }, reservations: [dynamic('a')] }),
      /principal 'p'|with 'p' does not match/,
    ],
    [
      cpus(1, { role: 'a', reservations: [dynamic('a'), dynamic('a/b')] }),
      /'Resource.role' must not be set/,
    ],
    [cpus(1, { shared: {} }), /Resource cpus cannot be shared/],
    [disk({ shared: {} }), /Only persistent volumes can be shared/],
  ]
  for (const [resource, reason] of wrong) t.match(validateResource(resource), reason)
  const right = [
    cpus(0),
    cpus(1, { role: 'a', reservation: { principal: 'p' } }),
    cpus(1, { role: 'a', reservation: {}, reservations: [dynamic('a')] }),
    cpus(1, { reservations: [dynamic('a'), dynamic('a/b')] }),
    disk({
      disk: { source: { type: 'MOUNT', mount: { root: '/m' } }, persistence: { id: 'v' } },
      shared: {},
    }),
  ]
  t.equal(validateResources(right), undefined)

  const values = { scalar: { value: 1 }, ranges: {}, set: {} }
  for (const own of ['scalar', 'ranges', 'set'] as const) {
    const resource = { name: 'r', type: own.toUpperCase(), [own]: values[own] } as Resource
    t.equal(validateResource(resource), undefined)
    for (const other of ['scalar', 'ranges', 'set'] as const) {
      if (other === own) continue
      const both = { ...resource, [other]: values[other] }
      t.equal(validateResource(both), `Invalid ${own} resource`, `${own} with ${other}`)
    }
  }
  t.equal(
    validateResources([cpus(1), cpus(-1)]),
    "Resource 'cpus:-1' is invalid: Invalid scalar resource: value <= 0",
  )
})

t.test('the pre-refinement reservation format', async t => {
  t.same(toPreRefinement(cpus(1)), cpus(1, { role: '*' }))
  t.same(
    toPreRefinement(cpus(1, { reservations: [{ type: 'STATIC', role: 'a' }] })),
    cpus(1, { role: 'a' }),
  )
  const dynamic = cpus(1, { reservations: [{ type: 'DYNAMIC', role: 'a', principal: 'p' }] })
  const old = cpus(1, { role: 'a', reservation: { principal: 'p' } })
  t.same(toPreRefinement(dynamic), old)
  t.same(toRefinement(old), dynamic)
  t.same(toRefinement(cpus(1, { role: '*' })), cpus(1))
  const refined = cpus(1, {
    reservations: [
      { type: 'STATIC', role: 'a' },
      { type: 'DYNAMIC', role: 'a/b' },
    ],
  })
  t.equal(toPreRefinement(refined), undefined)
})

t.test('quantities', async t => {
  const alternatives = parseAlternatives('cpus:0.01|mem:32')
  t.equal(alternatives.length, 2)
  t.ok(coversAny(parseResources('mem:32').scalars(), alternatives))
  t.notOk(coversAny(parseResources('mem:31;disk:9').scalars(), alternatives))
  t.ok(coversAny(new Map(), []))
  const a = parseQuantities('cpus:1; mem:10')
  const b = parseQuantities('cpus:0.25;gpus:0')
  t.same(Object.fromEntries(addQuantities(a, b)), { cpus: 1_250, mem: 10_000 })
  t.same(Object.fromEntries(subtractQuantities(a, b)), { cpus: 750, mem: 10_000 })
  t.ok(subtractQuantities(b, a).size === 0)
  t.ok(covers(a, b))
  t.notOk(covers(b, a))
  t.same(quantitiesOf({ cpus: { value: 0.5 }, mem: { value: 0 } }), new Map([['cpus', 500]]))
  t.throws(() => parseQuantities('cpus'), /missing or extra ':'/)
  t.throws(() => parseQuantities('cpus:-1'), /negative values are not allowed/)
  t.throws(() => parseQuantities('cpus:x'), /only scalar values are allowed/)
})

t.test('limits have a fixed order, and 0 is one', t => {
  const limits = parseLimits(' mem:0;;cpus:1 ; cpus : 0.5;gpus:2')
  t.strictSame(
    [...limits],
    [
      ['mem', 0],
      ['cpus', 1_500],
      ['gpus', 2_000],
    ],
  )
  t.equal(formatQuantities(limits), 'cpus:1.5; gpus:2; mem:0')
  t.strictSame([...parseQuantities('mem:0;cpus:1')], [['cpus', 1_000]])
  for (const text of ['a:1:2', ':1', 'a:']) {
    t.throws(() => parseLimits(text), {
      message: `'${text}': missing or extra ':'; write name:value`,
    })
  }
  t.throws(() => parseLimits('a:Infinity'), /is not a number/)
  t.strictSame(parseAlternatives(' |cpus:1| '), [new Map([['cpus', 1_000]])])
  t.strictSame([...quantitiesOf(undefined)], [])
  t.end()
})

t.test("a task's limits apply to requested resources, and are not below them", t => {
  const asked = parseResources('cpus:1;mem:64')
  const limit = (value: number) => ({ value })
  for (const [limits, resources, reason] of [
    [undefined, asked, undefined],
    [{}, asked, undefined],
    [{ cpus: limit(1), mem: limit(64) }, asked, undefined],
    [{ cpus: limit(Number.POSITIVE_INFINITY) }, asked, undefined],
    [{ disk: limit(1) }, asked, /^Only cpus and mem may be included/],
    [{ cpus: limit(0.9) }, asked, /^The cpu limit must be greater/],
    [{ cpus: limit(Number.NaN) }, asked, /^The cpu limit must be greater/],
    [{ mem: limit(63) }, asked, /^The memory limit must be greater/],
    [{ cpus: limit(1) }, parseResources('mem:1'), /a CPU request must also be specified/],
    [{ mem: limit(1) }, parseResources('cpus:1'), /a memory request must also be specified/],
  ] as const) {
    const why = validateLimits(limits, resources)
    if (reason) t.match(why, reason)
    else t.equal(why, undefined)
  }
  t.end()
})

t.test('a disk is described by its source, its volume, and where that is seen', t => {
  const persistence = { id: 'v' }
  for (const [disk, text] of [
    [{}, ''],
    [{ source: { type: 'PATH' } }, 'PATH'],
    [{ source: { type: 'PATH', path: { root: '/p' } } }, 'PATH:/p'],
    [{ source: { type: 'RAW', vendor: 'a', id: 'b', profile: 'c' } }, 'RAW(a,b,c)'],
    [{ source: { type: 'RAW', profile: 'c' } }, 'RAW(,,c)'],
    [{ source: { type: 'BLOCK', id: 'b' } }, 'BLOCK(,b,)'],
    [{ persistence, volume: { mode: 'RW', container_path: 'd' } }, 'v:d'],
  ] as const) {
    const resource = { name: 'disk', type: 'SCALAR', scalar: { value: 1 }, disk } as const
    t.equal(describeResource(resource), `disk[${text}]:1`)
  }
  const labels = { labels: [{ key: 'a' }, { key: 'b', value: 'c' }] }
  const reservations = [
    { type: 'STATIC' as const, role: 'r' },
    { type: 'DYNAMIC' as const, labels },
  ]
  t.equal(
    describeResource(cpus(1, { reservations })),
    'cpus(reservations: [(STATIC,r),(DYNAMIC,{a, b: c})]):1',
  )
  t.equal(describeResource({ name: 's', type: 'SET', set: {} }), 's:{}')
  t.end()
})

t.test('both forms of a reservation are shown where the old one can say it', t => {
  const stack = [{ type: 'DYNAMIC' as const, role: 'a', principal: 'p' }]
  const refined = [...stack, { type: 'DYNAMIC' as const, role: 'a/b' }]
  t.strictSame(toBothForms(cpus(1)), cpus(1, { role: '*' }))
  t.strictSame(toBothForms(cpus(1, { reservations: [] })), cpus(1, { role: '*' }))
  t.strictSame(
    toBothForms(cpus(1, { reservations: stack })),
    cpus(1, { role: 'a', reservation: { principal: 'p' }, reservations: stack }),
  )
  const deep = cpus(1, { reservations: refined })
  t.equal(toBothForms(deep), deep)
  t.end()
})

t.test('the role to which resources are allocated', t => {
  const to = (role: string) => cpus(1, { allocation_info: { role } })
  t.equal(allocationRole([cpus(1), cpus(1, { allocation_info: {} }), to('a'), to('b')]), 'a')
  t.equal(allocationRole([cpus(1)]), undefined)
  t.equal(allocationRole(undefined), undefined)
  t.end()
})

t.test('a task shows the amounts that it was given, except where several are added up', t => {
  const shown = (...resources: Resource[]) =>
    taskJson({
      name: 't',
      task_id: { value: 't' },
      framework_id: { value: 'F' },
      agent_id: { value: 'S' },
      state: 'TASK_RUNNING',
      resources,
    })['resources']
  const none = { cpus: 0, disk: 0, gpus: 0, mem: 0 }
  t.strictSame(shown(cpus(0.12345)), { ...none, cpus: 0.12345 })
  t.strictSame(shown(cpus(0.1234), cpus(0.2)), { ...none, cpus: 0.323 })
  t.strictSame(shown(cpus(0.12345, { revocable: {} }), cpus(1)), {
    ...none,
    cpus: 1,
    cpus_revocable: 0.12345,
  })
  t.end()
})
