// Commands around tasks and their files, against a server that answers as a master does, and what all commands have in common.

import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { PassThrough } from 'node:stream'
import { join } from 'node:path'
import t from 'tap'
import { candidates } from '../../src/cli/autocomplete.ts'
import { COMMANDS } from '../../src/cli/commands.ts'
import { sendRequest, readFromMaster } from '../../src/cli/client/request.ts'
import { httpRequest } from '../../src/cli/client/http.ts'
import { agentAuthorization, authorizationOf } from '../../src/cli/client/authorization.ts'
import { fetchList } from '../../src/cli/client/lists.ts'
import { resolveAgent, resolveTask } from '../../src/cli/client/resolve.ts'
import { requestTimeoutMs, configPath, withConfig } from '../../src/cli/client/settings.ts'
import { catCommand } from '../../src/cli/task/files/cat.ts'
import { findCommand } from '../../src/cli/task/files/find.ts'
import { listing, lsCommand } from '../../src/cli/task/files/ls.ts'
import { psCommand } from '../../src/cli/task/usage/ps.ts'
import { missingUsageText } from '../../src/cli/task/usage/running-tasks.ts'
import { stateCommand } from '../../src/cli/operator/state.ts'
import { topCommand } from '../../src/cli/task/usage/top.ts'
import { tailCommand } from '../../src/cli/task/files/tail.ts'
import { confirm } from '../../src/cli/shell/confirm.ts'
import { isInteractive } from '../../src/cli/shell/output.ts'
import { withLongNames } from '../../src/cli/shell/short.ts'
import { listCommand } from '../../src/cli/task/commands.ts'
import { inspectCommand } from '../../src/cli/task/inspect.ts'
import { killCommand } from '../../src/cli/task/kill.ts'
import { logsCommand } from '../../src/cli/task/logs.ts'
import { listen } from '../agent/web-servers.ts'
import * as v from 'valibot'
import { type Answers, answeringMaster } from './answering-master.ts'

const task = (id: string, state = 'TASK_RUNNING', more: object = {}) => ({
  id,
  name: id,
  state,
  framework_id: 'F1',
  executor_id: '',
  slave_id: 'S1',
  statuses: [],
  ...more,
})

/** `files`: of the sandbox of each task, by path; a directory ends with a slash. */
const answersWith = (
  tasks: readonly ReturnType<typeof task>[],
  files: Readonly<Record<string, string>> = {},
): Answers => {
  const within = (path: string): string => path.replace(/^.*\/runs\/latest\/?/, '')
  return {
    '/tasks': (query: URLSearchParams) => ({
      tasks: tasks.filter(({ id }) => (query.get('task_id') ?? id) === id),
    }),
    '/files/read': (query: URLSearchParams) => {
      const [path, offset] = [query.get('path')!, Number(query.get('offset'))]
      const bytes = files[within(path)] && Buffer.from(files[within(path)]!)
      if (!bytes) return undefined
      if (offset < 0) return { offset: bytes.length, data: '' }
      const end = offset + Number(query.get('length'))
      return { offset, data: bytes.subarray(offset, end).toString('base64') }
    },
    '/files/browse': (query: URLSearchParams) => {
      const path = query.get('path')!
      const wanted = within(path).replace(/\/+$/, '')
      if (wanted !== '' && files[wanted] === undefined && files[`${wanted}/`] === undefined) return
      const top = wanted === '' ? '' : `${wanted}/`
      const names = Object.keys(files).filter(
        name => name !== top && name.startsWith(top) && !/\/./.test(name.slice(top.length)),
      )
      return names.map(name => ({
        path: `${path.slice(0, path.length - within(path).length).replace(/\/*$/, '/')}${name.replace(/\/$/, '')}`,
        mode: name.endsWith('/') ? 'drwxr-xr-x' : '-rw-r--r--',
        size: files[name]!.length,
        nlink: 1,
        mtime: 0,
        uid: 'ann',
        gid: 'ann',
      }))
    },
  }
}

