// Commands as clients of a master: they find the agent, framework or task that a person means, and read files of tasks.

import { writeFileSync } from 'node:fs'
import t from 'tap'
import * as v from 'valibot'
import { listAgents, agentDetails } from '../../src/cli/client/agents.ts'
import { askMaster } from '../../src/cli/client/ask-master.ts'
import { resolveOne, findMatches, type Naming } from '../../src/cli/client/match.ts'
import { readConfig } from '../../src/cli/client/config.ts'
import { httpRequest, parseJson } from '../../src/cli/client/http.ts'
import { withConfig } from '../../src/cli/client/settings.ts'
import { fetchList } from '../../src/cli/client/lists.ts'
import {
  resolveAgent,
  allTasks,
  resolveFramework,
  hasEnded,
  resolveTask,
} from '../../src/cli/client/resolve.ts'
import { Sandbox } from '../../src/cli/client/sandbox.ts'
import { containerOf, fetchTask, resolveTaskDetails } from '../../src/cli/client/task-details.ts'
import { type Answers, answeringMaster, Refused } from './answering-master.ts'

const task = (id: string, more: object = {}) => ({
  id,
  name: 'web',
  state: 'TASK_RUNNING',
  framework_id: 'F1',
  slave_id: 'S1',
  executor_id: '',
  statuses: [],
  ...more,
})

t.test('which states are ends', async t => {
  const ends = ['FINISHED', 'FAILED', 'KILLED', 'ERROR', 'LOST', 'DROPPED', 'GONE']
  const all = [...ends, 'GONE_BY_OPERATOR', 'RUNNING', 'KILLING', 'UNREACHABLE', 'STAGING']
  const ended = all.filter(state => hasEnded({ state: `TASK_${state}` }))
  t.strictSame(ended, [...ends, 'GONE_BY_OPERATOR'])
  t.notOk(hasEnded({ state: 'xTASK_LOST' }))
})

t.test('things that fit as well are found together, in their order', async t => {
  const naming: Naming<string> = {
    kind: 'word',
    idOf: word => word,
    namesOf: word => [word.slice(-1)],
    isAlive: () => true,
    hint: '',
  }
  const words = ['ab-c', 'b-cd', 'x-ab', 'AB', 'abc']
  const of = (said: string) => findMatches(said, words, naming)
  t.strictSame(of('AB'), ['AB'], 'the whole id')
  t.strictSame(of('Ab'), ['AB'])
  t.strictSame(of('c'), ['ab-c', 'abc'], 'whole names')
  t.strictSame(of('aB'), ['AB'])
  t.strictSame(of('cd'), ['b-cd'])
  t.strictSame(of('a'), ['ab-c', 'AB', 'abc'])
  t.strictSame(of('-'), ['ab-c', 'b-cd', 'x-ab'])
  t.strictSame(of(''), [])
  t.strictSame(of('z'), [])
  const ten = Array.from({ length: 10 }, (_, i) => `n${i}`)
  t.throws(() => resolveOne('n', ten, naming), { message: /matches 10 words:\n(  n\d.*\n?){10}$/ })
})

t.test('agents, as a master lists them or knows them', async t => {
  const slave = { id: 'M-S1', hostname: 'h', pid: 'slave(1)@10.0.0.1:5051', active: true }
  const row = (id: string, more: object) => ({ id, hostname: 'h', port: 5051, ...more })
  const amounts = { cpus: 0, gpus: 0, mem: 0, disk: 0 }
  const away = {
    ...row('M-S2', { state: 'unreachable', tasks: 0, attributes: {}, resources: amounts }),
    used_resources: amounts,
    offered_resources: amounts,
  }
  const answers: Answers = {
    '/slaves': { slaves: [slave] },
    '/slaves?slave_id=M-S2': { slaves: [] },
    '/slaves?slave_id=M-S3': { slaves: [] },
    '/slaves?slave_id=a%2Fb': { slaves: [{ ...slave, id: 'a/b', more: 1 }] },
    '/list/agents': { total: 1, rows: [away] },
  }
  const master = await answeringMaster(t, answers)
  t.strictSame(await listAgents(master), [slave])
  t.strictSame(await agentDetails(master, 'a/b'), { ...slave, id: 'a/b', more: 1 })
  t.strictSame(await agentDetails(master, 'M-S2'), away)
  t.strictSame(await agentDetails(master, 'M-S3'), { id: 'M-S3' })
  delete answers['/list/agents']
  t.strictSame(await agentDetails(master, 'M-S3'), { id: 'M-S3' }, 'an old master has no list')
  const rows = [
    row('M-S4', { hostname: 'web', port: 1, state: 'gone' }),
    row('M-S5', { hostname: 'web', port: 2, state: 'active' }),
    row('M-S6', { hostname: 'db', port: 1, state: 'unreachable' }),
    row('M-S7', { hostname: 'db', port: 2, state: 'awaited' }),
  ]
  answers['/list/agents'] = { total: 4, rows }
  t.equal((await resolveAgent(master, 'web')).id, 'M-S5', 'rather one that is there')
  t.equal((await resolveAgent(master, 'web:1')).id, 'M-S4')
  await t.rejects(resolveAgent(master, 'db'), { message: /matches 2 agents/ })
  t.equal((await resolveAgent(master, '10.0.0.1')).id, 'M-S1', 'by the address of its pid')
  t.strictSame(await resolveAgent(master, 'other-S99'), { id: 'other-S99' })
  await t.rejects(resolveAgent(master, 'S99x'), { code: 'not_found' })
})

