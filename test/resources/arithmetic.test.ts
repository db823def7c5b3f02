// Resources at the edges of what can be written, printed and compared.

import t from 'tap'
import type { Resource } from '../../src/messages/resource.ts'
import type { Attribute } from '../../src/messages/values.ts'
import { describeResource, formatResources, stateAttributes } from '../../src/resources/format.ts'
import { canonical } from '../../src/resources/kind.ts'
import { originNow } from '../../src/resources/origins.ts'
import {
  parseAgentResources,
  parseAttributes,
  parseResourceList,
  parseResources,
} from '../../src/resources/parse.ts'
import { covers, parseQuantities, subtractQuantities } from '../../src/resources/quantities.ts'
import {
  equalRanges,
  normalise,
  subtractRanges,
  takeRanges,
  unionRanges,
} from '../../src/resources/ranges.ts'
import { toBothForms, toPreRefinement, toRefinement } from '../../src/resources/reservations.ts'
import { Resources } from '../../src/resources/resources.ts'
import { taskJson } from '../../src/resources/task-json.ts'
import { validateGpus, validateResource } from '../../src/resources/validate.ts'

const scalar = (value: number, more: Partial<Resource> = {}): Resource => ({
  name: 'disk',
  type: 'SCALAR',
  scalar: { value },
  ...more,
})
const spans = (...pairs: (readonly [number, number])[]) =>
  pairs.map(([begin, end]) => ({ begin, end }))
const ports = (...pairs: (readonly [number, number])[]): Resource => ({
  name: 'ports',
  type: 'RANGES',
  ranges: { range: spans(...pairs) },
})
const set = (...item: string[]): Resource => ({ name: 's', type: 'SET', set: { item } })
const of = (...list: Resource[]) => Resources.of(list)
const STATIC = { type: 'STATIC' as const, role: 'a' }
const DYNAMIC = { type: 'DYNAMIC' as const, role: 'a' }

t.test('an attribute is a number only if all of it is one', t => {
  const shown = (text: string) => stateAttributes(parseAttributes(` a : ${text} `))
  const numbers = { '+12': 12, '12.': 12, '1.25': 1.25, '.25': 0.25, '1e12': 1e12, '1E+2': 100 }
  for (const [text, a] of Object.entries({ ...numbers, '25e-2': 0.25, '0': 0 })) {
    t.strictSame(shown(text), { a }, text)
  }
  const texts = ['x1', '1x', '1.2.3', '.', '.x', '1e', '1ex', '1ex2', 'e1', '++1', '0x10']
  for (const a of [...texts, 'info', 'xinf', 'banana', 'nano', 'a[', 'a{']) {
    t.strictSame(shown(a), { a }, a)
  }
  for (const text of ['-inf', '+Infinity', 'NaN']) {
    t.throws(() => shown(text), /is not a finite number/, text)
  }
  t.throws(() => parseAttributes('a: '), /the value is missing/)
  t.strictSame(stateAttributes(parseAttributes('a:1\n \n;b:[]')), { a: 1, b: '[]' })
  t.end()
})

t.test('attributes without a value, and sets, are shown', t => {
  const types = ['SCALAR', 'RANGES', 'SET', 'TEXT'] as const
  const bare = types.map((type): Attribute => ({ name: type, type }))
  const item = { name: 'items', type: 'SET' as const, set: { item: ['a', 'b'] } }
  t.strictSame(stateAttributes([...bare, item]), {
    SCALAR: 0,
    RANGES: '[]',
    SET: '{}',
    TEXT: '',
    items: '{a, b}',
  })
  t.strictSame(stateAttributes(undefined), {})
  t.end()
})

t.test('blanks do not count in a resource, and its amount may be empty', t => {
  const cases: [string, Resource][] = [
    ['ports:[ ]', ports()],
    ['ports: [ 7 - 7 , 10-12 ]', ports([7, 7], [10, 12])],
    ['s:{ }', set()],
    ['s:{ b , a }', set('b', 'a')],
    ['disk ( a ) : 1', scalar(1, { reservations: [STATIC] })],
    ['disk(*):1', scalar(1)],
    [` \n${JSON.stringify([scalar(1)])}`, scalar(1)],
  ]
  for (const [text, resource] of cases) t.strictSame(parseResourceList(text), [resource], text)
  t.end()
})