const FILES = {
  stdout: 'one\ntwo\n',
  stderr: 'loud\n',
  'logs/': '',
  'logs/a.log': 'row\n',
  'logs/old/': '',
  'logs/old/b.log': 'old row\n',
}

t.test('files of a sandbox are listed, found and printed', async t => {
  const master = await answeringMaster(t, answersWith([task('web')], FILES))
  const names = async (...argv: string[]) =>
    String(await master.run(lsCommand, 'web', ...argv))
      .split('\n')
      .map(line => line.split(' ').at(-1))
      .join(' ')
  t.equal(await names(), 'stdout stderr logs/ ')
  t.equal(await names('logs'), 'a.log old/ ')
  t.equal(await names('logs/a.log'), 'a.log ', 'a file is listed alone')
  t.equal(await names('stdout'), 'stdout ')
  await t.rejects(master.run(lsCommand, 'web', 'none'), { message: /no file 'none'/ })
  const found = (...argv: string[]) => master.outcome(findCommand, 'web', ...argv)
  t.match(await found('*.log'), {
    status: 0,
    out: 'logs/a.log\nlogs/old/b.log\n',
    err: /^$/,
  })
  t.match(await found('*.txt'), { status: 1, out: '' })
  t.match(await found('a.log', '--json'), { out: /^\{"path":"logs\/a.log",.*\}\n$/ })
  t.equal(await master.run(catCommand, 'web'), 'one\ntwo\n')
  t.equal(await master.run(catCommand, 'web', 'stderr', 'stdout'), 'loud\none\ntwo\n')
  t.equal(await master.run(catCommand, '--task=web', '--file=stderr'), 'loud\n')
  t.equal(await master.run(catCommand, '--task=web', 'stderr'), 'loud\n')
  t.match(await master.run(catCommand), ['Missing argument TASK.'])
  t.equal(
    await master.run(tailCommand, 'web', '--lines=1'),
    '==> stdout <==\ntwo\n\n==> stderr <==\nloud\n',
  )
  t.equal(await master.run(tailCommand, 'web', 'stdout', '--lines=1'), 'two\n')
  t.equal(await master.run(logsCommand, 'web', '--lines=1', '--only=stdout'), 'two\n')
  t.match(await master.run(logsCommand, 'web', '--exit_status'), [/requires '--follow'/])
  const file = { path: 'a', mode: '-rw', nlink: 1, uid: 'u', gid: 'g', size: 5, mtime: 0 }
  const text = listing([file, { ...file, path: 'd/b', mode: 'drw', size: 100 }])
  t.match(text, /^-rw {2}1 {2}u {2}g {4}5 .* a\ndrw {2}1 {2}u {2}g {2}100 .* b\/\n$/)
})

t.test('a directory that leads back to itself is searched to some depth', async t => {
  const answers = answersWith([task('web')], FILES)
  answers['/files/browse'] = (query: URLSearchParams) => [
    {
      path: `${query.get('path')!.replace(/\/$/, '')}/loop`,
      mode: 'drwxr-xr-x',
      size: 0,
      nlink: 1,
      mtime: 0,
      uid: 'ann',
      gid: 'ann',
    },
  ]
  const master = await answeringMaster(t, answers)
  t.match(await master.outcome(findCommand, 'web'), {
    status: 0,
    out: /^loop\nloop\/loop\n/,
    err: /too many directories/,
  })
})

t.test('a task of a framework, if others have one of the same name', async t => {
  const tasks = [task('web'), task('web', 'TASK_RUNNING', { framework_id: 'F2' })]
  const master = await answeringMaster(t, {
    ...answersWith(tasks, FILES),
    '/frameworks': { frameworks: ['F1', 'F2'].map(id => ({ id, name: `name-${id}` })) },
  })
  await t.rejects(master.run(inspectCommand, 'web'), { message: /matches 2 tasks/ })
  t.equal(await master.run(catCommand, 'web', '--framework=name-F2'), 'one\ntwo\n')
  await t.rejects(master.run(catCommand, 'web', '--framework=none'), { code: 'not_found' })
})

