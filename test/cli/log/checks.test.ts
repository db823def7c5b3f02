// Faults in the entries of a log, and differences between two replicas of it.

import t from 'tap'
import { compareReplicas } from '../../../src/cli/log/inspect/replicas.ts'
import { segmentLine, segmentsJson } from '../../../src/cli/log/inspect/segments-text.ts'
import { checkEntries } from '../../../src/cli/log/registry/checks.ts'
import { registryAt } from '../../../src/cli/log/registry/registry-at.ts'
import type { LogEntry, LogView, SegmentSurvey } from '../../../src/log/log.ts'
import { admit, agent, appended, asyncOf, recover, TIME_MS, unreachable } from './logs.ts'

const base = { promised: 1, performed: 1, learned: true, truncated: false }
const nop = (position: number, more: object = {}) =>
  ({ ...base, position, type: 'NOP', ...more }) as LogEntry
const promise = (position: number): LogEntry => ({
  position,
  promised: 2,
  learned: false,
  truncated: false,
})
const foreign = (position: number): LogEntry => ({
  ...base,
  position,
  type: 'APPEND',
  bytes: new Uint8Array([1, 2]),
})
const accepted = { learned: false }
const HOLE =
  ' (a replica that was down has such a hole until it has caught up; the only replica of a log never has)'

t.test('a hole below a chosen position is a problem', async t => {
  const problems = async (begin: number, ...entries: readonly LogEntry[]) => {
    const metadata = { status: 'VOTING', promised: 1 } as const
    const found = await checkEntries({ metadata, begin }, asyncOf(entries))
    return found.problems.map(problem => problem.replace(HOLE, ''))
  }
  t.strictSame(await problems(0, nop(0), nop(1)), [])
  t.strictSame(await problems(5, nop(3), nop(5)), [], 'positions before the beginning are over')
  t.strictSame(await problems(0, nop(1)), [
    'position 0 is missing though position 1 is known to be chosen',
  ])
  t.strictSame(await problems(0, nop(0), nop(3)), [
    'positions 1 to 2 are missing though position 3 is known to be chosen',
  ])
  t.strictSame(await problems(0, nop(0), promise(1), promise(2), nop(4)), [
    'positions 1 to 3 are missing though position 4 is known to be chosen',
  ])
  t.strictSame(await problems(0, promise(0), nop(1, accepted), nop(3, accepted), nop(4), nop(6)), [
    'position 0 is missing though position 4 is known to be chosen',
    'position 2 is missing though position 4 is known to be chosen',
    'position 5 is missing though position 6 is known to be chosen',
  ])
  t.strictSame(await problems(0, nop(0), nop(2, accepted), promise(4)), [], 'it may come yet')
})

t.test('a replica that has not begun to vote holds no values', async t => {
  const of = async (status: LogView['metadata']['status'], ...entries: readonly LogEntry[]) =>
    (await checkEntries({ metadata: { status, promised: 1 }, begin: 0 }, asyncOf(entries))).problems
  for (const status of ['EMPTY', 'STARTING'] as const) {
    t.strictSame(await of(status, promise(0)), [])
    t.strictSame(await of(status, nop(0), nop(1), promise(2)), [
      `the replica is ${status}, as if it had never voted, but holds 2 accepted values`,
    ])
  }
  t.strictSame(await of('RECOVERING', nop(0)), [])
})

