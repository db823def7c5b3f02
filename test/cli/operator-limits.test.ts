// Commands of operators at their limits: missing arguments, questions that are answered with no, and what masters may leave out.

import childProcess from 'node:child_process'
import { EventEmitter } from 'node:events'
import { chmodSync } from 'node:fs'
import os from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import t, { type Test } from 'tap'
import { encodeRecord } from '../../src/base/record-io.ts'
import { candidates } from '../../src/cli/autocomplete.ts'
import { httpRequest } from '../../src/cli/client/http.ts'
import { schedulerAddress } from '../../src/cli/client/scheduler-address.ts'
import { loadConfig, readText } from '../../src/cli/client/settings.ts'
import { fetchTask } from '../../src/cli/client/task-details.ts'
import { COMMANDS } from '../../src/cli/commands.ts'
import { scpCommand } from '../../src/cli/operator/scp.ts'
import { actorsCommand } from '../../src/cli/operator/actors.ts'
import { goneCommand, listCommand } from '../../src/cli/operator/agents.ts'
import { eventsCommand } from '../../src/cli/operator/events.ts'
import { teardownCommand } from '../../src/cli/operator/frameworks.ts'
import { giveBackCommand, holdingsCommand } from '../../src/cli/operator/holdings.ts'
import { resolveMachine, withoutMachines } from '../../src/cli/operator/machines.ts'
import { resolveCommand } from '../../src/cli/operator/resolve.ts'
import { drainCommand } from '../../src/cli/operator/drain-commands.ts'
import { quotaCommand, weightCommand } from '../../src/cli/operator/quota.ts'
import { createCommand } from '../../src/cli/operator/volumes.ts'
import { destroyCommand } from '../../src/cli/volumes/destroy.ts'
import { whyCommand } from '../../src/cli/operator/why.ts'
import { serve } from '../agent/web-servers.ts'
import { Refused } from './answering-master.ts'
import { replace } from './here.ts'
import { errorsOf, replaceBuiltin } from './running.ts'
import {
  answerWith,
  countedPauses,
  inTurn,
  jsonLines,
  printed,
  type Script,
  scripted,
} from './scripted.ts'

t.test('each command says which arguments it cannot do without', async t => {
  for (const [names, ...needed] of [
    ['task inspect,task kill,task attach', 'TASK'],
    ['task exec', 'TASK', 'COMMAND'],
    ['task logs,ls,cat,tail,find', 'Missing argument TASK'],
    ['framework inspect,framework teardown', 'FRAMEWORK'],
    ['agent inspect,agent gone,drain,deactivate,reactivate', 'AGENT'],
    ['maintenance start,maintenance stop', 'HOST'],
    ['reserve', 'AGENT', 'ROLE', 'RESOURCES'],
    ['unreserve', 'AGENT', 'ROLE'],
    ['volume create', 'AGENT', 'ROLE', 'ID', 'SIZE'],
    ['volume destroy', 'VOLUME'],
    ['volume backup', 'VOLUME'],
    ['volume restore', 'VOLUME'],
    ['volume attach', 'VOLUME'],
    ['give-back', 'ROLE'],
    ['scp', 'DIRECTORY'],
    ['completion', 'SHELL'],
  ] as const) {
    for (const name of names.split(','))
      t.match(
        errorsOf(await COMMANDS[name]!.load()),
        { ...(needed as object), length: needed.length },
        name,
      )
  }
  t.strictSame(await candidates('', ['completion'], COMMANDS, []), ['bash', 'zsh', 'fish'])
  for (const argv of ['--remove', '--force', '--lend=no'])
    t.strictSame(errorsOf(quotaCommand, argv), ['Missing argument ROLE.'])
  t.match(errorsOf(weightCommand, 'eng', 'Infinity'), ['is not a valid weight'])
})

const SLAVE = { id: 'M-S1', hostname: 'host', pid: 'slave(1)@10.0.0.1:5051', active: true }
const held = (volume: string, more: object = {}) => ({
  agent_id: 'M-S1',
  hostname: 'host',
  role: 'eng',
  static: false,
  in_use: false,
  volume,
  ...more,
})
const disk = {
  name: 'disk',
  type: 'SCALAR',
  scalar: { value: 9 },
  reservations: [{ type: 'DYNAMIC', role: 'eng' }],
}