t.test('frameworks that run count more than those that have ended', async t => {
  const framework = (id: string, more: object = {}) => ({ id, name: 'web', ...more })
  const answers: Answers = {
    '/frameworks': {
      frameworks: [framework('F1')],
      completed_frameworks: [framework('F2'), framework('F3', { name: 'old' })],
    },
  }
  const master = await answeringMaster(t, answers)
  t.strictSame(await resolveFramework(master, 'web'), { id: 'F1', name: 'web' })
  t.match(await resolveFramework(master, 'old'), { id: 'F3', state: 'completed' })
  await t.rejects(resolveFramework(master, 'x'), {
    code: 'not_found',
    message: "There is no framework 'x' in the cluster.",
  })
  answers['/list/frameworks'] = { total: 1, rows: [framework('F9', { state: 'inactive' })] }
  t.match(await resolveFramework(master, 'web'), { id: 'F9' })
})

t.test('tasks by id, by name, and as they are now', async t => {
  const tasks = [
    task('a.1', { state: 'TASK_FAILED' }),
    task('a.2'),
    task('b.1', { framework_id: 'F2', name: 'a.1' }),
    task('c', { state: 'TASK_FINISHED', name: 'c' }),
  ]
  const asked: string[] = []
  const answers: Answers = {
    '/tasks': (query: URLSearchParams) => {
      asked.push(query.toString())
      const [id, of] = ['task_id', 'framework_id'].map(name => query.get(name))
      return {
        tasks: tasks.filter(
          each => (id ?? each.id) === each.id && (of ?? each.framework_id) === each.framework_id,
        ),
      }
    },
    '/frameworks': { frameworks: [{ id: 'F2', name: 'two' }] },
  }
  const master = await answeringMaster(t, answers)
  const id = async (said: string) => (await resolveTask(master, said)).id
  t.equal(await id('a.2'), 'a.2')
  t.strictSame(asked.splice(0), ['task_id=a.2'], 'one that runs needs no other question')
  t.equal(
    await id('a.1'),
    'b.1',
    'a name of one that runs counts more than the id of one that ended',
  )
  t.equal(await id('F1/a.1'), 'a.1')
  t.equal(await id('c'), 'c')
  t.equal((await allTasks(master, v.object({ id: v.string() }))).length, 4)
  t.match(
    await resolveTaskDetails(master, { task: 'a.1', framework: 'two' }).catch(error => error),
    {
      code: 'not_found',
    },
  )
  t.match(await resolveTaskDetails(master, { task: 'b.1', framework: 'two' }), { id: 'b.1' })
  t.equal(await fetchTask(master, { framework_id: 'F2', id: 'a.2' }), undefined)
  const status = (value?: string) => ({
    state: 'TASK_RUNNING',
    ...(value && { container_status: { container_id: { value } } }),
  })
  const of = (...statuses: readonly object[]) => containerOf({ ...task('a'), statuses } as never)
  t.strictSame(of(status('1'), status('2'), status()), { value: '2' })
  t.equal(of(), undefined)
})

t.test('a list that is refused is no old list', async t => {
  const master = await answeringMaster(t, { '/list/tasks': new Refused(403, 'no') })
  const Row = v.object({ id: v.string() })
  await t.rejects(fetchList(master, 'tasks', '', Row), { message: /returned HTTP 403: no$/ })
})

