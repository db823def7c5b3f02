// What all programs have in common: where their flags come from, how they end, and how they pass on signals.

import childProcess from 'node:child_process'
import { EventEmitter } from 'node:events'
import fs, { chmodSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { UserError } from '../../src/base/errors.ts'
import { defineFlags, flag } from '../../src/base/flags.ts'
import { VERSION_TEXT } from '../../src/base/version.ts'
import { autocomplete, candidates } from '../../src/cli/autocomplete.ts'
import { masterFlag } from '../../src/cli/client/master-flag.ts'
import { withConfig } from '../../src/cli/client/settings.ts'
import { COMMANDS } from '../../src/cli/commands.ts'
import { runLog } from '../../src/cli/log/log.ts'
import { runMesos } from '../../src/cli/mesos.ts'
import { programs, runProgram } from '../../src/cli/programs.ts'
import { type AnyCommand, main } from '../../src/cli/shell/main.ts'
import { withUnderscores } from '../../src/cli/shell/short.ts'
import { write } from '../../src/cli/shell/write.ts'
import { replace } from './here.ts'
import { heldPauses, ownProcess, replaceBuiltin, signals, until } from './running.ts'
import { jsonLines, printed, scripted } from './scripted.ts'

/** Makes this text the configuration file, and these variables the whole environment. */
function configured(t: Test, config: string, env: object = {}): string {
  const directory = t.testdir({ config })
  replace(t, process, 'env', { MESOS_CLI_CONFIG: join(directory, 'config'), ...env })
  t.teardown(() => withConfig({ MESOS_CLI_CONFIG: '/dev/null' }, []))
  return directory
}

const flags = defineFlags({
  dry_run: flag.boolean({ help: 'Only say it.' }),
  name: flag.string({ help: 'A name.' }),
  secret: flag.string({ help: 'A secret.', secret: true }),
  master: flag.string({ help: 'Not the flag of clients.' }),
})

/** A command that prints the values that it got, and its warnings. */
const echo = (more: Partial<AnyCommand> = {}): AnyCommand => ({
  name: 'echo',
  summary: '',
  flags,
  run: async (values, { warnings }) => {
    const given = Object.entries(values).filter(([, value]) => value)
    process.stdout.write([...given.map(pair => pair.join('=')), ...warnings].join(' '))
    return 0
  },
  ...more,
})

t.test(
  'flags come from variables of another program, and from the configuration of clients',
  async t => {
    configured(t, '[master]\naddress = "m:1"\n', {
      OLD_NAME: 'old',
      OLD_SECRET: 'old',
      MESOS_SECRET: 'own',
      NEW_MASTER: 'x',
    })
    const { outcome } = ownProcess(t)
    const out = async (more: Partial<AnyCommand>) => (await outcome(() => main(echo(more), []))).out
    t.equal(await out({}), 'secret=own')
    t.equal(await out({ environmentPrefix: 'OLD_' }), 'name=old secret=own')
    t.equal(await out({ isClient: true }), 'secret=own master=m:1')
    t.equal(await out({ flags: { master: masterFlag } }), 'master=m:1')
  },
)

t.test('hyphens stand for underscores only where a command allows it', async t => {
  configured(t, '')
  const { outcome } = ownProcess(t)
  t.strictSame(
    await outcome(() => main(echo({ hasHyphens: true }), ['--dry-run'])),
    printed('dry_run=true'),
  )
  t.match(await outcome(() => main(echo({ errorStatus: 2 }), ['--dry-run'])), {
    status: 2,
    err: /^echo: Unknown flag/,
  })
  const known = { a_bc_de: 1, ab: 1 }
  const kept = ['x--a-bc-de', '--a-bc-de-', '--a-bc-de1', '--a-bc', '--ab', '--', '--a-bc-de']
  t.strictSame(withUnderscores(known, ['--a-bc-de=x-y', ...kept]), ['--a_bc_de=x-y', ...kept])
})

t.test('the file of a flag is read once, and a secret is taken as it is', async t => {
  const directory = configured(t, '')
  const path = join(directory, 'value')
  fs.writeFileSync(path, '\ufeffx', { mode: 0o600 })
  const { readFileSync } = fs
  let reads = 0
  replaceBuiltin(t, fs, 'readFileSync', (...args: Parameters<typeof readFileSync>) => {
    if (args[0] === path) reads++
    return readFileSync(...args)
  })
  const { outcome } = ownProcess(t)
  const out = async (name: string) =>
    (await outcome(() => main(echo({ isClient: true }), [`--${name}=file://${path}`]))).out
  t.equal(await out('name'), 'name=x')
  t.equal(reads, 1, 'a pipe has its content only once')
  t.equal(await out('secret'), 'secret=\ufeffx')
  chmodSync(path, 0o604)
  t.match(await out('secret'), /x Flag '--secret'/)
})

t.test(
  'a failure ends a command with its status of trouble, and a bug ends the process',
  async t => {
    configured(t, '')
    const { outcome, listeners, exits, nextLinger } = ownProcess(t)
    const run = () => Promise.reject(new UserError('conflict', 'No\u0007.', { hint: 'Later.' }))
    replace(t, process, 'argv', ['node', 'echo', '--name=x'])
    t.strictSame(await outcome(() => main(echo())), printed('name=x'))
    t.strictSame(await outcome(() => main(echo({ run, errorStatus: 2 }))), {
      status: 2,
      out: '',
      err: 'echo: No?.\nLater.\n',
    })
    t.strictSame(exits(), [])
    ;(await nextLinger()).end()
    t.strictSame(exits(), [undefined], 'what is left running does not keep the process')
    for (const event of ['uncaughtException', 'unhandledRejection']) {
      const { err } = await outcome(async () => listeners.get(event)!(new Error('bug')))
      t.match(err, /^echo: unexpected error: .*bug/)
      t.strictSame(exits(), [1])
    }
  },
)

t.test('mesos-log lists its commands, and ends well if its reader goes away', async t => {
  const { outcome, listeners, exits } = ownProcess(t)
  const log = (...argv: string[]) => outcome(() => runLog(argv))
  const { out: usage } = await log('--help')
  t.match(
    usage,
    /^Usage: mesos-log <command> \[flags\]\n\n {2}read {8}The entries[^]*\n {2}benchmark {3}Appends.*\n\n'mesos-log help/,
  )
  for (const word of ['help', '-h']) t.strictSame(await log(word), printed(usage))
  t.strictSame(await log(), { status: 1, out: '', err: usage })
  t.strictSame(await log('qqqq'), {
    status: 1,
    out: '',
    err: `mesos-log: 'qqqq' is no sub-command.\n\n${usage}`,
  })
  for (const [, name] of usage.matchAll(/^ {2}(\S+)/gm))
    t.match(await log('help', name!), { status: 0, out: `Usage: mesos-log ${name} ` })
  replace(t, process, 'argv', ['node', 'program', '--version'])
  for (const [name, run] of [
    ['mesos-log', runLog],
    ['mesos', runMesos],
  ] as const) {
    listeners.clear()
    t.strictSame(await outcome(() => run()), printed(`${name} ${VERSION_TEXT}\n`))
    listeners.get('error')!(new Error('EPIPE'))
    t.strictSame(exits(), [0])
  }
})

t.test(
  'the first program of a name counts, and those beside mesos come before the PATH',
  async t => {
    const own = ['mesos-own.js', 'mesos-own.js.map', 'old-mesos-x.js', 'mesos-plain']
    const files: Record<string, string[]> = {
      '/a': ['mesos-own', 'mesos-my-tool', 'mesos-x.sh', 'not-mesos-y'],
      '/b': ['mesos-my-tool', 'mesos-b'],
      '': ['mesos-here'],
    }
    replaceBuiltin(t, fs, 'readdirSync', (path: string) => files[path] ?? own)
    replaceBuiltin(t, fs, 'accessSync', () => {})
    replaceBuiltin(t, fs, 'statSync', () => ({ isFile: () => true, mode: 0o755 }))
    replace(t, process, 'env', { PATH: '/a::/b' })
    const found = [...programs()].map(([name, path]) => `${name} ${path.replace(/^.*\/cli\//, '')}`)
    t.strictSame(found, ['own mesos-own.js', 'my-tool /a/mesos-my-tool', 'b /b/mesos-b'])
    delete process.env['PATH']
    t.strictSame([...programs().keys()], ['own'])
  },
)

t.test(
  'a program gets the signals that the terminal does not send it, and its end is ours',
  async t => {
    const sent: string[] = []
    const spawned: unknown[] = []
    const child = Object.assign(new EventEmitter(), { kill: (signal: string) => sent.push(signal) })
    replaceBuiltin(t, childProcess, 'spawn', (...args: unknown[]) => (spawned.push(args), child))
    const send = (['SIGINT', 'SIGTERM', 'SIGHUP'] as const).map(signal => signals(t, signal))
    const said = t.capture(process.stderr, 'write', () => true)
    const endedBy = async (event: string, ...args: unknown[]) => {
      child.removeAllListeners()
      const status = runProgram('/tool', ['a'])
      await until(() => child.listenerCount('exit') > 0)
      child.emit(event, ...args)
      return status
    }
    t.equal(await endedBy('exit', 0, null), 0)
    t.strictSame(spawned, [['/tool', ['a'], { stdio: 'inherit' }]])
    for (const each of send) each()
    t.strictSame(sent, ['SIGTERM', 'SIGHUP'])
    for (const [signal, status] of [
      ['SIGHUP', 129],
      ['SIGINT', 130],
      ['SIGTERM', 143],
      ['SIGSEGV', 128],
    ] as const)
      t.equal(await endedBy('exit', null, signal), status)
    t.equal(await endedBy('error', new Error('denied')), 1)
    t.strictSame(
      said().map(({ args }) => args[0]),
      ['mesos: cannot run /tool: denied\n'],
    )
  },
)

t.test('completion asks the master of the environment, as the user of the environment', async t => {
  const callers: unknown[] = []
  const { address, asked } = await scripted(t, [], {
    'GET /leader': { leading: true },
    'GET /list/tasks': (_: unknown, { headers }: { headers: { authorization?: string } }) => {
      callers.push(headers.authorization)
      return { rows: [{ id: 'web.1', name: 'web' }, { id: 'w$(x)' }] }
    },
  })
  configured(t, '', { MESOS_MASTER: address, MESOS_PRINCIPAL: 'ann', MESOS_SECRET: 'x' })
  const next = (current: string, ...words: string[]) => candidates(current, words, COMMANDS, [])
  t.strictSame(await next('we', 'task', 'logs', '--lines', '=', '5', 'we'), ['web.1', 'web'])
  t.equal(asked.at(-1), 'GET /list/tasks?search=we&limit=100')
  t.strictSame(callers, [`Basic ${btoa('ann:x')}`])
  t.strictSame(await next('we', 'why', '--task', '='), ['web.1', 'web'])
  t.strictSame(await next('', 'cat', 'web.1'), [])

  const { outcome, exits } = ownProcess(t)
  const nextPause = heldPauses(t, ms => ms === 400)
  const complete = (...words: string[]) => outcome(() => autocomplete(words, COMMANDS, []))
  t.equal(
    (await complete('w', 'cat', 'w')).out,
    'default\nweb.1 web\n',
    'nothing is printed that a shell would run',
  )
  await until(() => exits().includes(0))
  t.equal((await complete('e', 'quota', 'e')).out, 'default\n\n', 'the master has no such list')
  await nextPause()
  await nextPause()
  const slow = { cat: { summary: '', load: () => new Promise<never>(() => {}) } }
  const late = outcome(() => autocomplete(['', 'cat'], slow, []))
  ;(await nextPause()).end()
  t.equal((await late).out, 'default\n\n')
})

t.test('the configuration is shown with its schedulers, and never with a secret', async t => {
  const text =
    '[master]\naddress = "m:1"\nprincipal = "secret = a"\n"secret"="s1"\n\n[marathon]\naddress = "m:2"\n\n'
  const path = join(configured(t, text, { MESOS_CHRONOS: 'm:3' }), 'config')
  const { outcome } = ownProcess(t)
  const mesos = (...argv: string[]) => outcome(() => runMesos(argv))
  t.strictSame(await mesos('config', 'show'), printed(text.replace('s1', '(hidden)').slice(0, -1)))
  t.strictSame(
    await mesos('config', 'show', '--json'),
    printed(
      jsonLines({
        master: { address: 'm:1', principal: 'secret = a', secret: '(hidden)' },
        marathon: { address: 'm:2' },
      }),
    ),
  )
  t.strictSame(JSON.parse((await mesos('config', '--json')).out).slice(2), [
    { name: 'marathon', value: 'm:2', from: path },
    { name: 'chronos', value: 'm:3', from: 'MESOS_CHRONOS' },
  ])
})

t.test('who writes much waits for the reader', async t => {
  let hasRoom = true
  const stream = Object.assign(new EventEmitter(), { write: () => hasRoom })
  await write(stream as never, 'a')
  hasRoom = false
  let isDone = false
  const written = write(stream as never, 'b').then(() => (isDone = true))
  await new Promise(setImmediate)
  t.notOk(isDone)
  stream.emit('drain')
  t.ok(await written)
})
