// Commands around tasks at their limits: wildcards, the table of top, large sandboxes, output for programs, and agents that misbehave.

import { EventEmitter } from 'node:events'
import type { ServerResponse } from 'node:http'
import t, { type Test } from 'tap'
import { encodeRecord } from '../../src/base/record-io.ts'
import { followTask } from '../../src/cli/client/follow-task.ts'
import { Sandbox } from '../../src/cli/client/sandbox.ts'
import { findCommand } from '../../src/cli/task/files/find.ts'
import { globMatcher } from '../../src/cli/task/files/glob.ts'
import { lsCommand } from '../../src/cli/task/files/ls.ts'
import { psCommand } from '../../src/cli/task/usage/ps.ts'
import type { TaskWithUsage } from '../../src/cli/task/usage/running-tasks.ts'
import { tailCommand } from '../../src/cli/task/files/tail.ts'
import { topCommand } from '../../src/cli/task/usage/top.ts'
import { topText } from '../../src/cli/task/usage/top-text.ts'
import { bytesText } from '../../src/cli/shell/units.ts'
import { stampText } from '../../src/cli/shell/time.ts'
import { AgentCalls, ContainerInput } from '../../src/cli/task/session/agent-calls.ts'
import { passInput, requireTerminal, windowSize } from '../../src/cli/task/session/stdio.ts'
import { runningTask } from '../../src/cli/task/session/find-task.ts'
import { inspectCommand } from '../../src/cli/task/inspect.ts'
import { killCommand } from '../../src/cli/task/kill.ts'
import { logsCommand } from '../../src/cli/task/logs.ts'
import { serve } from '../agent/web-servers.ts'
import { Refused } from './answering-master.ts'
import { replace, standardInput, terminal } from './here.ts'
import { heldPauses, ownProcess, signals, until } from './running.ts'
import {
  countedPauses,
  failureOf,
  inTurn,
  jsonLines,
  printed,
  type Script,
  scripted,
} from './scripted.ts'
import { UserError } from '../../src/base/errors.ts'

t.test('wildcards are those of find, and all other signs stand for themselves', async t => {
  for (const [pattern, fits, fitsNot] of [
    ['//a/b', 'a/b', 'x/a/b'],
    ['a/./b', 'a/./b', 'a/b'],
    ['a/**', 'a/b/c', 'b/c'],
    ['a/**x', 'a/b/cx', 'a/b/c'],
    ['a/?', 'a/b', 'a//'],
    ['[]a]', ']', '[]a]'],
    ['[!]a]', 'b', ']'],
    ['[^a]', '^', 'b'],
    ['[ab]c', 'bc', 'abc'],
    ['a[', 'a[', 'a'],
    ['a]', 'a]', 'a'],
    ['(a|b).$', '(a|b).$', 'a'],
    ['a*', 'a\nb', 'ba'],
  ] as const) {
    t.strictSame([fits, fitsNot].map(globMatcher(pattern)), [true, false], pattern)
  }
  t.strictSame([1_023.94, 1_023.95, 2 ** 60].map(bytesText), ['1024 B', '1.0 KB', '1024.0 PB'])
})

const MB = 2 ** 20
const row = (id: string, more: object = {}) => ({
  ...{
    id,
    name: id,
    framework_id: 'F',
    framework: 'f',
    slave_id: 'S',
    role: '*',
    user: 'u',
    message: '',
  },
  state: 'TASK_RUNNING' as const,
  resources: { cpus: 1, mem: 64, disk: 0, gpus: 0 },
  ...more,
})