t.test('a registry is replayed up to the first invalid entry', async t => {
  const check = async (...entries: readonly LogEntry[]) => {
    const view = { metadata: { status: 'VOTING', promised: 1 }, begin: 0 } as const
    const { replay, ...facts } = await checkEntries(view, asyncOf(entries))
    return { ...facts, operations: replay?.sequence, agents: replay?.registry.agents.size }
  }
  const add = (position: number, sequence: number, learned = true) =>
    appended(position, { operations: [admit(`S${position}`)], sequence }, learned)
  const well = { problems: [], foreign: false }
  const none = { operations: undefined, agents: undefined }
  const stopped = (position: number, why: string) => ({
    problems: [`the registry cannot be replayed beyond position ${position}: ${why}`],
  })
  t.strictSame(await check(), { ...well, ...none, entries: 0 })
  t.strictSame(await check(nop(0), add(1, 0), add(2, 1), promise(3)), {
    ...well,
    entries: 4,
    learned: 2,
    operations: 2,
    agents: 2,
  })
  t.strictSame(await check(foreign(0)), { ...well, ...none, foreign: true, entries: 1, learned: 0 })
  t.strictSame(
    await check(add(0, 7), appended(1, { snapshot, sequence: 8 }), add(2, 8)),
    { ...well, entries: 3, learned: 2, operations: 9, agents: 2 },
    'after a truncation it begins with a snapshot',
  )
  const one = { ...well, learned: 2, operations: 1, agents: 1 }
  t.strictSame(await check(add(0, 0), foreign(1), add(2, 5)), {
    ...one,
    entries: 3,
    foreign: true,
    ...stopped(1, 'it is not a registry entry'),
  })
  t.strictSame(await check(add(0, 0), nop(1), add(2, 0)), {
    ...one,
    entries: 3,
    ...stopped(2, 'it says that 0 operations came before it, but 1 did'),
  })
  const again = (learned: boolean) =>
    appended(1, { operations: [admit('S0')], sequence: 1 }, learned)
  t.match(await check(add(0, 0), again(true), add(2, 7)), {
    agents: 1,
    entries: 3,
    ...stopped(1, 'Agent S0 is already admitted'),
  })
  // Another entry may take the place of one that is not known to be chosen, and of all behind it.
  const doubtful = { ...well, learned: 0, operations: 1, agents: 1 }
  t.strictSame(await check(add(0, 0), add(1, 9, false), add(2, 9, false)), {
    ...doubtful,
    entries: 3,
  })
  t.match(await check(add(0, 0), again(false), add(2, 7, false)), {
    problems: { length: 0 },
    agents: 1,
    entries: 3,
  })
  t.strictSame(await check(add(0, 0), add(1, 1, false), add(2, 2, false)), {
    ...doubtful,
    entries: 3,
    operations: 3,
    agents: 3,
  })
})

const snapshot = { agents: [agent('S9')], unreachable: [], gone: [] }

t.test('two replicas agree unless they have different chosen values', async t => {
  const compare = (a: readonly LogEntry[], b: readonly LogEntry[]) =>
    compareReplicas(asyncOf(a), asyncOf(b))
  const at = (position: number, id: string, learned = true) =>
    appended(position, { operations: [admit(id)] }, learned)
  const gone = nop(1, { tombstone: true })
  t.strictSame(await compare([nop(0), at(1, 'S')], [nop(0), at(1, 'S')]), {})
  t.strictSame(await compare([], []), {})
  t.strictSame(await compare([at(1, 'S')], [gone]), {}, 'what one has truncated does not count')
  t.strictSame(await compare([{ ...at(1, 'S'), truncated: true }], [at(1, 'T')]), {})
  for (const [a, b, x, y] of [
    [at(1, 'S'), undefined, 'chosen', 'nothing'],
    [undefined, promise(1), 'nothing', 'a promise only'],
    [at(1, 'S', false), at(1, 'S'), 'accepted', 'chosen'],
    [at(1, 'S', false), at(1, 'T', false), 'accepted', 'accepted'],
    [at(1, 'S', false), at(1, 'T'), 'accepted', 'chosen'],
  ] as const) {
    const first = { position: 1, a: x, b: y, broken: false }
    t.strictSame(await compare(a ? [a] : [], b ? [b] : []), { first }, `${x}, ${y}`)
  }
  const first = { position: 0, a: 'nothing', b: 'chosen', broken: false }
  const broken = { position: 3, a: 'chosen', b: 'chosen', broken: true }
  const [left, right] = [
    [at(1, 'S'), at(3, 'T'), at(4, 'U')],
    [nop(0), at(1, 'S'), promise(2), at(3, 'V'), at(4, 'W')],
  ]
  t.strictSame(await compare(left, right), { first, broken })
  t.strictSame(await compare([at(3, 'T')], [at(3, 'V')]), { first: broken, broken })
})

