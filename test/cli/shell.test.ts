// Small texts that commands print and take: tables, ages, ends of tasks, short options, times and durations.

import t from 'tap'
import { flag } from '../../src/base/flags.ts'
import { ageText } from '../../src/cli/shell/age.ts'
import { amountsText } from '../../src/cli/shell/amounts.ts'
import { nextArgument, nextName } from '../../src/cli/shell/complete.ts'
import { isInteractive } from '../../src/cli/shell/output.ts'
import { withLongNames, withUnderscores } from '../../src/cli/shell/short.ts'
import { clean, cleanLines, table } from '../../src/cli/shell/table.ts'
import { endText, shellStatus, taskExitStatus, whyEnded } from '../../src/cli/shell/task-end.ts'
import { clockText, parseShortDuration, parseWhen } from '../../src/cli/shell/time.ts'

t.test('tables and texts of strangers', async t => {
  t.equal(table([['A', 'BB'], ['ccc', '', 'd'], ['e\u001b\n']]), 'A    BB\nccc      d\ne??\n')
  t.equal(table([]), '')
  t.equal(clean('a\u0000\u007f\u009b\nb'), 'a????b')
  t.equal(cleanLines('a\u0007\nb\r'), 'a?\nb?')
  t.equal(amountsText({ cpus: 1, ports: '[1-2]' }), 'cpus:1;ports:[1-2]')
  t.equal(amountsText(), '')
})

t.test('ages have one unit', async t => {
  const ages = [-5, 0, 59, 60, 3_599, 3_600, 86_399, 86_400, 200_000]
  t.strictSame(
    ages.map(age => ageText(1_000, 1_000 + age)),
    ['0 s', '0 s', '59 s', '1 min', '59 min', '1 h', '23 h', '1 d', '2 d'],
  )
})

t.test('how a task ended', async t => {
  t.strictSame([0, 7 << 8, 9, 9 | 0x80, 15].map(shellStatus), [0, 7, 137, 137, 143])
  t.equal(taskExitStatus({ state: 'TASK_FINISHED', message: 'Command exited with status 3' }), 0)
  t.equal(taskExitStatus({ state: 'TASK_KILLED' }), 125)
  t.equal(whyEnded({}), '')
  t.equal(whyEnded({ message: '\nmore', reason: 'R' }), 'R')
  const memory = 'Memory limit exceeded\nLARGEST PROCESSES BEFORE: java 1 GB\nx'
  t.equal(whyEnded({ message: memory }), 'Memory limit exceeded (largest processes: java 1 GB)')
  t.equal(whyEnded({ message: 'a\nNO LARGEST PROCESSES BEFORE: x' }), 'a')
  t.equal(endText('t\n', { state: 'TASK_GONE' }), "Task 't?' is TASK_GONE")
})

t.test('short options', async t => {
  const long = (...argv: readonly string[]) => withLongNames({ f: 'follow', n: 'lines' }, argv)
  t.strictSame(long('-f', '-n5', '-fn'), ['--follow', '--lines=5', '--follow', '--lines'])
  t.strictSame(long('-nf5'), ['--lines', '--follow=5'])
  t.strictSame(long('-n5x', '-5', 'n', 'x-f', '-f-'), ['-n5x', '-5', 'n', 'x-f', '-f-'])
  t.strictSame(long('a', '-f', '--', '-n'), ['a', '--follow', '--', '-n'])
  const argument = [{ name: 'A', help: '' }]
  t.strictSame(withLongNames({ f: 'follow' }, ['a', '-f'], argument), ['a', '--follow'])
  const command = [...argument, { name: 'C', help: '', isCommand: true }]
  t.strictSame(withLongNames({ f: 'follow' }, ['-f', 'a', '-f'], command), ['--follow', 'a', '-f'])
})