t.test('top has what each task uses of what it may, and equal ones by their ids', async t => {
  const running = (id: string, used?: object): TaskWithUsage => ({
    task: row(id),
    used: used && { framework_id: 'F', id, ...used },
  })
  const tasks = [
    running('b'),
    running('z', { cpus_used: 0, mem_used: 0, mem_requested: 8 * MB }),
    running('a'),
    running('c'),
    running('pod', {
      cpus_used: 1.5,
      cpus_limit: 2,
      mem_used: 3 * MB,
      mem_limit: 4 * MB,
      mem_requested: MB,
      shared_by: 3,
    }),
  ]
  for (const sort of ['cpu', 'mem'] as const) {
    t.equal(
      topText({ tasks, silent: [], now: 1e9, sort }),
      `${stampText(1e12)}  5 tasks use 0.5 CPUs and 1.0 MB

CPU   OF  MEM     OF       %MEM  TASK                 FRAMEWORK  AGENT
1.50  2   3.0 MB  4.0 MB   75%   pod (with 2 others)  f          S
0.00  1   0 B     8.0 MB   0%    z                    f          S
-     1   -       64.0 MB  -     a                    f          S
-     1   -       64.0 MB  -     b                    f          S
-     1   -       64.0 MB  -     c                    f          S
`,
    )
  }
})

const task = (state = 'TASK_RUNNING', more: object = {}) => ({
  id: 'web',
  name: 'web',
  framework_id: 'F',
  executor_id: '',
  slave_id: 'S',
  state,
  statuses: [],
  ...more,
})

const master = (t: Test, script: Script = {}) =>
  scripted(t, ['master'], {
    'GET /leader': { leading: true },
    'GET /master/health': '',
    'GET /tasks': { tasks: [task()] },
    ...script,
  })

t.test('ps asks for tasks that may run, and names each silent agent once', async t => {
  const lost = (id: string, slave_id: string) => row(id, { state: 'TASK_UNREACHABLE', slave_id })
  const { told, script, asked } = await master(t, {
    'GET /list/tasks': { total: 2, rows: [lost('a', 'S1'), lost('b', 'S2')] },
    'GET /usage': { tasks: [], silent: [{ slave_id: 'S1', hostname: 'one', why: 'late' }] },
  })
  t.match(await told(psCommand), {
    out: /^USER +FRAMEWORK +TASK +SLAVE +MEM +TIME +CPU \(allocated\)\nu +f +a +S1 /,
    err: 'No usage data from one (late), S2 (out of reach).\n',
  })
  t.match(asked.join(), 'state=active%2Cunreachable')
  script['GET /list/tasks'] = { total: 0, rows: [] }
  delete script['GET /usage']
  t.strictSame(await told(psCommand, '--json'), printed(jsonLines({ tasks: [], silent: [] })))
  countedPauses(t)
  terminal(t)
  const at = (time: number) => ({ time, tasks: [], silent: [] })
  t.strictSame(
    await told(topCommand, '--json', '--rounds=2'),
    printed(jsonLines(at(1_000), at(1_002))),
  )
})

t.test('top fits its terminal, and gives the screen back before a signal ends it', async t => {
  const rows = Array.from({ length: 20 }, (_, i) => row(`${i}`.padEnd(80, 'x')))
  const { told, script } = await master(t, { 'GET /list/tasks': { total: 20, rows } })
  terminal(t)
  replace(t, process, 'env', { TERM: 'xterm' })
  const hangUp = signals(t, 'SIGHUP')
  const killed = t.capture(process, 'kill', () => true as const)
  const { out } = (await told(topCommand, '--rounds=1')) as { out: string }
  const lines = out.split('\u001B[H')[1]!.split('\u001B[K').slice(0, -1)
  t.strictSame([lines.length, lines.at(-1)!.length], [15, '\n'.length + 71])
  const { outcome } = ownProcess(t)
  t.equal((await outcome(async () => hangUp())).out, '\u001B[?25h\u001B[?1049l')
  t.strictSame(
    killed().map(({ args }) => args),
    [[process.pid, 'SIGHUP']],
  )
  script['GET /list/tasks'] = new Refused(503)
  t.match(
    await told(topCommand),
    /^unavailable: /,
    'a master that never answered is not waited for',
  )
})