t.test('what a shell may complete comes from the master', async t => {
  const master = await answeringMaster(t, {
    '/list/agents': { rows: [{ id: 'M-S1', hostname: 'host-1' }, { id: 'M-S2' }] },
    '/list/frameworks': { rows: [{ id: 'F1', name: 'web' }, { id: 'F2' }] },
    '/roles': { roles: [{ name: 'eng' }, { name: 'db' }] },
  })
  const at = `--master=${master.address}`
  const next = (current: string, ...words: string[]) =>
    candidates(current, [...words, current], COMMANDS, ['master'])
  t.strictSame(await next('mast'), ['master'])
  t.strictSame(await next('', 'drain', at), ['host-1', 'M-S2'])
  t.strictSame(await next('M-', 'drain', at), ['M-S1', 'M-S2'])
  t.strictSame(await next('', 'framework', 'inspect', at), ['F1', 'web', 'F2'])
  t.strictSame(await next('e', 'quota', at), ['eng'])
  t.strictSame(await next('--role=', 'why', at), ['--role=eng', '--role=db'])
  t.strictSame(await next('x', 'nothing'), [])
})

t.test('a task is followed to its end, which is the exit status if one asks', async t => {
  const statuses = [{ state: 'TASK_FAILED', message: 'Command exited with status 3' }]
  const ended = task('web', 'TASK_FAILED', { statuses })
  const master = await answeringMaster(t, answersWith([ended], FILES))
  const follow = ['web', '--follow', '--only=stdout'] as const
  const how = /^mesos task logs: Task 'web' is TASK_FAILED: Command exited with status 3\n$/
  t.match(await master.outcome(logsCommand, ...follow), { status: 0, out: 'one\ntwo\n', err: how })
  const asked = await master.outcome(logsCommand, ...follow, '--exit_status', '--lines=1')
  t.match(asked, { status: 3, out: 'two\n' })
})

t.test('why a file cannot be had', async t => {
  const master = await answeringMaster(t, answersWith([task('new', 'TASK_STAGING'), task('old')]))
  await t.rejects(master.run(catCommand, 'new'), { message: "Task 'new' has not started yet." })
  await t.rejects(master.run(catCommand, 'old'), { message: /no file 'stdout' in the sandbox/ })
})

t.test('tasks are listed and killed, each by itself', async t => {
  const answers = answersWith([
    task('web'),
    task('db', 'TASK_FAILED', { executor_id: 'ex', statuses: [{ state: 'TASK_FAILED' }] }),
  ])
  const master = await answeringMaster(t, answers)
  const head = 'ID   State         Framework ID  Executor ID\n'
  t.equal(await master.run(listCommand), `${head}web  TASK_RUNNING  F1            web\n`)
  t.match(await master.run(listCommand, '--all'), /^db +TASK_FAILED +F1 +ex$/m)
  t.match(JSON.parse(String(await master.run(listCommand, '--json'))), [{ id: 'web' }])
  master.refusal = [202, '']
  t.match(await master.outcome(killCommand, 'web', '--grace=1500ms'), {
    status: 0,
    out: 'web: kill requested\n',
  })
  t.strictSame(master.calls, [{ framework: 'F1', task: 'web', grace: '1.5' }])
  t.match(await master.run(killCommand, 'db', '--wait'), "Task 'db' is TASK_FAILED")
  master.refusal = [409, 'It ends already.']
  t.match(await master.outcome(killCommand, 'web', 'db'), {
    status: 1,
    out: '',
    err: /^mesos task kill: It ends already\.\n.*It ends already/,
  })
  const { length } = master.calls
  await t.rejects(master.run(killCommand, 'web', 'none'), { code: 'not_found' })
  t.equal(master.calls.length, length, 'if one name is wrong, nothing is killed')
  answers['/tasks'] = { tasks: [] }
  t.match(await master.run(listCommand), /^There are no tasks running/)
})

