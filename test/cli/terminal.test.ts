// The output of mesos-execute while its task runs, against a server that answers as a master does.

import t from 'tap'
import { executeCommand } from '../../src/cli/execute/execute.ts'
import { ExecuteScheduler } from '../../src/cli/execute/scheduler.ts'
import { executeFlags } from '../../src/cli/execute/flags.ts'
import { statusText, whyText } from '../../src/cli/execute/text.ts'
import { Terminal } from '../../src/cli/execute/terminal.ts'
import { type Answers, answeringMaster } from './answering-master.ts'
import { replace } from './here.ts'

/** `asked`: called with the path of each file that is read. */
const filesOf = (
  files: Readonly<Record<string, string>>,
  asked: (path: string) => unknown,
): Answers => ({
  '/files/read': (query: URLSearchParams) => {
    const path = query.get('path')!
    // These tasks have no rotated files.
    if (/\.\d+$/.test(path)) return undefined
    asked(`${query.get('agent_id')} ${path}`)
    const bytes = Buffer.from(files[path.replace(/^.*\/latest\//, '')] ?? '')
    const offset = Number(query.get('offset'))
    return { offset, data: bytes.subarray(offset).toString('base64') }
  },
})

/** The output of a terminal during this work. */
const printed = (
  master: Awaited<ReturnType<typeof answeringMaster>>,
  work: (terminal: Terminal) => unknown,
  outputs = [{ executorId: 'hello', below: '' }],
  ...argv: string[]
) =>
  master.outcome(
    {
      name: '',
      summary: '',
      flags: executeFlags,
      run: async flags => {
        await work(new Terminal(flags, outputs, () => master.address))
        return 0
      },
    },
    ...argv,
  )

t.test('all output is there before the end is told, which has a line of its own', async t => {
  const asked = new Set<string>()
  const files = { stdout: 'one\ntwo', stderr: 'loud\n' }
  const master = await answeringMaster(
    t,
    filesOf(files, path => asked.add(path)),
  )
  const run = async (terminal: Terminal) => {
    terminal.line('begun')
    terminal.launched('F1', 'S1')
    await terminal.ended()
    terminal.line('ended')
    terminal.line('over')
    terminal.notice('bye')
  }
  const err = 'loud\nbye\n'
  t.strictSame(await printed(master, run), {
    status: 0,
    out: 'begun\none\ntwo\nended\nover\n',
    err,
  })
  const at = 'S1 /frameworks/F1/executors/hello/runs/latest'
  t.strictSame([...asked], [`${at}/stdout`, `${at}/stderr`])
  files.stdout = 'one\n'
  t.match(await printed(master, run), { out: 'begun\none\nended\nover\n' })
  t.match(await printed(master, run, undefined, '--no-follow'), {
    out: 'begun\nended\nover\n',
    err: /^bye\n$/,
  })
})

t.test('the tasks of a group have outputs of their own, which come while they run', async t => {
  const files = { 'tasks/a/stdout': 'A', 'tasks/b/stdout': 'B' }
  let isRead = (): void => {}
  const again = new Promise<void>(resolve => (isRead = resolve))
  const paths: string[] = []
  const master = await answeringMaster(
    t,
    filesOf(files, path => {
      // The second round of questions, and not the last one, which asks for all of them as well.
      if (paths.push(path) > 4) isRead()
    }),
  )
  const outputs = ['a', 'b'].map(name => ({ executorId: 'E', below: `tasks/${name}/` }))
  const outcome = await printed(
    master,
    async terminal => {
      terminal.launched('F1', 'S1')
      await again
      await terminal.ended()
    },
    outputs,
  )
  t.match(outcome, { status: 0, out: /^(AB|BA)$/, err: /^$/ })
})

t.test('an end of the output that cannot be read is told', async t => {
  const master = await answeringMaster(t, { '/files/read': undefined })
  const run = async (terminal: Terminal) => {
    terminal.launched('F1', 'S1')
    await terminal.ended()
  }
  t.strictSame(await printed(master, run), { status: 0, out: '', err: '' }, 'there is no file')
  const broken = await answeringMaster(t, { '/files/read': 'no JSON' })
  t.match(await printed(broken, run), { err: /^Failed to read the end of the output: .+\n$/ })
})

t.test('why there is no offer, as far as the master knows', async t => {
  const reason = (agents: number) => ({ reason: `reason ${agents}`, agents })
  const answers: Answers = {
    '/offers/why?framework_id=F%2F1': { agents: 3, reasons: [reason(1), reason(2)] },
  }
  const master = await answeringMaster(t, answers)
  const why = async (id: string) => {
    let said: string | undefined
    await printed(master, async terminal => void (said = await terminal.whyNoOffer(id)))
    return said
  }
  t.equal(await why('F/1'), '  1 agent: reason 1\n  2 agents: reason 2')
  t.equal(await why('F2'), undefined, 'an old master does not say')
  answers['/offers/why'] = { agents: 'many' }
  t.equal(await why('F2'), undefined)
  t.equal(whyText({ agents: 0, reasons: [] }), 'The cluster has no agents.')
  const many = [1, 2, 3, 4, 5, 6].map(reason)
  t.equal(whyText({ agents: 6, reasons: many }).split('\n').length, 5)
})

t.test('a status is told with all that is known of it', async t => {
  const status = { task_id: { value: 't' }, state: 'TASK_FAILED' } as const
  t.strictSame(statusText(status, 'web'), ["Received status update TASK_FAILED for task 'web'"])
  const full = {
    ...status,
    message: 'm',
    source: 'SOURCE_AGENT',
    reason: 'REASON_CONTAINER_LIMITATION',
    healthy: false,
    check_status: { type: 'COMMAND' },
    limitation: { resources: [{ name: 'mem', type: 'SCALAR', scalar: { value: 64 } }] },
  } as const
  t.strictSame(statusText(full as never, 'web').slice(1), [
    "  message: 'm'",
    '  source: SOURCE_AGENT',
    '  reason: REASON_CONTAINER_LIMITATION',
    '  healthy?: false',
    '  check status: {"type":"COMMAND"}',
    '  resource limit violation: mem:64',
  ])
})

t.test('mesos-execute exits with 1 if its task failed, or with its status if one asks', async t => {
  const master = await answeringMaster(t, {})
  let [failure, ending]: [object | undefined, string] = [undefined, 'stop']
  const seen: unknown[] = []
  // The scheduler ends in its first turn, as if its task had.
  replace(t, ExecuteScheduler.prototype, 'initialize', function (this: ExecuteScheduler) {
    seen.push({ master: this.master, roles: this.framework.roles })
    Object.defineProperties(this, { firstFailure: { value: failure }, ended: { value: ending } })
    this.stop()
  })
  const status = async (...argv: string[]) => {
    const ended = await master.outcome(
      executeCommand,
      '--name=a',
      '--command=b',
      '--role=eng',
      ...argv,
    )
    return 'status' in ended ? ended.status : ended
  }
  t.strictSame([await status(), await status('--exit_status')], [0, 0])
  t.strictSame(seen[0], { master: master.address, roles: ['eng'] })
  failure = { state: 'TASK_FAILED', message: 'Command exited with status 3' }
  t.strictSame([await status(), await status('--exit_status')], [1, 3])
  ;[failure, ending] = [undefined, 'error']
  t.equal(await status(), 1, 'the master has refused it')
})
