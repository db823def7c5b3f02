// Differences between two definitions of an app.

import t from 'tap'
import { changesBetween } from '../../../src/cli/services/differences.ts'

const [V0, V1] = ['2026-01-01', '2026-02-01'] as const

t.test('changes show their values, unless they may be secrets', async t => {
  const long = 'x'.repeat(40)
  for (const [before, after, ...expected] of [
    [{ a: 1, b: true }, { b: false, c: 'x' }, 'a 1 → -', 'b true → false', 'c - → x'],
    [{ a: '' }, { a: long }, `a  → ${long}`],
    [{ a: `${long}${long}` }, { a: 'y' }, `a ${'x'.repeat(60)}… → y`],
    [{ a: [1], b: [1] }, { a: [2], b: [1] }, 'a [1] → [2]'],
    [{ args: ['a', 'b'] }, { args: ['c'] }, 'args a b → c'],
    [{ a: null }, { a: { b: 1 } }, 'a null → {"b":1}'],
    [{ a: { b: 1 } }, { a: 'x' }, 'a {"b":1} → x'],
    [{ a: { b: 1, same: 1 } }, { a: { c: 2, same: 1 } }, 'a.b 1 → -', 'a.c - → 2'],
    [{ a: { b: { c: 1 } } }, { a: { b: { c: 2 } } }, 'a.b.c 1 → 2'],
    [{ a: { b: { c: { d: 1 } } } }, { a: { b: { c: { d: 2 } } } }, 'a.b.c.d 1 → 2'],
    [
      { env: { K: 'a' }, secrets: { s: { source: 'a' } } },
      { env: { K: 'b' }, secrets: { s: { source: 'b' } } },
      'env.K',
      'secrets.s.source',
    ],
    [
      { tasksRunning: 1, version: V0 },
      { tasksRunning: 2, version: V1 },
    ],
  ] as const) {
    t.strictSame(changesBetween(before, after), expected)
  }
})

t.test('long values and lists are shown where they differ; secrets are not', async t => {
  const of = (n: number) => ({
    cmd: `${'a'.repeat(99)}${n}${'b'.repeat(99)}`,
    constraints: n === 1 ? [] : [['rack', 'IS', 'r']],
    healthChecks: [{ intervalSeconds: n }],
    env: { A: `secret${n}` },
  })
  const part = (n: number) => `…${'a'.repeat(20)}${n}${'b'.repeat(39)}…`
  t.strictSame(changesBetween(of(1), of(2)), [
    `cmd ${part(1)} → ${part(2)}`,
    'constraints - → [["rack","IS","r"]]',
    'healthChecks[0].intervalSeconds 1 → 2',
    'env.A',
  ])
})