t.test('a mistake in a resource is named with its part', t => {
  const range = 'is not a range of non-negative integers like 1-5'
  const parentheses = 'mismatched parentheses; write name(role):value'
  const cases: [string, string][] = [
    ['a(b)c:1', parentheses],
    [')a:1', parentheses],
    ['a(b(c)):1', parentheses],
    ['(b):1', 'the name is missing'],
    ['a():1', 'Role names cannot be the empty string'],
    ['a: four', "'four' is not a number, nor ranges like [1-5,8-9], nor a set like {a,b}"],
    ['a:[1-2, 3-4x]', `'3-4x' ${range}`],
    ['a:[99999999999999999999-5]', `'99999999999999999999-5' ${range}`],
    ['a:[1-2, 4-3]', "'4-3' begins after its end"],
    ['a:{b,{c}', "'{b,{c}' is not a set like {a,b}"],
    ['a:{b}}', "'{b}}' is not a set like {a,b}"],
  ]
  for (const [text, why] of cases) {
    const error: unknown = t.throws(() => parseResources(`cpus:1; ${text} `))
    t.equal((error as Error).message, `'${text}': ${why}`)
  }
  t.end()
})

t.test('the default role is for resources that name no reservation', t => {
  const read = (resource: Resource) =>
    parseAgentResources(JSON.stringify([resource]), { defaultRole: 'b' })[0]?.reservations
  t.strictSame(read(scalar(1, { reservations: [STATIC] })), [STATIC])
  t.strictSame(read(scalar(1, { reservations: [] })), [{ ...STATIC, role: 'b' }])
  t.strictSame(read(scalar(1, { disk: { source: { type: 'PATH', path: {} } } }))?.length, 1)
  const refined = scalar(1, { reservations: [STATIC, { ...DYNAMIC, role: 'a/b' }] })
  t.throws(() => read(refined), /Dynamic reservations cannot/)
  t.end()
})

t.test('the short form is printed only where it loses nothing', t => {
  const short: [Resource, string][] = [
    [scalar(12.5), 'disk:12.5'],
    [scalar(1, { reservations: [STATIC] }), 'disk(a):1'],
    [set('a', 'b'), 's:{a, b}'],
  ]
  for (const [resource, text] of short) t.equal(formatResources(of(resource)), text)
  const properties: Partial<Resource>[] = [
    { allocation_info: { role: 'a' } },
    { disk: {} },
    { revocable: {} },
    { shared: {} },
    { provider_id: { value: 'p' } },
    { name: '' },
    { name: 'a b' },
    { scalar: { value: 1e21 } },
    { reservations: [DYNAMIC] },
    { reservations: [STATIC, { ...DYNAMIC, role: 'a/b' }] },
    { reservations: [{ ...STATIC, principal: 'p' }] },
    { reservations: [{ ...STATIC, labels: {} }] },
    { reservations: [{ type: 'STATIC' }] },
    { reservations: [{ ...STATIC, role: '' }] },
    { reservations: [{ ...STATIC, role: 'a:b' }] },
  ]
  for (const resource of [
    ...properties.map(more => scalar(1, more)),
    set('', 'a'),
    set('a', 'b,'),
  ]) {
    const resources = of(scalar(1, { name: 'cpus' }), resource)
    t.equal(formatResources(resources), JSON.stringify(resources), JSON.stringify(resource))
  }
  t.end()
})

t.test('a resource with parts left out is described without them', t => {
  const cases: [Resource, string][] = [
    [{ name: 'p', type: 'RANGES', ranges: {} }, 'p:[]'],
    [{ name: 's', type: 'SET' }, 's:{}'],
    [scalar(1, { allocation_info: {} }), 'disk:1'],
    [
      scalar(1, { reservations: [{ ...DYNAMIC, labels: {} }] }),
      'disk(reservations: [(DYNAMIC,a,{})]):1',
    ],
  ]
  for (const [resource, text] of cases) t.equal(describeResource(resource), text)
  t.end()
})