t.test('what may come next on a command line', async t => {
  const names = ['task list', 'task kill', 'agent', 'agent list', 'top']
  const next = (...before: string[]) => nextName(names, before)
  t.strictSame(next(), { prefix: '', words: ['task', 'agent', 'top', 'help'] })
  t.strictSame(next('help'), { prefix: '', words: ['task', 'agent', 'top'] })
  t.strictSame(next('agent'), { prefix: '', words: ['list'] })
  for (const before of [['top'], ['task', 'kill'], ['top', 'x'], ['x']]) {
    t.equal(next(...before), undefined, before.join(' '))
  }
  const command = {
    name: 'x',
    summary: '',
    flags: { all: flag.boolean({ help: '' }), role: flag.string({ help: '' }) },
    positionals: [{ name: 'TASK', help: '' }],
  }
  const argument = (current: string, ...before: string[]) => nextArgument(command, before, current)
  const nothing = { prefix: '', words: [], list: undefined }
  t.strictSame(argument(''), { ...nothing, list: 'tasks' })
  t.strictSame(argument('', 'web'), nothing, 'there is no second one')
  t.strictSame(argument('--role=e'), { prefix: '--role=', words: [], list: 'roles' })
  t.strictSame(argument('--other=e'), { prefix: '--other=', words: [], list: undefined })
  t.strictSame(argument('e', '--role'), { ...nothing, list: 'roles' })
  t.strictSame(argument('e', '--all'), { ...nothing, list: 'tasks' })
  t.strictSame(argument('-'), { prefix: '', words: ['--all', '--role=', '--help'] })
  t.strictSame(argument('', '--role', 'eng', 'web'), nothing)
  t.strictSame(argument('', '--all', 'web'), nothing)
})

t.test('live output is for terminals', async t => {
  for (const [isTTY, env, is] of [
    [true, {}, true],
    [false, {}, false],
    [true, { NO_COLOR: '' }, true],
    [true, { NO_COLOR: '1' }, false],
    [true, { TERM: 'xterm' }, true],
    [true, { TERM: 'dumb' }, false],
  ] as const) {
    t.equal(isInteractive({ isTTY }, env), is, JSON.stringify([isTTY, env]))
  }
})

t.test('times and durations at their boundaries', async t => {
  const at = (...parts: [number, number, number, number?, number?, number?]) =>
    new Date(parts[0], parts[1] - 1, ...(parts.slice(2) as [number])).getTime()
  // A Monday.
  const now = at(2026, 12, 21, 14, 30)
  for (const [said, time] of [
    ['14:30', now],
    ['14:29', at(2026, 12, 22, 14, 29)],
    ['14:30:01', now + 1_000],
    ['12pm', at(2026, 12, 22, 12)],
    ['1 am', at(2026, 12, 22, 1)],
    ['today 23:59:59', at(2026, 12, 21, 23, 59, 59)],
    ['tonight 20:00', at(2026, 12, 21, 20)],
    ['monday', at(2026, 12, 28)],
    ['tue', at(2026, 12, 22)],
    ['sunday', at(2026, 12, 27)],
    ['2028-02-29', at(2028, 2, 29)],
    ['  NOW ', now],
    ['2026-12-24 00:00 GMT', Date.UTC(2026, 11, 24)],
    ['2026-12-24T05:30+05:30', Date.UTC(2026, 11, 24)],
    ['2026-12-24T22:00 -0200', Date.UTC(2026, 11, 25)],
  ] as const) {
    t.equal(parseWhen(said, now), time, said)
  }
  for (const said of [
    '24:00',
    '0:60',
    '1:00:60',
    '0am',
    '13 pm',
    '7',
    '2027-02-29',
    '2026-00-10',
    '2026-13-01',
    '2026-04-00',
    '2026-01-32',
  ]) {
    t.throws(() => parseWhen(said, now), { code: 'invalid_value' }, said)
  }
  t.equal(clockText(at(2026, 1, 1, 3, 4, 5)), '03:04:05')
  for (const [said, ms] of [
    ['1s', 1_000],
    ['2M', 120_000],
    ['1w', 604_800_000],
    ['.5h', 1_800_000],
    ['1h 30mins', 5_400_000],
    ['10ms', 10],
  ] as const) {
    t.equal(parseShortDuration(said), ms, said)
  }
  for (const said of ['1h-2m', 'x1h', '1h2']) t.throws(() => parseShortDuration(said), said)
})

t.test('flags of some commands may have hyphens', async t => {
  const flags = { dry_run: 0, env_file: 0 }
  const said = ['--dry-run', '--env-file=a-b', '--no-wait', 'x-y', '--', '--dry-run']
  const meant = ['--dry_run', '--env_file=a-b', '--no-wait', 'x-y', '--', '--dry-run']
  t.strictSame(withUnderscores(flags, said), meant)
})