t.test('what a master says of the leader', async t => {
  const answers: Answers = {}
  const { address } = await answeringMaster(t, answers)
  const ask = (isOnly = false) => askMaster(address, AbortSignal.timeout(60_000), isOnly)
  const pid = 'master@10.0.0.1:5050'
  const leader = { id: 'M', pid, hostname: 'h', port: 7 }
  answers['/leader'] = { leading: false, leader, masters: ['a:1', 'no address'] }
  t.strictSame(await ask(), {
    leads: false,
    leader: ['h:7', '10.0.0.1:5050'],
    masters: ['a:1'],
  })
  answers['/leader'] = { leading: true, leader: { port: 7, hostname: 'a b' } }
  t.strictSame(await ask(), { leads: true, leader: [], masters: [] })
  answers['/leader'] = {}
  t.strictSame(await ask(true), { leads: true, leader: [], masters: [] })
  t.strictSame(await ask(), { leads: false, leader: [], masters: [] })
  t.strictSame([parseJson('[1]'), parseJson('[1')], [[1], undefined])
  const signal = AbortSignal.abort(new Error('over'))
  await t.rejects(httpRequest(`http://${address}/`, { signal }), { message: 'over' })
})

t.test('a file is read in parts, in their order', async t => {
  const size = 64 * 1024
  const bytes = Buffer.concat([0, 1, 2, 3, 4, 5].map(n => Buffer.alloc(n < 5 ? size : 7, n)))
  const asked: (readonly [number, number])[] = []
  const read = async (_: string, offset: number, lengthBytes: number) => {
    if (offset < 0) return { offset: bytes.length, data: '' }
    asked.push([offset, lengthBytes])
    return { offset, data: bytes.subarray(offset, offset + lengthBytes).toString('base64') }
  }
  const sandbox = new Sandbox(() => ({ address: '' }), task('a'), read)
  const copy = async () => {
    const pieces: Uint8Array[] = []
    asked.length = 0
    await sandbox.copy('f', piece => pieces.push(piece))
    return Buffer.concat(pieces)
  }
  t.ok((await copy()).equals(bytes))
  t.strictSame(asked, [...[0, 1, 2, 3, 4].map(n => [n * size, size] as const), [5 * size, 7]])
  const gone = new Sandbox(
    () => ({ address: '' }),
    task('a'),
    async () => undefined,
  )
  await t.rejects(gone.sizeOf('x'), {
    message: "There is no file 'x' in the sandbox of task 'a'.",
    hint: /mesos ls a$/,
  })
  t.equal(gone.missing('').message, "Task 'a' no longer has a sandbox.")
})

t.test('what a configuration file says takes the place of variables', async t => {
  const path = `${t.testdir()}/config.toml`
  const env = { MESOS_CLI_CONFIG: path }
  const given = (text: string, more: object = {}) => {
    writeFileSync(path, text)
    return withConfig({ ...env, ...more }, [])
  }
  t.strictSame(await given(''), env)
  t.strictSame(await given('[master]\naddress = "a:1"'), { ...env, MESOS_MASTER: 'a:1' })
  const who = { MESOS_PRINCIPAL: 'ann', MESOS_SECRET: 's' }
  const credentials = '[master]\nprincipal = "ann"\nsecret = "s"'
  t.strictSame(await given(credentials), { ...env, ...who })
  for (const name of ['PRINCIPAL', 'SECRET', 'CLUSTER_SECRET']) {
    const said = { [`MESOS_${name}`]: 'x' }
    t.strictSame(await given(credentials, said), { ...env, ...said }, name)
  }
  // Later tests in this process have no such file.
  t.strictSame(await given(''), env)
})

t.test('more mistakes in a configuration file', async t => {
  const read = (...lines: string[]) => readConfig(lines.join('\n'), 'F')
  for (const [lines, message] of [
    [['[master]', 'secret = "x"'], "F, line 1: 'master.principal' is missing."],
    [['[agent]', 'timeout = 0'], /^F, line 2: 'agent.timeout' must be a number/],
    [['[agent]', '', 'ssl = "no"'], "F, line 3: 'agent.ssl' must be true or false."],
    [['master = []'], /^F, line 1: 'master' must be a table/],
    [['[ "master" ]', '"adress" = 1'], /^F, line 2: 'master.adress' is not a key/],
    [['[master.zookeeper]', 'addresses = []', 'path = "/m"'], /addresses' must be a list/],
    [['[master.zookeeper]', 'addresses = ["a:1", 1]', 'path = "/m"'], /must be a list/],
    [['[master.zookeeper]', 'addresses = ["a b"]', 'path = "/m"'], /^F, line 2: .* is invalid: /],
    [['[master.zookeeper]', 'addresses = ["a"]', 'path = "m"'], /^F, line 3: .*must be a path/],
  ] as const) {
    t.throws(() => read(...lines), { code: 'invalid_flags', message }, lines.join())
  }
  t.strictSame(read('[agent]', 'timeout = 0.5', 'ssl_verify = true'), { limitMs: 500 })
  t.strictSame(read('[master]', 'address = "//a:1"'), { master: 'a:1' })
})