t.test('what is known of a task has its use, or why that is not known', async t => {
  const answers = answersWith([task('web'), task('old', 'TASK_FINISHED')])
  const master = await answeringMaster(t, answers)
  const inspect = async (id: string) => JSON.parse(String(await master.run(inspectCommand, id)))
  t.strictSame(await inspect('web'), task('web'), 'an old master knows no more')
  answers['/task'] = { task: {}, command: { value: 'x' } }
  const used = { framework_id: 'F1', id: 'web', slave_id: 'S1', mem_used: 5 }
  answers['/usage'] = { tasks: [used], silent: [] }
  const known = { ...task('web'), command: { value: 'x' } }
  t.strictSame(await inspect('web'), { ...known, usage: { mem_used: 5 } })
  answers['/usage'] = { tasks: [], silent: [{ slave_id: 'S1', hostname: 'h', why: 'too late' }] }
  t.strictSame(await inspect('web'), { ...known, usage: { unknown: 'too late' } })
  t.notOk('usage' in (await inspect('old')))
})

t.test('ps and state', async t => {
  const row = {
    id: 'web',
    name: 'web',
    framework_id: 'F1',
    framework: 'f',
    slave_id: 'S1',
    role: '*',
    hostname: 'host',
    user: 'ann',
    state: 'TASK_RUNNING',
    message: '',
    resources: { cpus: 0.5, mem: 64, disk: 0, gpus: 0 },
  }
  const used = { framework_id: 'F1', id: 'web', mem_used: 2 ** 20, cpu_seconds: 61 }
  const slave = { id: 'S1', hostname: 'host', pid: 'slave(1)@1.2.3.4:5', active: true }
  const silent = [{ slave_id: 'S2', hostname: 'far', why: 'away' }]
  const master = await answeringMaster(t, {
    '/list/tasks': { total: 2, rows: [row, { ...row, id: 'x' }] },
    '/usage': { tasks: [used], silent },
    '/master/state': { a: 1 },
    '/slaves': { slaves: [slave] },
  })
  t.match(await master.outcome(psCommand), {
    out: /^ann +f +web +host +1\.0 MB\/64\.0 MB +00:01:01\.000000 +0\.5\nann +f +x +host +-\/64\.0 MB +- +0\.5\n$/m,
    err: 'No usage data from far (away).\n',
  })
  t.match(JSON.parse(String(await master.run(psCommand, '--json'))), {
    tasks: [{ id: 'web', mem_used: 2 ** 20 }, { id: 'x' }],
    silent,
  })
  t.match(JSON.parse(String(await master.run(topCommand, '--json'))), {
    time: Number,
    tasks: [{ id: 'web', mem_used: 2 ** 20 }, { id: 'x' }],
    silent,
  })
  t.match(await master.run(topCommand), /2 tasks use 0\.0 CPUs and 1\.0 MB/)
  t.equal(await master.run(stateCommand), '{\n    "a": 1\n}\n')
  t.strictSame(JSON.parse(String(await master.run(stateCommand, 'host'))), slave)
  const many = Array.from({ length: 7 }, (_, i) => ({ slave_id: '', hostname: `h${i}`, why: 'w' }))
  t.match(missingUsageText(many), /h4 \(w\) and 2 more$/)
  t.notMatch(missingUsageText(many.slice(0, 5)), /more/)
  t.equal(missingUsageText([]), '')
})

t.test('long lists come in pages, and all of them count', async t => {
  const rows = Array.from({ length: 5_001 }, (_, i) => task(`t${i}`))
  const page = (query: URLSearchParams) => {
    const from = Number(query.get('offset'))
    return rows.slice(from, from + Number(query.get('limit')))
  }
  const answers: Answers = {
    '/list/tasks': (query: URLSearchParams) => ({ total: rows.length, rows: page(query) }),
  }
  const master = await answeringMaster(t, answers)
  const Row = v.object({ id: v.string() })
  t.strictSame((await fetchList(master, 'tasks', '', Row))?.map(({ id }) => id).at(-1), 't5000')
  t.equal((await fetchList(master, 'tasks', '', Row))?.length, 5_001)
  t.equal(await fetchList(master, 'agents', '', Row), undefined)
  // A master of Mesos has no such lists.
  delete answers['/list/tasks']
  answers['/tasks'] = (query: URLSearchParams) => ({
    tasks: query.has('limit') ? page(query) : rows.filter(({ id }) => id === query.get('task_id')),
  })
  t.equal((await resolveTask(master, 't5000')).id, 't5000')
  t.equal((await resolveTask(master, 'F1/t5')).id, 't5')
  t.equal((await resolveTask(master, 'T5000')).id, 't5000')
  answers['/slaves'] = { slaves: [] }
  t.strictSame(await resolveAgent(master, 'M-S12'), { id: 'M-S12' })
})