t.test('resources at the edge of validity', t => {
  const valid = [
    ports([0, 0], [1, 1]),
    ports([5, 6], [1, 2], [3, 4]),
    scalar(0.001),
    scalar(1, { role: 'a', reservations: [] }),
    scalar(1, { role: 'a', reservations: [STATIC] }),
    scalar(1, { disk: { source: { type: 'PATH', path: {} } } }),
    scalar(1, {
      role: 'a',
      reservation: { principal: 'p' },
      reservations: [{ ...DYNAMIC, principal: 'p' }],
    }),
    scalar(1, { reservations: [{ ...DYNAMIC, principal: 'p' }] }),
  ]
  for (const each of valid) t.equal(validateResource(each), undefined, JSON.stringify(each))
  const invalid: [Partial<Resource>, RegExp][] = [
    [{ role: '/a', reservations: [] }, /cannot start with a slash/],
    [{ role: '/a', reservation: {} }, /cannot start with a slash/],
    [{ role: '*', reservation: {} }, /cannot be dynamically reserved/],
    [{ reservations: [{ ...STATIC, role: '/a' }] }, /cannot start with a slash/],
    [{ reservation: {}, reservations: [DYNAMIC] }, /either be both set/],
    [
      { reservation: {}, reservations: [DYNAMIC, { ...DYNAMIC, role: 'a/b' }] },
      /'Resource.reservation' must not be set if there is more than one/,
    ],
    [
      { role: 'a', reservation: {}, reservations: [{ ...DYNAMIC, principal: 'q' }] },
      /with '' does not match the principal 'q'/,
    ],
    [
      { role: 'a', reservation: { principal: 'p' }, reservations: [DYNAMIC] },
      /with 'p' does not match the principal ''/,
    ],
  ]
  for (const [more, why] of invalid) t.match(validateResource(scalar(1, more)), why)
  t.equal(validateGpus({ ...set('a'), name: 'gpus' }), undefined)
  t.end()
})

t.test('empty and invalid amounts are no resources', t => {
  const nothing: Resource[] = [
    scalar(Number.POSITIVE_INFINITY),
    scalar(Number.NaN),
    ports(),
    ports([2, 1]),
    set(),
    ...(['SCALAR', 'RANGES', 'SET', 'TEXT'] as const).map(type => ({ name: 'x', type })),
  ]
  for (const each of nothing) t.equal(of(each), Resources.empty, JSON.stringify(each))
  t.end()
})

t.test('resources are equal only if all their amounts are', t => {
  const volume = scalar(1, { disk: { persistence: { id: 'v' } } })
  const all = [
    of(),
    of(scalar(1)),
    of(scalar(2)),
    of(scalar(1), set('a')),
    of(volume),
    of(volume, volume),
    of(set('a')),
    of(set('a', 'b')),
    of(set('a', 'c')),
    of(ports([1, 3])),
    of(ports([2, 3])),
    of(ports([1, 4])),
    of(ports([1, 3], [7, 8])),
    of(ports([1, 3], [7, 9])),
  ]
  for (const [i, one] of all.entries()) {
    const same = all.map(other => Resources.of(other.list()).equals(one))
    t.strictSame(
      same,
      all.map((_, k) => k === i),
    )
  }
  t.notOk(of(volume).contains(of(volume, volume)))
  t.ok(of(volume, volume).contains(of(volume, volume)))
  t.ok(equalRanges(spans([1, 2]), spans([1, 2])))
  t.end()
})

t.test('a sum of many has each kind once, in order', t => {
  const volume = scalar(1, { disk: { persistence: { id: 'v' } } })
  const sum = Resources.sum([
    of(set('c'), ports([5, 6]), volume, scalar(1)),
    of(set('b'), ports([1, 2]), volume, volume, scalar(2)),
    of(set('a', 'c'), ports([3, 3]), scalar(4)),
  ])
  t.strictSame(sum.list(), [
    set('a', 'b', 'c'),
    ports([1, 3], [5, 6]),
    volume,
    volume,
    volume,
    scalar(7),
  ])
  t.strictSame([...sum.scalars()], [['disk', 10_000]])
  t.end()
})

