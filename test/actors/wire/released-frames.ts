// Frames with every kind of value, and the message that release 9aa2847f's `Outbox` wrote for them.

const BODIES: readonly unknown[] = [
  { task_id: { value: 'web.1' }, state: 'TASK_RUNNING', healthy: true, reason: undefined },
  [null, false, 0, 63, 64, 127, 128, 65_535, 65_536, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1],
  [-1, -33, -129, -32_769, -(2 ** 31) - 1, 0.1, 1e300, Number.NaN, Number.NEGATIVE_INFINITY],
  ['', 'é'.repeat(16), '😀', 'x'.repeat(256), `\ufeff${'x'.repeat(64)}`, '\ufeff'],
  [Buffer.alloc(0), Buffer.from([0xed, 0xa0, 0x80]), [], {}, { constructor: 'x' }],
  Object.fromEntries(Array.from({ length: 16 }, (_, i) => [`k${i}`, i])),
  ...Array.from({ length: 10 }, (_, i) => i),
]

export const FRAMES: readonly (readonly unknown[])[] = [
  ...BODIES.map(body => [1, 'master', 'agent', 'p/m', body]),
  [2, 'master', 'agent', 'p/m', {}, 300],
  [3, 300, undefined],
  [4, 301, 'REFUSED', 'no'],
  [7, 'agent', 'ended'],
  [8],
]

export const MESSAGE = Buffer.from(
  `3AAVlQGmbWFzdGVypWFnZW50o3AvbYSndGFza19pZIGldmFsdWWld2ViLjGlc3RhdGWsVEFTS19SVU5OSU5Hp2hlYWx0
  aHnDpnJlYXNvbtQAAJIMnMDCAD9Af8yAzf//zgABAADO/////8tB8AAAAAAAAMtDP////////5IMmf/Q39H/f9L//3//
  y8HgAAAAIAAAyz+5mZmZmZmay3435DyIAHWcy3/4AAAAAAAAy//wAAAAAAAAkgyWoNkgw6nDqcOpw6nDqcOpw6nDqcOp
  w6nDqcOpw6nDqcOpw6mk8J+YgNoBAHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4
  eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4
  eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4
  eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4
  eHjZQ++7v3h4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4eHh4
  eHij77u/kgyVxADEA+2ggJCAgatjb25zdHJ1Y3RvcqF4kgzeABCiazAAomsxAaJrMgKiazMDoms0BKJrNQWiazYGoms3
  B6JrOAiiazkJo2sxMAqjazExC6NrMTIMo2sxMw2jazE0DqNrMTUPkgwAkgwBkgwCkgwDkgwEkgwFkgwGkgwHkgwIkgwJ
  lgKmbWFzdGVypWFnZW50o3AvbYDNASyTA80BLNQAAJQEzQEtp1JFRlVTRUSibm+TB6VhZ2VudKVlbmRlZJEI`,
  'base64',
)
