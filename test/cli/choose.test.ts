// Which thing a person means by a part of its id or name.

import t from 'tap'
import { resolveOne, type Naming } from '../../src/cli/client/match.ts'

interface Thing {
  id: string
  name: string
  alive?: boolean
}

const THINGS: Naming<Thing> = {
  kind: 'thing',
  idOf: ({ id }) => id,
  namesOf: ({ name }) => [name],
  isAlive: ({ alive = true }) => alive,
  hint: 'Say more.',
}

t.test('the best way in which a word fits decides', async t => {
  const things = [
    { id: 'c0ffee-S1', name: 'host-2' },
    { id: 'c0ffee-S2', name: 'host-10' },
    { id: 'c0ffee-S20', name: 'Host-3' },
    { id: 'c0ffee-S3', name: 'web-s20' },
  ]
  for (const [said, id] of [
    ['c0ffee-S2', 'c0ffee-S2'],
    ['C0FFEE-s2', 'c0ffee-S2'],
    ['S2', 'c0ffee-S2'],
    ['s20', 'c0ffee-S20'],
    ['host-3', 'c0ffee-S20'],
    ['host-1', 'c0ffee-S2'],
    ['web', 'c0ffee-S3'],
    ['b-s', 'c0ffee-S3'],
  ] as const) {
    t.equal(resolveOne(said, things, THINGS)?.id, id, said)
  }
  t.equal(resolveOne('x', things, THINGS), undefined)
  t.equal(resolveOne('', things, THINGS), undefined)
})

t.test('several that fit as well are listed, unless one of them is alive', async t => {
  const two = [
    { id: 'A-1', name: 'web' },
    { id: 'A-2', name: 'web' },
  ]
  t.throws(() => resolveOne('web', two, THINGS), {
    message: "'web' is ambiguous; it matches 2 things:\n  A-1  web\n  A-2  web",
    hint: 'Say more.',
  })
  const ended = two.map(thing => ({ ...thing, alive: false }))
  t.equal(resolveOne('web', [...ended, { id: 'A-3', name: 'web' }], THINGS)?.id, 'A-3')
  t.throws(() => resolveOne('web', ended, THINGS), { message: /matches 2/ })
  const many = Array.from({ length: 12 }, (_, i) => ({ id: `B-${i}`, name: 'x' }))
  t.throws(() => resolveOne('x', many, THINGS), {
    message: /12 things[^]*B-9 {2}x\n {2}and 2 more$/,
  })
})

t.test('the newest of several with one id is meant', async t => {
  const [newest, old] = [
    { id: 'A', name: 'new' },
    { id: 'A', name: 'old' },
  ]
  t.equal(resolveOne('A', [newest, old], THINGS), newest)
})

t.test('of things with one name that have all ended the last is meant', async t => {
  const ends = new Map([
    ['A', 5],
    ['B', 9],
    ['C', 7],
  ])
  const naming = { ...THINGS, endedAt: ({ id }: Thing) => ends.get(id) }
  const ended = [...ends.keys()].map(id => ({ id, name: 'web', alive: false }))
  t.equal(resolveOne('WEB', ended, naming)?.id, 'B')
  t.throws(() => resolveOne('we', ended, naming), { message: /matches 3/ }, 'not by a part')
  const two = ended.map(thing => ({ ...thing, alive: true }))
  t.throws(() => resolveOne('web', two, naming), { message: /matches 3/ }, 'those that run differ')
})
