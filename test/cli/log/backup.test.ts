// mesos-log backup and restore, on logs that a log wrote.

import {
  chownSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { systemRuntime } from '../../../src/actors/system-runtime.ts'
import { silentLogger } from '../../../src/base/log.ts'
import { copyLog, FileStorage, Log, Members, viewLog } from '../../../src/log/log.ts'
import { OneProcess } from '../one-process.ts'
import {
  admit,
  directory,
  entriesOf,
  recover,
  VOTING,
  writeLog,
  writeRecords,
  written,
} from './logs.ts'

const commands = new OneProcess()
t.teardown(() => commands.close())
const mesosLog = (...args: readonly string[]) => commands.run(...args)
const entries = entriesOf([recover('M'), admit('S0'), admit('S1')])

const open = async (path: string, self: string, replicas: readonly string[]) => {
  const log = await Log.open({ storage: new FileStorage({ directory: path }), self, replicas })
  return log.warnings
}

t.test('a backup can be read, and only a restored one can be started', async t => {
  const dir = directory(t)
  const log = join(dir, 'replicated_log')
  await writeLog(log, async writer => {
    for (const bytes of entries) await writer.append(bytes)
  })
  const backup = join(dir, 'backup')
  const made = await mesosLog('backup', `--work_dir=${dir}`, `--to=${backup}`)
  t.match(made, { status: 0, out: /positions 0 to 3; the registry .*: 2 agents/ })
  t.match(await mesosLog('verify', `--path=${backup}`), { status: 0, out: /All is well/ })
  t.match(await mesosLog('diff', log, backup), { status: 0 })
  t.match(await mesosLog('backup', `--work_dir=${dir}`, `--to=${backup}`), {
    status: 1,
    err: /exists already/,
  })
  for (const replicas of [[], ['a:1'], ['a:1', 'b:1', 'c:1']]) {
    const copy = join(dir, `started-${replicas.length}`)
    cpSync(backup, copy, { recursive: true })
    await t.rejects(open(copy, 'a:1', replicas), {
      message: /is a backup/,
      hint: /mesos-log restore/,
    })
  }

  const next = join(dir, 'next')
  mkdirSync(next)
  const restoring = [`--from=${backup}`, `--work_dir=${next}`, '--self=a:1']
  t.match(await mesosLog('restore', ...restoring), {
    status: 0,
    out: /^.* is restored\. It has .*2 agents.*\n\nLater writes of the masters are lost[^]*EMPTY work_dir[^]*members --master=a:1 --add/,
  })
  // The flags may name all masters, of which the log has only this one.
  t.strictSame(await open(join(next, 'replicated_log'), 'a:1', ['a:1', 'b:1', 'c:1']), [])
  t.match(await mesosLog('restore', ...restoring), { status: 1, err: /in use|process/ })
})

const isRoot = process.getuid?.() === 0
t.test(
  "files restored by root still belong to the master's user",
  { skip: !isRoot && 'needs root' },
  async t => {
    const dir = directory(t)
    const log = join(dir, 'replicated_log')
    await writeLog(log, async writer => void (await writer.append(entries[0]!)))
    const user = 65_534
    chownSync(dir, user, user)
    const owners = () =>
      ['', ...readdirSync(log)]
        .map(name => statSync(join(log, name)).uid)
        .filter(uid => uid !== user)
    t.not(owners().length, 0)
    const here = [`--work_dir=${dir}`, '--self=a:1']
    t.match(await mesosLog('restore', `--from=${dir}`, ...here), { status: 0 })
    t.strictSame(owners(), [])
    const moved = [`--path=${log}`, '--masters=b:1', '--self=b:1']
    t.match(await mesosLog('relocate', ...moved), { status: 0 })
    t.strictSame(owners(), [])
  },
)

t.test('restores in place, up to the first position that the copy lacks', async t => {
  const dir = directory(t)
  const log = join(dir, 'replicated_log')
  const at = (position: number) => written(position, entries[position]!)
  await writeRecords(log, [[VOTING, at(0), at(2)]])
  t.match(await mesosLog('backup', `--work_dir=${dir}`, `--to=${dir}/backup`), {
    status: 1,
    err: /lacks position 1/,
  })
  t.match(await mesosLog('restore', `--from=${dir}`, `--work_dir=${dir}`, '--self=a:1'), {
    status: 0,
    out: /positions 0 to 0[^]*lacks position 1[^]*is kept as/,
  })
  t.ok(readdirSync(dir).some(name => name.startsWith('replicated_log.before-')))
  t.match(await mesosLog('restore', `--from=${dir}/none`, `--work_dir=${dir}`, '--self=a:1'), {
    status: 1,
    err: /No log can be read/,
  })
  t.strictSame(await open(log, 'a:1', []), [], 'and what was there stays')
})

t.test('a damaged log cannot be backed up, but one without a registry can', async t => {
  const dir = directory(t)
  const [log, other] = [join(dir, 'replicated_log'), join(dir, 'other')]
  await writeRecords(log, [[VOTING, written(0, entries[0]!)], [written(1, entries[1]!)]])
  const [file] = readdirSync(log).filter(name => name.endsWith('.log'))
  const bytes = readFileSync(join(log, file!))
  // Somewhere in the first batch, behind which there is another one.
  bytes[150] = bytes[150]! ^ 1
  writeFileSync(join(log, file!), bytes)
  const to = `--to=${dir}/backup`
  t.match(await mesosLog('backup', `--work_dir=${dir}`, to), { status: 1, err: /is damaged at/ })
  await writeRecords(other, [[VOTING, written(0, new Uint8Array([1, 2]))]])
  t.match(await mesosLog('backup', `--path=${other}`, to), {
    status: 0,
    out: /backup has positions 0 to 0; there is no registry in them\.\n$/,
  })
  mkdirSync(join(dir, 'empty'))
  t.match(
    await mesosLog('benchmark', `--path=${dir}/empty`, '--count=1', '--logging_level=error'),
    {
      status: 0,
      out: /^Total number of appends: 1 \(1024 bytes\)\n/,
    },
  )
})

t.test('a damaged log is restored up to the damage', async t => {
  const dir = directory(t)
  const log = join(dir, 'replicated_log')
  const [first, second, last] = entries.map((bytes, position) => written(position, bytes))
  await writeRecords(log, [[VOTING, first!], [second!], [last!]])
  const file = join(log, readdirSync(log).find(name => name.endsWith('.log'))!)
  const bytes = readFileSync(file)
  const at = bytes.indexOf(entries[1]!)
  t.ok(at > 0)
  bytes[at] = bytes[at]! ^ 1
  writeFileSync(file, bytes)
  t.match(await mesosLog('restore', `--from=${dir}`, `--work_dir=${dir}`, '--self=a:1'), {
    status: 0,
    out: /is restored\. It has positions 0 to 0/,
  })
})

t.test(
  'the restored replica is the only member, regardless of earlier votes and the clock',
  async t => {
    const dir = directory(t)
    const membership = { version: 7, members: ['a:1', 'b:1', 'c:1'] }
    const change = { type: 'MEMBERS', membership } as const
    const of = { type: 'write', proposal: 1, learned: true } as const
    await writeRecords(join(dir, 'old'), [[VOTING, { ...of, position: 0, value: change }]])
    const to = new FileStorage({ directory: join(dir, 'new') })
    await copyLog(await viewLog(join(dir, 'old')), to, { self: 'a:1', nowMs: 5 })
    const members = Members.fixed(['a:1', 'b:1', 'c:1'])
    const storage = new FileStorage({ directory: join(dir, 'new') })
    const runtime = await systemRuntime({ log: silentLogger })
    const log = await Log.open({ storage, replicas: members })
    runtime.spawn(log, 'log(1)')
    await members.known
    while (members.version === 0) await new Promise(setImmediate)
    t.strictSame(members.addresses, ['a:1'])
    await runtime.shutdown()
    await log.closed
  },
)