t.test('what answers is named if it is no master', async t => {
  const answers: Answers = {}
  const server = await answeringMaster(t, answers)
  const ask = () => readFromMaster(server, '/x', v.object({ a: v.number() }))
  await t.rejects(ask(), { message: /is not a Mesos master/ })
  answers['/slave(1)/state'] = { master_hostname: 'host-1' }
  await t.rejects(ask(), { message: /is an agent; its master is at host-1\.$/ })
  const flags = { master: 'zk://ada:engine@host-2:2181/mesos' }
  answers['/slave(1)/state'] = { master_hostname: 'host-1', flags }
  await t.rejects(ask(), { message: /at zk:\/\/ada:<secret>@host-2:2181\/mesos\.$/ })
  answers['/slave(1)/state'] = {}
  await t.rejects(ask(), { message: /its master is at another address\.$/ })
  answers['/master/health'] = 'ok'
  await t.rejects(ask(), { message: /returned HTTP 404$/ })
  answers['/x'] = { a: 'b' }
  await t.rejects(ask(), { message: /expected a Mesos master\.$/ })
  answers['/x'] = { a: 1 }
  t.strictSame(await ask(), { a: 1 })
  server.refusal = [401, '']
  const answer = await sendRequest(server, '/x', { form: { a: 'b c' } })
  t.equal(answer.status, 401)
  t.strictSame(server.calls, [{ a: 'b c' }])
})

t.test('a request with credentials is sent on without them', async t => {
  const seen: (string | undefined)[] = []
  const start = async (location: () => string | undefined): Promise<string> => {
    const server = createServer((request, response) => {
      seen.push(request.headers.authorization)
      const to = location()
      response.writeHead(to === undefined ? 200 : 307, to === undefined ? {} : { location: to })
      response.end('end')
    })
    return `127.0.0.1:${await listen(t, server)}`
  }
  const leader = await start(() => undefined)
  const other = await start(() => `//${leader}/x`)
  const ask = (address: string, more: object = {}) =>
    httpRequest(`http://${address}/`, {
      headers: { authorization: 'Basic x' },
      signal: AbortSignal.timeout(60_000),
      ...more,
    })
  t.equal((await ask(other)).status, 200)
  t.strictSame(seen.splice(0), ['Basic x', undefined])
  t.equal((await ask(other, { follows: false })).status, 307)
  seen.length = 0
  const loop: string = await start(() => '/again')
  t.equal((await ask(loop)).status, 307, 'a circle ends')
  t.strictSame(
    seen,
    Array.from({ length: 6 }, () => 'Basic x'),
  )
})