const file = (path: string, mode = '-rw') => ({
  path,
  mode,
  nlink: 1,
  uid: 'u',
  gid: 'g',
  size: 0,
  mtime: 1e9,
})

t.test('find looks into eight directories at a time, and into 5,000 at most', async t => {
  const { told } = await master(t)
  const open = { now: 0, most: 0, all: 0 }
  let list = (path: string) =>
    path === ''
      ? [file('note'), ...Array.from({ length: 6_000 }, (_, i) => file(`d${i}`, 'drw'))]
      : []
  replace(t, Sandbox.prototype, 'list', async (path: string) => {
    open.all++
    open.most = Math.max(open.most, ++open.now)
    await Promise.resolve()
    open.now--
    return list(path)
  })
  const more = 'mesos find: too many directories; the results are incomplete\n'
  t.strictSame(await told(findCommand, 'web', 'note'), printed('note\n', more))
  t.strictSame(open, { now: 0, most: 8, all: 5_001 })
  const failing = (code: 'not_found' | 'forbidden', at: string) => (path: string) => {
    if (path === at) throw new UserError(code, 'No.')
    return [file('gone', 'drw')]
  }
  list = failing('not_found', 'gone')
  t.strictSame(await told(findCommand, 'web'), printed('gone\n'))
  list = failing('forbidden', 'gone')
  t.equal(await told(findCommand, 'web'), 'forbidden: No.')
  list = failing('not_found', '')
  t.equal(await told(findCommand, 'web'), 'not_found: No.')
})

t.test('ls shows a file alone, and nothing of an empty directory', async t => {
  const { told } = await master(t)
  const asked: string[] = []
  const files = [file('a/b/c'), file('a/b/empty', 'drw'), file('a/b/other')]
  replace(
    t,
    Sandbox.prototype,
    'list',
    async (path: string) => (asked.push(path), path === 'a/b' ? files : []),
  )
  t.strictSame(
    await told(lsCommand, 'web', 'a/b/c//'),
    printed(`-rw  1  u  g  0  ${stampText(1e12)}  c\n`),
  )
  t.strictSame(await told(lsCommand, 'web', 'a/b/empty', '--json'), printed('[]\n'))
  t.strictSame(await told(lsCommand, 'web'), printed(''))
  t.strictSame(asked, ['a/b/c//', 'a/b', 'a/b/empty', 'a/b', ''])
})

/** Answers of a master about files that have this text. */
const reading = (text: () => string) => (query: URLSearchParams) => {
  if (/\.\d+$/.test(query.get('path')!)) return undefined
  const [bytes, offset] = [Buffer.from(text()), Number(query.get('offset'))]
  return offset < 0
    ? { offset: bytes.length, data: '' }
    : { offset, data: bytes.subarray(offset).toString('base64') }
}

t.test(
  'programs get the output of a task line by line, also its last line without an ending',
  async t => {
    const statuses = [{ state: 'TASK_RUNNING' }, { state: 'TASK_KILLED', message: 'By ann' }]
    const { told } = await master(t, {
      'GET /tasks': { tasks: [task('TASK_KILLED', { statuses })] },
      'GET /files/browse': [],
      'GET /files/read': reading(() => 'a\nb'),
    })
    const out = jsonLines({ file: 'stdout', line: 'a' }, { file: 'stdout', line: 'b' })
    const end = "Task 'web' is TASK_KILLED: By ann\n"
    for (const more of [[], ['--follow']])
      t.strictSame(
        await told(logsCommand, 'web', '--json', '--only=stdout', ...more),
        printed(out, `mesos task logs: ${end}`),
      )
    t.strictSame(await told(tailCommand, 'web', 'stdout', '--json'), printed(out))
    t.strictSame(
      await told(tailCommand, 'web', 'stdout', '--json', '--follow'),
      printed(out, `mesos tail: ${end}`),
    )
    t.strictSame(await told(logsCommand, 'web'), printed('a\nb', `a\nbmesos task logs: ${end}`))
  },
)