const master = (t: Test, script: Script = {}) => {
  const holdings = { holdings: [held('db'), held('db-old')], giving_back: [] }
  let isDestroyed = false
  return scripted(t, ['master'], {
    'GET /operations': () => ((isDestroyed = true), { operations: [] }),
    'GET /leader': { leading: true },
    'GET /master/health': '',
    'GET /slaves': { slaves: [{ ...SLAVE, reserved_resources_full: { eng: [disk] } }] },
    'GET /holdings': () => {
      const answer = isDestroyed ? { ...holdings, holdings: [] } : holdings
      isDestroyed = false
      return answer
    },
    'GET /frameworks': {
      frameworks: [
        { id: 'F0', name: 'other', active: true },
        { id: 'F1', name: 'web', active: true, tasks: [{}] },
      ],
    },
    'POST /api/v1': '',
    ...script,
  })
}

t.test('nothing is destroyed if a person says no', async t => {
  const { told, changes, address } = await master(t)
  for (const [command, said, what] of [
    [goneCommand, 'M-S9', `marks agent M-S9 of the master ${address} gone`],
    [teardownCommand, 'web', `removes framework 'web' (F1) and its task at ${address}`],
    [destroyCommand, 'db-old', "destroys volume 'db-old' on host"],
  ] as const) {
    answerWith(t, 'n')
    t.match(await told(command, said), { status: 1, out: /^$/, err: `This ${what}` })
  }
  t.match(await told(giveBackCommand, 'eng'), "conflict: There is data in volumes of role 'eng'")
  t.strictSame(changes(), [])
})

t.test('volumes are made in the name of the caller, and told to people and programs', async t => {
  const { told, changes } = await master(t)
  const about = { agent_id: 'M-S1', hostname: 'host', role: 'eng' }
  t.strictSame(
    await told(createCommand, 'host', 'eng', 'new', '2MB', '--principal=ann', '--secret=x'),
    printed("Volume 'new' of 2MB is created on host.\n"),
  )
  t.match(changes(), ['"persistence":{"id":"new","principal":"ann"}'])
  t.strictSame(
    await told(createCommand, 'host', 'eng', 'new', '2MB', '--json'),
    printed(jsonLines({ ...about, volume: 'new', size_mb: 2 })),
  )
  t.strictSame(
    await told(destroyCommand, 'db-old', '--yes'),
    printed("Volume 'db-old' on host is destroyed.\n"),
  )
  t.strictSame(
    await told(destroyCommand, 'host/db', '--yes', '--json'),
    printed(jsonLines({ ...about, volume: 'db', state: 'destroyed' })),
  )
})

t.test('a volume is meant by its whole id, also if another one begins with it', async t => {
  const { told } = await master(t)
  t.strictSame(
    await told(destroyCommand, 'db', '--yes'),
    printed("Volume 'db' on host is destroyed.\n"),
  )
})

t.test(
  'holdings have their age by the clock, and nobody uses what names no frameworks',
  async t => {
    const { told } = await master(t, {
      'GET /holdings': { holdings: [held('db', { made: 970 })], giving_back: [] },
    })
    countedPauses(t)
    t.match(await told(holdingsCommand, '--unused'), { out: /\neng +host +db +- +30 s / })
  },
)

t.test('programs hear each state of a drain once, also while no master answers', async t => {
  const at = (state: string) => ({ slaves: [{ ...SLAVE, drain_info: { state } }] })
  const drains = (waits_for: string) => ({
    drains: [
      { agent_id: 'M-S1', state: 'draining', mark_gone: false, tasks: 0, left: [], waits_for },
    ],
  })
  const looks = 'GET /slaves?slave_id=M-S1'
  const { told, script, address } = await master(t, {
    [looks]: inTurn(
      at('DRAINING'),
      at('DRAINING'),
      at('DRAINING'),
      new Refused(503),
      at('DRAINED'),
    ),
    'GET /drains': inTurn(drains('one'), drains('one'), drains('two')),
  })
  const pauses = countedPauses(t)
  const seen = [
    ['DRAINING', 'one'],
    ['DRAINING', 'two'],
    [`${address} returned HTTP 503`, ''],
    ['DRAINED', ''],
  ]
  t.strictSame(
    await told(drainCommand, 'host', '--json', '--mark_gone'),
    printed(jsonLines(...seen.map(([state, details]) => ({ agent_id: 'M-S1', state, details })))),
  )
  t.equal(pauses().length, 4)
  script[looks] = at('DRAINING')
  t.match(await told(drainCommand, 'host', '--timeout=1secs'), /^timeout: /)
  t.strictSame(pauses(), [500, 500, 500])
})