t.test('who asks: the command line, the environment, the configuration file', async t => {
  t.equal(authorizationOf({}), undefined)
  t.equal(authorizationOf({ principal: 'a', secret: 'b' }), `Basic ${btoa('a:b')}`)
  t.match(authorizationOf({ cluster_secret: 'x' }), /^Bearer /)
  t.match(authorizationOf({ cluster_secret: 'x', principal: 'a', secret: 'b' }), /^Basic /)
  t.throws(() => authorizationOf({ secret: 'b' }), /requires '--principal'/)

  const dir = t.testdir({ secret: 's2\n' })
  const path = join(dir, 'config.toml')
  writeFileSync(
    path,
    `[master]\naddress = "m:1"\nprincipal = "ann"\nsecret = "s1"\n[agent]\ntimeout = 7\nprincipal = "bob"\nsecret = "file://${dir}/secret"\n`,
  )
  t.equal(requestTimeoutMs(), 5_000)
  const env = { MESOS_CLI_CONFIG: path }
  const credentials = { MESOS_PRINCIPAL: 'ann', MESOS_SECRET: 's1' }
  t.strictSame(await withConfig(env, []), { ...env, MESOS_MASTER: 'm:1', ...credentials })
  t.equal(requestTimeoutMs(), 7_000)
  t.match(await withConfig({ ...env, MESOS_MASTER: 'n:2' }, []), { MESOS_MASTER: 'n:2' })
  for (const flag of ['--principal=x', '--secret', '--cluster_secret=y']) {
    t.notOk('MESOS_SECRET' in (await withConfig(env, [flag])), flag)
  }
  t.ok('MESOS_SECRET' in (await withConfig(env, ['--secretary'])))
  t.notOk('MESOS_SECRET' in (await withConfig({ ...env, MESOS_CLUSTER_SECRET: 'x' }, [])))
  t.equal(agentAuthorization({ principal: 'ann', secret: 's1' }), `Basic ${btoa('bob:s2')}`)
  t.equal(agentAuthorization({ principal: 'eve', secret: 's' }), `Basic ${btoa('eve:s')}`)
  t.match(agentAuthorization({ cluster_secret: 'x' }), /^Bearer /)
  await t.rejects(withConfig({ MESOS_CLI_CONFIG: join(dir, 'none') }, []), {
    message: /\(set by MESOS_CLI_CONFIG\): no such file/,
  })
  t.match(configPath({}), /\/\.mesos\/config\.toml$/)
})

t.test('short options', async t => {
  const short = { f: 'follow', n: 'lines', i: 'interactive', t: 'tty' }
  const long = (...argv: string[]) => withLongNames(short, argv).join(' ')
  t.equal(long('-f', 'x', '-n5'), '--follow x --lines=5')
  t.equal(long('-fn5', '-n', '5', '-it'), '--follow --lines=5 --lines 5 --interactive --tty')
  t.equal(long('-fx', '-5', '--f', '-', '--', '-f'), '-fx -5 --f - -- -f')
  const command = [{ name: 'COMMAND', help: '', isCommand: true }]
  t.strictSame(withLongNames(short, ['-i', 'web', 'ps', '-f'], command), [
    '--interactive',
    'web',
    'ps',
    '-f',
  ])
})

t.test('colours are for terminals', async t => {
  t.equal(isInteractive({ isTTY: true }, {}), true)
  t.equal(isInteractive({}, {}), false)
  t.equal(isInteractive({ isTTY: true }, { NO_COLOR: '1' }), false)
  t.equal(isInteractive({ isTTY: true }, { TERM: 'dumb' }), false)
})

t.test('only a yes is a yes', async t => {
  const ask = async (typed: string, isTTY: readonly [boolean, boolean] = [true, true]) => {
    const [stdin, stderr] = isTTY.map(is => Object.assign(new PassThrough(), { isTTY: is }))
    const said: string[] = []
    stderr!.on('data', piece => said.push(String(piece)))
    stdin!.write(`${typed}\n`)
    const streams = { stdin, stderr } as never
    const isYes = await confirm({ yes: false }, 'destroys \u001B[2Jit', streams)
    return [isYes, /This destroys \?\[2Jit\. Continue\?/.test(said.join(''))]
  }
  for (const yes of ['y', ' YES ', 'yes']) t.strictSame(await ask(yes), [true, true], yes)
  for (const no of ['', 'n', 'yet', 'oh yes']) t.strictSame(await ask(no), [false, true], no)
  await t.rejects(ask('y', [false, true]), { message: /there is no terminal\. This destroys/ })
  await t.rejects(ask('y', [true, false]), { message: /there is no terminal/ })
  t.equal(await confirm({ yes: true }, 'x', {} as never), true)
})
