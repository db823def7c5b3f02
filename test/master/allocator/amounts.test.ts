import t from 'tap'
import {
  addTo,
  commonScalars,
  maxAmounts,
  minAmounts,
  lend,
  revocableUpTo,
  relativeSize,
  upTo,
} from '../../../src/master/allocator/amounts.ts'
import { describe } from '../../../src/resources/format.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { parseLimits, parseQuantities } from '../../../src/resources/quantities.ts'
import { Resources } from '../../../src/resources/resources.ts'

const R = parseResources
const Q = parseQuantities

const revocable = (text: string) =>
  Resources.of(
    R(text)
      .list()
      .map(each => ({ ...each, revocable: {} })),
  )

/** A disk that is used as a whole. */
const mount = (value: number) =>
  Resources.of([
    {
      name: 'disk',
      type: 'SCALAR',
      scalar: { value },
      disk: { source: { type: 'MOUNT', mount: { root: '/m' } } },
    },
  ])

t.test('sums drop names whose amount is zero', async t => {
  const sums = new Map(Q('cpus:1;mem:5'))
  addTo(sums, Q('cpus:2;disk:3'), 1)
  t.strictSame(sums, new Map(Q('cpus:3;mem:5;disk:3')))
  addTo(sums, Q('cpus:3;mem:1'), -1)
  t.strictSame(sums, new Map([...Q('mem:4'), ...Q('disk:3')]))
})

t.test('minimum and maximum are computed per resource name', async t => {
  const [a, b] = [Q('cpus:1;mem:5;gpus:2'), Q('cpus:3;mem:2;disk:7')]
  t.strictSame(minAmounts(a, b), Q('cpus:1;mem:2'))
  t.strictSame(maxAmounts(a, b), Q('cpus:3;mem:5;gpus:2;disk:7'))
  t.strictSame(maxAmounts(a, Q('')), a)
})

t.test('a relative size is the sum of fractions, each capped at 1', async t => {
  t.equal(relativeSize(Q('cpus:1;mem:100;disk:9'), Q('cpus:4;mem:50;gpus:1')), 1.25)
  t.equal(relativeSize(Q('cpus:1'), Q('')), 0)
})

t.test('only unreserved, non-revocable resources count for quota', async t => {
  t.strictSame(commonScalars(R('cpus:1;cpus(a):2').add(revocable('cpus:4;mem:5'))), Q('cpus:1'))
})

t.test(
  'capping leaves reserved and revocable resources intact, and splits ports proportionally',
  t => {
    for (const [resources, most, expected] of [
      [R('cpus:4;mem:100'), 'cpus:4', 'cpus:4; mem:100'],
      [R('cpus:4;mem:100'), 'cpus:1', 'cpus:1; mem:100'],
      [R('cpus:4;mem:100'), 'cpus:0;gpus:0', 'mem:100'],
      [R('cpus:4;mem:100;ports:[1-10]'), 'cpus:1', 'cpus:1; mem:100; ports:[1-3]'],
      [R('cpus:4;mem:100;ports:[1-10]'), 'cpus:1;mem:50', 'cpus:1; mem:50; ports:[1-5]'],
      [R('cpus:4;ports:[1-10]'), 'cpus:0', '{}'],
      [R('cpus:4;ports(a):[1-10]'), 'cpus:0', 'ports(reservations: [(STATIC,a)]):[1-10]'],
      [R('cpus:4;cpus(a):2'), 'cpus:1', 'cpus:1; cpus(reservations: [(STATIC,a)]):2'],
      [R('cpus:4').add(revocable('cpus:2')), 'cpus:1', 'cpus:1; cpus{REV}:2'],
      [mount(50).add(R('disk:30')), 'disk:40', 'disk:30'],
      [mount(50).add(R('disk:30')), 'disk:60', 'disk[MOUNT:/m]:50; disk:10'],
    ] as const) {
      t.equal(
        describe(upTo(resources, parseLimits(most))),
        expected,
        `${describe(resources)} ${most}`,
      )
    }
    t.end()
  },
)

t.test('revocable resources are capped at the given amounts', async t => {
  const all = R('cpus:4').add(revocable('cpus:3;mem:100;disk:5'))
  t.equal(describe(revocableUpTo(all, Q('cpus:2;mem:200'))), 'cpus{REV}:2; mem{REV}:100')
})

t.test('lending leaves other and reserved resources unchanged, and does not split a disk', t => {
  for (const [resources, amounts, expected] of [
    [R('cpus:4;mem:100'), 'cpus:1', 'cpus{REV}:1; cpus:3; mem:100'],
    [R('cpus:4;mem:100'), 'cpus:4;mem:200', 'cpus{REV}:4; mem{REV}:100'],
    [R('cpus(a):4;cpus:1'), 'cpus:2', 'cpus(reservations: [(STATIC,a)]):4; cpus{REV}:1'],
    [mount(50).add(R('disk:30')), 'disk:20', 'disk[MOUNT:/m]{REV}:50; disk:30'],
    [mount(50).add(R('disk:30')), 'disk:60', 'disk[MOUNT:/m]{REV}:50; disk{REV}:10; disk:20'],
  ] as const) {
    t.equal(describe(lend(resources, Q(amounts))), expected, `${describe(resources)} ${amounts}`)
  }
  t.end()
})