t.test('only people are told of agents that are not active', async t => {
  const { told, script } = await master(t, { 'GET /list/overview': { agents: { draining: 1 } } })
  t.strictSame(await told(listCommand, '--json'), printed(jsonLines([SLAVE])))
  script['GET /list/overview'] = { agents: { active: 1, gone: 1 } }
  t.match(await told(listCommand), { err: /^$/ })
})

t.test('a terminal is told when events begin, and when they go on', async t => {
  const record = (event: object) => Buffer.from(encodeRecord(JSON.stringify(event))).toString()
  const nameless = { framework_info: { id: { value: 'F' } } }
  const events = [
    { type: 'SUBSCRIBED', subscribed: { get_state: { get_agents: {}, get_frameworks: {} } } },
    { type: 'SUBSCRIBED', subscribed: {} },
    { type: 'A', framework_added: { framework: nameless } },
    { type: 'A', framework_removed: { framework_info: {} } },
    { type: 'A', agent_added: { agent: { agent_info: { id: { value: 'S' } } } } },
    { type: 'A', agent_added: { agent: { agent_info: { hostname: 'host' } } } },
    {
      type: 'A',
      task_updated: {
        framework_id: { value: 'F' },
        state: 'X',
        status: { task_id: { value: 't' }, agent_id: { value: 'S' } },
      },
    },
  ]
  const { told, script, address } = await master(t, { 'POST /api/v1': events.map(record).join('') })
  replace(t, process, 'env', { TERM: 'xterm' })
  replace(t, process.stdout, 'isTTY', false)
  replace(t, process.stderr, 'isTTY', true)
  const { out, err } = (await told(eventsCommand, '--once')) as { out: string; err: string }
  t.strictSame(
    out.split('\n').map(line => line.slice(10)),
    [
      'framework F  subscribed',
      'framework ?  removed',
      'agent S  registered',
      'agent host  registered',
      'task t  X  on S, of F',
      '',
    ],
  )
  t.equal(err, `Waiting for events from ${address}.\n`)
  countedPauses(t)
  script['POST /api/v1'] = inTurn('', '', new Refused(401))
  const said = t.capture(process.stderr, 'write', () => true)
  await told(eventsCommand)
  t.equal(said()[2]!.args[0], `Reconnected to ${address}.\n`)
})

t.test('a machine is meant by its address, and is the same only with the same one', async t => {
  for (const [said, kind] of [
    ['10.0.0.9', 'ip'],
    ['::1', 'ip'],
    ['10.a', 'hostname'],
    ['a.10', 'hostname'],
  ] as const)
    t.strictSame(resolveMachine(said, [], []), { [kind]: said })
  t.strictSame(resolveMachine('10.0.0.1', [SLAVE], []), { hostname: 'host', ip: '10.0.0.1' })
  const unavailability = { start: { nanoseconds: 0 } }
  const [one, other] = [{ ip: '10.0.0.1' }, { ip: '10.0.0.2' }]
  t.strictSame(
    withoutMachines(
      [{ unavailability }, { machine_ids: [one, other], unavailability }],
      [one, { hostname: 'x' }],
    ),
    [{ unavailability, machine_ids: [other] }],
  )
})

