// Formatting of numbers, sizes, times, IDs and states, including boundary values.

import t from 'tap'
import * as format from '../../../../src/web/page/data/format.ts'
import { agentId, masterId } from '../../fixtures.ts'

const second = 1000
const minute = 60 * second
const hour = 60 * minute
const day = 24 * hour

/** Compares a whole table of values and texts at once. */
const table = <Value>(
  text: (value: Value) => string,
  rows: readonly (readonly [Value, string])[],
): [unknown, unknown] => [rows.map(([value]) => text(value)), rows.map(([, wanted]) => wanted)]

t.test('numbers', async t => {
  t.strictSame(
    ...table(format.formatNumber, [
      [0.1 + 0.2, '0.3'],
      [0.12345, '0.1235'],
      [50_000, '50,000'],
    ]),
  )
  t.strictSame(
    ...table(format.formatCpus, [
      [0.125, '0.13'],
      [1234.5, '1,234.5'],
    ]),
  )
  t.strictSame(
    ...table(format.formatPercent, [
      [0, '0 %'],
      [0.0004, '0.0 %'],
      [0.025, '2.5 %'],
      [0.0999, '10.0 %'],
      [0.1, '10 %'],
      [0.996, '100 %'],
    ]),
  )
  t.strictSame(
    [0, 1, 2, 1234].map(count => format.plural(count, 'agent')),
    [...['0 agents', '1 agent', '2 agents', '1,234 agents']],
  )
})

t.test('sizes', async t => {
  t.strictSame(
    ...table(format.formatBytes, [
      [0, '0 B'],
      [1023, '1023 B'],
      [1024, '1 KB'],
      [2 ** 20, '1 MB'],
      [2 ** 30 - 1, '1024 MB'],
      [1.5 * 2 ** 30, '1.5 GB'],
      [2 ** 40, '1.0 TB'],
      [2 ** 50, '1.0 PB'],
      [2 ** 60, '1024.0 PB'],
    ]),
  )
  t.equal(format.formatMegabytes(32), '32 MB')
  t.equal(format.formatMegabytes(4096), '4.0 GB')
  t.equal(format.amountsText({}), '')
  t.equal(
    format.amountsText({ cpus: 1, gpus: 2, mem: 32, disk: 1024, ports: 1001 }),
    '1 CPU, 2 GPUs, 32 MB memory, 1.0 GB disk, 1,001 ports',
  )
})

t.test('times', async t => {
  t.strictSame(
    ...table(format.formatDuration, [
      [-5, '0 ms'],
      [999, '999 ms'],
      [second, '1 s'],
      [9.5 * second, '9.5 s'],
      [10.9 * second, '10 s'],
      [minute - 1, '59 s'],
      [minute, '1 min'],
      [65 * second, '1 min 5 s'],
      [10 * minute - second, '9 min 59 s'],
      [10 * minute + second, '10 min'],
      [hour, '1 h'],
      [3 * hour + 12 * minute, '3 h 12 min'],
      [day - minute, '23 h 59 min'],
      [day + hour, '1 d 1 h'],
      [10 * day - hour, '9 d 23 h'],
      [10 * day + hour, '10 d'],
    ]),
  )
  t.strictSame(
    ...table(
      (ago: number) => format.formatAgo(1e12 - ago, 1e12),
      [
        [-minute, 'in 1 min'],
        [-5 * second - 1, 'in 5 s'],
        [-5 * second, 'just now'],
        [second - 1, 'just now'],
        [second, '1 s ago'],
        [minute - 1, '59 s ago'],
        [minute, '1 min ago'],
        [hour - 1, '59 min ago'],
        [hour, '1 h ago'],
        [2 * day - 1, '47 h ago'],
        [2 * day, '2 d ago'],
      ],
    ),
  )
  t.equal(format.formatIso(1_795_337_471_219), '2026-11-22T08:51:11.219Z')
})

t.test('ids and states', async t => {
  t.strictSame(
    ...table(format.shortId, [
      [masterId, '…8979'],
      [agentId(12), '…8979-S12'],
      ['t1', 't1'],
      [`x-${agentId(1)}`, 'x-e938f7fa-0adb-…d350b8979-S1'],
      ['x'.repeat(30), 'x'.repeat(30)],
      ['a-very-long-task-id-that-someone-gave-0042', 'a-very-long-task…ne-gave-0042'],
    ]),
  )
  t.strictSame(
    ...table(format.stateName, [
      ['TASK_GONE_BY_OPERATOR', 'Gone by operator'],
      ['GROW_VOLUME', 'Grow volume'],
      ['active', 'Active'],
    ]),
  )
})