t.test('who follows a task looks soon after news, and less and less often without', async t => {
  let looks = 0
  const { address, asked } = await master(t, {
    'GET /tasks': inTurn(
      { tasks: [task()] },
      { tasks: [task()] },
      { tasks: [task('TASK_FINISHED')] },
    ),
    'GET /files/read': reading(() => (++looks < 6 ? 'a' : looks < 8 ? 'ab' : 'x')),
  })
  const pauses = countedPauses(t)
  const said: string[] = []
  const options = {
    masters: { master: address },
    sandbox: new Sandbox(() => ({ address }), task()),
    files: [{ path: 'log', print: (bytes: Uint8Array) => void said.push(String(bytes)) }],
    notice: (text: string) => void said.push(text),
  }
  t.equal((await followTask(options)).state, 'TASK_FINISHED')
  t.strictSame(pauses(), [100, 200, 400, 800, 1_000, 100, 200, 100, 200, 400, 800])
  t.strictSame(said, [
    'a',
    'b',
    'log was truncated or rotated away; some output may be missing.',
    'x',
  ])
  t.equal(asked.filter(line => line.startsWith('GET /tasks')).length, 3)
})

t.test('a kill and an inspection name their task exactly', async t => {
  const { told, script, asked, changes, address } = await master(t, {
    'POST /kill': new Refused(202),
  })
  await told(inspectCommand, 'web')
  t.strictSame(asked.filter(line => /\/(task|usage)\?/.test(line)).toSorted(), [
    'GET /task?framework=F&task=web',
    'GET /usage?framework=F&task=web',
  ])
  const ended = task('TASK_KILLED', { statuses: [{ state: 'TASK_KILLED', message: 'By ann' }] })
  const pauses = countedPauses(t)
  script['GET /tasks'] = inTurn({ tasks: [task()] }, { tasks: [task()] }, { tasks: [ended] })
  const message = "Task 'web' is TASK_KILLED: By ann"
  t.strictSame(
    await told(killCommand, 'web', '--wait', '--json'),
    printed(jsonLines({ framework_id: 'F', task_id: 'web', state: 'TASK_KILLED', message })),
  )
  t.strictSame([changes(), pauses()], [['POST /kill framework=F&task=web'], [300]])
  script['POST /kill'] = new Refused(500, 'broken')
  script['GET /tasks'] = { tasks: [task()] }
  t.strictSame(await told(killCommand, 'web'), {
    status: 1,
    out: '',
    err: `mesos task kill: The master at ${address} returned HTTP 500: broken\n`,
  })
})

t.test('an agent that refuses, breaks off or never ends its answer is told as such', async t => {
  const headers: unknown[] = []
  let answer = (response: ServerResponse): unknown => response.end()
  const url = await serve(t, (request, response) => {
    headers.push(request.headers)
    request.resume()
    answer(response)
  })
  const { host: address } = new URL(url)
  const calls = new AgentCalls({ address, authorization: 'Basic x' })
  const output = async () => {
    const all = []
    for await (const io of await calls.output({})) all.push(io)
    return all
  }
  const input = async () => {
    let opened!: ContainerInput
    const why = await new Promise(resolve => (opened = calls.input({ value: 'C' }, resolve)))
    opened.close()
    return why
  }
  t.strictSame([await calls.call({}), await output(), await input()], ['', [], undefined])
  const [json, stream] = ['application/json', 'application/recordio']
  t.match(headers, [
    { 'content-type': json, accept: json, authorization: 'Basic x', connection: 'close' },
    { 'content-type': json, accept: stream },
    { 'content-type': stream, 'message-content-type': json },
  ])
  answer = response => response.writeHead(403).end('Not you')
  t.equal(await output().catch(failureOf), 'unavailable: The agent returned HTTP 403: Not you')
  answer = response => response.end(encodeRecord('{}'))
  t.match(await output().catch(failureOf), /^unavailable: Failed to read from the agent: /)
  answer = response => response.end('x'.repeat(MB))
  t.equal((await calls.call({})).length, MB)
  answer = response => response.end('x'.repeat(MB + 1))
  t.equal(
    await calls.call({}).catch(failureOf),
    'unavailable: The response of the agent is too large.',
  )
  answer = response => response.destroy()
  t.match(await calls.call({}).catch(failureOf), `unreachable: No response from ${address}: `)
  t.type(await input(), 'string')
  const nextPause = heldPauses(t, ms => ms === 5_000)
  const said = t.capture(process.stderr, 'write', () => true)
  answer = response => nextPause().then(({ end }) => (end(), response.end()))
  await output()
  t.match(said(), [{ args: [`The agent at ${address} has not responded yet`] }])
})