t.test('the registry is rebuilt at a position, or the error says why not', async t => {
  const viewOf = (entries: readonly LogEntry[]) =>
    ({
      end: entries.at(-1)?.position,
      entries: ({ to = Infinity } = {}) =>
        asyncOf(entries.filter(({ position }) => position <= to)),
    }) as LogView
  const log = [
    nop(0),
    appended(1, { operations: [recover('M')], time_ms: 5 }),
    appended(2, { operations: [admit('S0'), admit('S1')], sequence: 1 }),
    nop(3),
    appended(4, { operations: [unreachable('S0')], sequence: 3 }, false),
  ]
  const at = async (position?: number, entries: readonly LogEntry[] = log) => {
    const found = await registryAt(viewOf(entries), position)
    if ('why' in found) return found
    const { replay, ...facts } = found
    return { ...facts, agents: [...replay.registry.agents.keys()] }
  }
  const two = { written_at: 2, time_ms: TIME_MS, learned: true, sequence: 3, agents: ['S0', 'S1'] }
  t.strictSame(await at(1), {
    position: 1,
    written_at: 1,
    time_ms: 5,
    learned: true,
    sequence: 1,
    agents: [],
  })
  t.strictSame(await at(2), { position: 2, ...two })
  t.strictSame(await at(3), { position: 3, ...two })
  const end = { ...two, written_at: 4, learned: false, sequence: 4, agents: ['S1'] }
  t.strictSame(await at(), { position: 4, ...end })
  t.strictSame(await at(5), {
    none: false,
    why: 'position 5 is not written yet: the log ends at 4.',
  })
  const unknown = (what: string, position: number) => ({
    none: false,
    why: `the registry is unknown before position ${position}, which holds ${what}.`,
  })
  t.strictSame(await at(0), unknown('its first entry', 1))
  const later = [nop(7), appended(8, { snapshot, sequence: 9 })]
  t.strictSame(await at(7, later), unknown('the oldest remaining snapshot', 8))
  t.strictSame(await at(0, []), { none: true, why: 'the log is empty.' })
  t.strictSame(await at(undefined, [nop(0), foreign(1)]), {
    none: true,
    why: 'the log contains no registry operations.',
  })
})

t.test('the files of a log are described', async t => {
  const whole: SegmentSurvey = {
    file: '/log/segment-1.log',
    fileBytes: 12,
    validBytes: 10,
    tornBytes: 0,
    sequence: 1,
    batches: 1,
    records: 3,
    first: 0,
    last: 2,
  }
  const { first: _, last: __, ...empty } = whole
  const torn = { ...whole, file: '/log/segment-2.log', tornBytes: 2, batches: 2 }
  const damages = [{ file: torn.file, offset: 7, message: 'x' }]
  t.strictSame(
    [segmentLine(whole, damages), segmentLine(torn, damages), segmentLine(torn, [])],
    [
      'segment-1.log  10 bytes  positions 0 to 2  1 batch  whole',
      'segment-2.log  10 bytes  positions 0 to 2  2 batches  DAMAGED at byte 7',
      'segment-2.log  10 bytes  positions 0 to 2  2 batches  intact up to byte 10',
    ],
  )
  t.equal(segmentLine(empty, []), 'segment-1.log  10 bytes  no positions  1 batch  whole')
  const json = {
    file: 'segment-1.log',
    bytes: 10,
    torn_bytes: 0,
    file_bytes: 12,
    batches: 1,
    records: 3,
  }
  t.strictSame(segmentsJson([whole, empty]), [
    { ...json, first: 0, last: 2 },
    { ...json, first: null, last: null },
  ])
})