t.test('actors, the leader and reasons are shown as the master gives them', async t => {
  const served = { type: 'MESSAGE', name: 'ping', from: 'a@h:1', count: 2, first: 'x', last: 'y' }
  const actors = [
    { id: 'master', events: [{ type: 'MESSAGE', name: 'pong', more: 1 }], recent: [served] },
  ]
  const { told, address } = await master(t, {
    'GET /__processes__': actors,
    'GET /why': new Refused(404, 'No such role.\n'),
    'GET /why?role=closed': new Refused(403, 'No'),
  })
  t.strictSame(await told(actorsCommand, '--json'), printed(jsonLines(actors)))
  t.strictSame(await told(resolveCommand, '--json'), printed(jsonLines({ master: address })))
  t.equal(await told(whyCommand, '--role=x'), 'not_found: No such role.')
  t.equal(
    await told(whyCommand, '--role=closed', '--json'),
    `unavailable: ${address} returned HTTP 403: No`,
  )
})

t.test('programs hear of each copy, with the last line of a failure', async t => {
  const { told } = await master(t, {
    'GET /slaves': { slaves: ['good', 'bad'].map(hostname => ({ ...SLAVE, hostname })) },
  })
  const given: unknown[] = []
  replaceBuiltin(t, childProcess, 'spawn', (_: string, args: string[], options: object) => {
    given.push([args.slice(2), options])
    const child = Object.assign(new EventEmitter(), { stderr: new PassThrough() })
    child.stderr.on('end', () => child.emit('close', args.at(-1)!.startsWith('bad') ? 1 : 0))
    child.stderr.end(`${'x'.repeat(1_000)}\none\ntwo\nno route\n`)
    return child
  })
  t.strictSame(await told(scpCommand, 'a', 'b', '/to', '--json', '--at_once=1'), {
    status: 1,
    out: jsonLines(
      { hostname: 'good', uploaded: true },
      { hostname: 'bad', uploaded: false, why: 'failed: no route' },
    ),
    err: '',
  })
  t.strictSame(given[0], [['a', 'b', 'good:/to'], { stdio: ['ignore', 'ignore', 'pipe'] }])
})

t.test(
  'a client takes only the task that it asked for, and follows only a temporary redirection',
  async t => {
    const task = (framework_id: string, id: string) => ({
      framework_id,
      id,
      name: id,
      state: '',
      executor_id: '',
      slave_id: '',
      statuses: [],
    })
    const server = await master(t, {
      'GET /tasks': { tasks: [task('G', 'a'), task('F', 'b'), task('F', 'a')] },
    })
    t.strictSame(await fetchTask(server, { framework_id: 'F', id: 'a' }), task('F', 'a'))
    const url = await serve(t, ({ url: path }, response) =>
      response.writeHead(Number(path!.slice(1)), path === '/307' ? {} : { location: '/200' }).end(),
    )
    for (const status of [201, 302, 307])
      t.match(await httpRequest(`${url}/${status}`, { signal: AbortSignal.timeout(60_000) }), {
        status,
      })
    for (const [text, address] of [
      [' http://host:8080/ ', 'host:8080'],
      ['host', 'host:80'],
      ['https://host:1', undefined],
      ['http://host:1/ui', undefined],
      ['ann@host:1', undefined],
      ['', undefined],
    ] as const) {
      t.equal(schedulerAddress(text), address, text)
    }
  },
)

t.test(
  'a configuration that cannot be read says why, and one with an open secret warns a person',
  async t => {
    const home = t.testdir({
      '.mesos': { 'config.toml': '[master]\nprincipal = "a"\nsecret = "b"\n' },
      plain: '',
    })
    const path = join(home, '.mesos', 'config.toml')
    t.equal(readText(join(path, 'below')), undefined)
    t.throws(() => readText(home), {
      message: `Cannot read the configuration file ${home}: EISDIR`,
    })
    replaceBuiltin(t, os, 'homedir', () => home)
    const said = t.capture(process.stderr, 'write', () => true)
    const warns = async (file: string, mode: number, isTTY: boolean) => {
      chmodSync(file, mode)
      replace(t, process.stderr, 'isTTY', isTTY)
      await loadConfig(file === path ? {} : { MESOS_CLI_CONFIG: file })
      return said().map(({ args }) => args[0])
    }
    t.strictSame(await warns(path, 0o644, true), [
      `${path} contains a secret and is world-readable; restrict it with chmod go=.\n`,
    ])
    t.strictSame(
      [
        await warns(path, 0o640, true),
        await warns(path, 0o644, false),
        await warns(join(home, 'plain'), 0o644, true),
      ],
      [[], [], []],
    )
  },
)