t.test(
  'input waits for a slow agent, has a heartbeat, and is not written after its end',
  async t => {
    const sent: unknown[] = []
    const call = Object.assign(new EventEmitter(), {
      destroyed: false,
      writableEnded: false,
      write: (record: Uint8Array) => {
        sent.push(
          JSON.parse(Buffer.from(record).toString().split('\n')[1]!).attach_container_input
            .process_io,
        )
        return false
      },
      end: () => (call.writableEnded = true),
    })
    const beats: [() => void, number][] = []
    const timer = { unref: () => timer }
    replace(
      t,
      globalThis,
      'setInterval',
      (...args: [() => void, number]) => (beats.push(args), timer),
    )
    const cleared = t.capture(globalThis, 'clearInterval', () => {})
    const input = new ContainerInput(call as never, { value: 'C' })
    beats[0]![0]()
    t.strictSame(
      [beats[0]![1], sent.splice(0)[1]],
      [
        30_000,
        {
          type: 'CONTROL',
          control: { type: 'HEARTBEAT', heartbeat: { interval: { nanoseconds: 30e9 } } },
        },
      ],
    )
    const stdin = standardInput(t)
    replace(t, process.stdout, 'isTTY', false)
    const release = passInput(input, { isTerminal: true, canDetach: true }, () => {})
    stdin.write('\u0010\u0011')
    await until(() => stdin.isPaused())
    t.strictSame(
      sent.splice(0),
      [{ type: 'DATA', data: { type: 'STDIN', data: btoa('\u0010\u0011') } }],
      'only a keyboard can detach',
    )
    call.emit('drain')
    t.notOk(stdin.isPaused())
    call.destroyed = true
    t.ok(input.write(Buffer.from('a')))
    call.destroyed = false
    release()
    t.ok(input.write(Buffer.from('a')))
    t.strictSame([sent, cleared().length], [[], 1])
  },
)

t.test(
  'a terminal must be both input and output, and has a usual size if it tells none',
  async t => {
    const { stdin } = terminal(t)
    t.doesNotThrow(requireTerminal)
    stdin.isTTY = false
    t.throws(requireTerminal, { code: 'invalid_value' })
    stdin.isTTY = true
    Object.assign(process.stdout, { isTTY: false, rows: 0, columns: 0 })
    t.throws(requireTerminal, { code: 'invalid_value' })
    t.strictSame(windowSize(), { rows: 24, columns: 80 })
  },
)

t.test('nobody talks to a task whose container or agent is not known yet', async t => {
  const statuses = [{ state: 'TASK_RUNNING', container_status: { container_id: { value: 'C' } } }]
  const { script, address } = await master(t)
  const slaves = [{ id: 'S', hostname: 'h', pid: `slave(1)@${address}`, active: true }]
  for (const [known, agents] of [
    [task(), slaves],
    [task('TASK_RUNNING', { statuses }), []],
  ]) {
    Object.assign(script, { 'GET /tasks': { tasks: [known] }, 'GET /slaves': { slaves: agents } })
    t.equal(
      await runningTask({ master: address }, 'web').catch(failureOf),
      "unavailable: The master does not know yet where task 'web' runs.",
    )
  }
})
