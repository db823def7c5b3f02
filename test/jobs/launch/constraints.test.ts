// Matching of job constraints against an agent's attributes.

import t from 'tap'
import type { Offer } from '../../../src/framework/framework.ts'
import { readConstraints } from '../../../src/jobs/definition/constraint.ts'
import { meetsConstraints } from '../../../src/jobs/launch/constraints.ts'

t.test('constraints match attributes of every type, and all must hold', async t => {
  const range = [
    { begin: 1, end: 2 },
    { begin: 5, end: 9 },
  ]
  const attributes: Offer['attributes'] = [
    { name: 'rack', type: 'TEXT', text: { value: 'r1' } },
    { name: 'rack', type: 'TEXT', text: { value: 'r2' } },
    { name: 'set', type: 'SET', set: { item: ['a', 'b'] } },
    { name: 'ranges', type: 'RANGES', ranges: { range } },
    { name: 'no-items', type: 'SET', set: {} },
    { name: 'no-ranges', type: 'RANGES' },
  ]
  const fits = (text: string) =>
    meetsConstraints(
      { hostname: 'h', attributes },
      readConstraints(text.split('; ').map(it => it.split(' '))),
    )
  for (const text of [
    ...['set EQUALS {a,b}', 'ranges EQUALS [1-2,5-9]', 'no-items EQUALS {}', 'no-ranges EQUALS []'],
    'rack LIKE r2; rack EQUALS r1',
  ])
    t.ok(fits(text), text)
  for (const text of [
    'rack UNLIKE r2',
    'rack EQUALS r.',
    'rack EQUALS h',
    'rack LIKE r1; x LIKE .*',
  ])
    t.notOk(fits(text), text)
  t.ok(meetsConstraints({ hostname: 'h' }, readConstraints([['hostname', 'EQUALS', 'h']])))
})

t.test('EQUALS, LIKE and UNLIKE match attributes and the host name', t => {
  const rack = { name: 'rack', type: 'TEXT' as const, text: { value: 'r12' } }
  const disks = { name: 'disks', type: 'SCALAR' as const, scalar: { value: 4 } }
  const place = { hostname: 'node-1', attributes: [rack, disks] }
  const fits = (...row: string[]) => meetsConstraints(place, readConstraints([row]))
  t.ok(fits('rack', 'EQUALS', 'r12'))
  t.notOk(fits('rack', 'EQUALS', 'r1'))
  t.ok(fits('rack', 'LIKE', 'r1[23]'))
  t.notOk(fits('rack', 'LIKE', 'r1'))
  t.ok(fits('rack', 'UNLIKE', 'r1'))
  t.notOk(fits('zone', 'UNLIKE', 'x'))
  t.ok(fits('hostname', 'LIKE', 'node-.*'))
  t.ok(fits('disks', 'EQUALS', '4'))
  t.ok(fits('rack', 'MAX_PER', '1'))
  t.end()
})