t.test('amounts of one name are joined over all roles', t => {
  const role = { role: 'a' }
  const all = of(set('b'), { ...set('a'), ...role }, ports([3, 4]), { ...ports([1, 2]), ...role })
  t.strictSame([all.items('s'), all.ports()], [['a', 'b'], spans([1, 4])])
  t.ok(all.reserved('*').isEmpty)
  t.strictSame(all.reservations().get('a')?.kinds().length, 2)
  const reservations = [STATIC]
  t.strictSame(all.find({ s: 2, ports: 3 })?.list(), [
    { ...set('a'), reservations },
    set('b'),
    { ...ports([1, 2]), reservations },
    ports([3, 3]),
  ])
  t.strictSame(all.find({ s: 1 })?.list(), [{ ...set('a'), reservations }])
  t.equal(all.find({ other: 0.0001 }), Resources.empty, 'less than a thousandth is nothing')
  const shared = scalar(1, { shared: {} })
  t.strictSame(of(scalar(1), shared).shared().list(), [shared])
  t.notOk(of(scalar(2, { shared: {} })).contains(of(shared)))
  t.end()
})

t.test('ranges that need no change are handed back', t => {
  const some = spans([0, 0], [2, 5])
  t.equal(normalise(some), some)
  t.equal(unionRanges(some, []), some)
  t.equal(unionRanges([], some), some)
  t.equal(subtractRanges(some, spans([1, 1], [6, 9])), some)
  t.strictSame(subtractRanges(some, spans([0, 0], [2, 2], [5, 5])), spans([3, 4]))
  t.strictSame(normalise(spans([9, 8], [2, 2], [1, 1])), spans([1, 2]))
  t.strictSame([takeRanges(some, 0), takeRanges(some, 1)], [[], spans([0, 0])])
  t.end()
})

t.test('the order of fields and labels does not count, that of other lists does', t => {
  const one = { c: 1, a: null, b: undefined, labels: [{ key: 'y' }, { key: 'x' }], list: [2, 1] }
  t.equal(canonical(one), '{"a":null,"c":1,"labels":[{"key":"x"},{"key":"y"}],"list":[2,1]}')
  t.end()
})

t.test('a reservation keeps its labels in both forms, and gains no empty fields', t => {
  const labels = { labels: [{ key: 'k' }] }
  for (const reservation of [{}, { labels }]) {
    const old = scalar(1, { role: 'a', reservation })
    const refined = scalar(1, { reservations: [{ ...DYNAMIC, ...reservation }] })
    t.strictSame(toRefinement(old), refined)
    t.strictSame(toRefinement({ ...old, reservations: [] }), refined)
    t.strictSame(toPreRefinement(refined), old)
    t.equal(toRefinement(refined), refined)
    t.strictSame(toBothForms(old), old)
  }
  t.strictSame(toRefinement(scalar(1, { reservation: {} })), scalar(1))
  t.end()
})

t.test('a quantity contains an equal one, with no remainder', t => {
  const some = parseQuantities('cpus:1; ')
  t.ok(covers(some, some))
  t.equal(subtractQuantities(some, some).size, 0)
  t.end()
})

t.test('labels without a list are shown as an empty one', t => {
  const task_id = { value: 't' }
  const state = 'TASK_RUNNING' as const
  const ids = { task_id, framework_id: { value: 'F' }, agent_id: { value: 'S' } }
  const shown = taskJson({
    ...ids,
    name: 't',
    state,
    labels: {},
    resources: [ports([1, 2])],
    statuses: [{ task_id, state, labels: {} }],
  })
  t.strictSame(
    [shown['labels'], shown['statuses'], shown['resources']],
    [
      [],
      [{ state, timestamp: 0, labels: [] }],
      { cpus: 0, disk: 0, gpus: 0, mem: 0, ports: '[1-2]' },
    ],
  )
  t.end()
})

t.test('an origin names a framework and a principal only if there are any', t => {
  const framework_id = { value: 'F' }
  t.strictSame(originNow(1, undefined, undefined), { made_ms: 1 })
  t.strictSame(originNow(1, framework_id, 'ada'), { made_ms: 1, framework_id, by: 'ada' })
  t.end()
})
