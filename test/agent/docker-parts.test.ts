// Parts of the Docker containerizer by themselves: when Docker is asked again, whom signals reach, and what is handed on. Neither Docker
// nor the processes are real.

import { existsSync, readFileSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import fs from 'node:fs'
import t, { type Test } from 'tap'
import { whyNotInDocker } from '../../src/agent/containers/docker/demands.ts'
import {
  DockerCgroups,
  killDirectly,
  parseCgroups,
  signalMarked,
} from '../../src/agent/containers/docker/docker-cgroups.ts'
import {
  commandEnvironment,
  type DockerAnswer,
  DockerCommand,
  type DockerRun,
} from '../../src/agent/containers/docker/docker-command.ts'
import { DockerContainerizer } from '../../src/agent/containers/docker/docker-containerizer.ts'
import { type DockerContainer, DockerEnds } from '../../src/agent/containers/docker/docker-ends.ts'
import { DockerExecs } from '../../src/agent/containers/docker/docker-exec.ts'
import { DockerRecords } from '../../src/agent/containers/docker/docker-records.ts'
import { messageIn, parseInspect } from '../../src/agent/containers/docker/docker-state.ts'
import { dockerFlags } from '../../src/agent/containers/docker/flags.ts'
import { presenceOf } from '../../src/agent/containers/docker/presence.ts'
import { DockerQuestions } from '../../src/agent/containers/docker/questions.ts'
import { Removals } from '../../src/agent/containers/docker/removals.ts'
import { runOptions } from '../../src/agent/containers/docker/run-options.ts'
import { startDocker } from '../../src/agent/containers/docker/start.ts'
import type { LaunchSpec } from '../../src/agent/containers/spec/processes.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { collectingLogger, silentLogger } from '../../src/base/log.ts'
import { VirtualClock } from '../../src/sim/virtual-clock.ts'
import { flagsOf } from './flags.ts'
import { PretendedMachine, replace, START, stateOf, turns } from './pretended-machine.ts'

const GOOD: DockerAnswer = { ok: true, code: 0, stdout: '', stderr: '' }
const BAD: DockerAnswer = { ok: false, code: 1, stdout: '', stderr: 'no' }
const RUNS = { Running: true, Pid: 0, ExitCode: 0, StartedAt: '2026' }
const inspected = (State: object = {}, more: object = {}) =>
  JSON.stringify([{ Name: '/mesos-a', State: { ...RUNS, ...State }, Config: {}, ...more }])
const stateWith = (State: object = {}) => parseInspect(inspected(State))[0]!

/** A docker command that notes when it was asked what, and answers as `answer` says. */
function noting() {
  const clock = new VirtualClock()
  const beganMs = clock.now()
  const docker = {
    words: ['docker'],
    env: {},
    asked: [] as { atMs: number; words: string; options: DockerRun | undefined }[],
    answer: (_words: string): DockerAnswer | Promise<DockerAnswer> => GOOD,
    run: async (args: readonly string[], options?: DockerRun) => {
      docker.asked.push({ atMs: clock.now() - beganMs, words: args.join(' '), options })
      return docker.answer(args.join(' '))
    },
  }
  /** The moments of the commands that begin so, since the last question. */
  const moments = (start = ''): number[] =>
    docker.asked.splice(0).flatMap(({ atMs, words }) => (words.startsWith(start) ? atMs : []))
  return { clock, docker, moments, questions: new DockerQuestions(docker, 'token') }
}

t.test("a container's cgroups are those of its first process", async t => {
  const top = t.testdir({
    v1: { memory: { docker: { a: { limit: 'old' } } } },
    v2: { 'cgroup.controllers': '', scope: { limit: 'of v2' } },
  })
  const read = replace(t, fs, 'readFileSync', (path: string, ...rest: []) =>
    path === '/proc/7/cgroup' ? '12:memory:/docker/a\n3:cpu:/\n0::/scope\n' : read(path, ...rest),
  )
  const [v1, v2] = [new DockerCgroups(`${top}/v1`), new DockerCgroups(`${top}/v2`)]
  for (const groups of [v1, v2]) groups.add('a', 7)
  v1.add('ended', 4_999_999)
  t.strictSame([v1.version, v2.version, await v2.of('a', 'cpu').read('limit')], [1, 2, 'of v2'])
  const group = v1.of('a', 'memory')
  await group.write('limit', 'new')
  t.equal(await group.read('limit'), 'new')
  await t.rejects(group.write('other', '1'), { code: 'ENOENT' })
  for (const name of ['cpu', 'blkio']) t.throws(() => v1.of('a', name), /has no \w+ cgroup/)
  v1.remove('a')
  for (const id of ['a', 'ended']) t.throws(() => v1.of(id, 'memory'), /has no memory cgroup/)
  t.equal(parseCgroups('x1:cpu:/a\n:cpu:/a\n1:cpu:a\n').size, 0)
})

/** A container whose group has these processes. */
function container(t: Test) {
  const machine = new PretendedMachine(t)
  const members: (number | string)[] = []
  const cgroups = { of: () => ({ read: () => members.join('\n') }) } as unknown as DockerCgroups
  const first = machine.add('first')
  const known: DockerContainer = {
    id: 'a',
    name: 'mesos-a',
    pid: 1,
    first,
    firstStart: START,
    stopSignal: 'SIGQUIT',
    resources: { cpus: 1, memMb: 64 },
    limits: {},
    kill: undefined,
    limitation: undefined,
  }
  return { ...noting(), machine, members, cgroups, first, known }
}

t.test('marked processes get SIGTERM once, and SIGKILL until none is left', async t => {
  const { machine, members, cgroups, first } = container(t)
  const [one, two] = ['one', 'two'].map(name => machine.add(name, { env: { MARK: 'a' } }))
  members.push(first, one!, 4_999_999, '', `${two}/`)
  const signal = async (kind: 'SIGTERM' | 'SIGKILL', of = cgroups) => [
    await signalMarked(of, 'a', 'MARK=a', kind),
    ...machine.signals(),
  ]
  t.strictSame(await signal('SIGTERM'), [true, 'SIGTERM one'])
  t.equal((await signal('SIGKILL')).length, 1 + 5, 'a process that does not end is given up')
  machine.onSignal = pid => {
    machine.remove(pid)
    members.push(two!)
  }
  t.strictSame(await signal('SIGKILL'), [true, 'SIGKILL one', 'SIGKILL two'])
  t.strictSame(await signal('SIGKILL'), [false])
  t.strictSame(await signal('SIGKILL', new DockerCgroups(machine.top)), [false])
  killDirectly(first, '888')
  killDirectly(4_999_999, undefined)
  t.strictSame(machine.signals(), [])
})

function ending(t: Test) {
  const all = container(t)
  const { docker, questions, clock } = all
  const agent = { isClosed: false }
  const isClosed = (): boolean => agent.isClosed
  const options = { docker: docker as never, questions, clock, log: silentLogger, isClosed }
  return { ...all, agent, ends: new DockerEnds(options) }
}

t.test('a signal is retried with backoff while Docker refuses it', async t => {
  const { ends, known, docker, clock, moments, machine } = ending(t)
  docker.answer = () => BAD
  ends.kill(known, 'SIGTERM')
  ends.kill(known, 'SIGTERM')
  t.strictSame(docker.asked[0]!.options, { timeoutMs: 10_000 })
  await clock.advance(20_000)
  t.strictSame(moments(), [0, 200, 600, 1_400, 3_000, 6_200, 11_200, 16_200])
  t.strictSame(machine.signals(), [], 'only a kill goes past Docker')
  ends.kill(known, 'SIGKILL')
  await clock.advance(0)
  t.strictSame(machine.signals(), ['SIGKILL first'])
})

for (const why of ['has ended', 'is gone', 'has no agent', 'is unknown'] as const) {
  t.test(`a refused signal for a container that ${why}`, async t => {
    const { ends, known, docker, clock, moments, machine, agent, first } = ending(t)
    docker.answer = words =>
      words.startsWith('kill') ? BAD : { ...GOOD, stdout: inspected({ Running: false }) }
    const its = why === 'is unknown' ? { ...known, firstStart: undefined } : known
    if (why === 'has ended') await ends.of(its, 0)
    if (why === 'is gone') machine.remove(first)
    agent.isClosed = why === 'has no agent'
    ends.kill(its, 'SIGTERM')
    await clock.advance(200)
    t.strictSame(moments('kill'), why === 'is unknown' ? [0, 200] : [0])
  })
}

t.test('the exit status is polled until it is known or the agent shuts down', async t => {
  const { ends, known, docker, clock, moments, agent } = ending(t)
  docker.answer = () => ({ ...GOOD, stdout: inspected() })
  const running = ends.of(known, 0)
  await clock.advance(12_000)
  t.strictSame(moments(), [0, 200, 600, 1_400, 3_000, 6_200, 11_200])
  agent.isClosed = true
  await clock.advance(60_000)
  t.strictSame([moments(), await stateOf(running)], [[], 'pending'])

  const full = inspected({ Running: false, ExitCode: 137, OOMKilled: true })
  docker.answer = () => ({ ...GOOD, stdout: full })
  agent.isClosed = false
  const late = ends.of(known, 0)
  agent.isClosed = true
  t.equal(await stateOf(late), 'pending', 'the answer comes after the end of the agent')
  agent.isClosed = false
  t.equal(await stateOf(ends.of(known, 0)), 137 << 8, 'a known cause needs no second look')
  docker.answer = () => ({ ...GOOD, stdout: inspected({ Running: false, ExitCode: 1 }) })
  const failed = { ...known, limitation: undefined }
  t.strictSame([await stateOf(ends.of(failed, 0)), failed.limitation], [1 << 8, undefined])
})

function executing(t: Test) {
  const all = container(t)
  const { docker, cgroups, clock, machine } = all
  const records = new DockerRecords(machine.top, 'token')
  const joined: object[] = []
  const killed: unknown[] = []
  const session = { end: (_status: number): void => {} }
  const inner = {
    join: async (spec: object) => {
      joined.push(spec)
      return { pid: 77, exited: new Promise(resolve => (session.end = resolve)) }
    },
    killTree: (...words: unknown[]) => killed.push(words),
  }
  const execs = new DockerExecs({ docker, records, cgroups, inner, token: 't', clock } as never)
  return { ...all, records, joined, killed, session, execs }
}

t.test('a cancelled check is killed immediately, and three more times', async t => {
  const { execs, known, docker, clock, machine, members, first } = executing(t)
  const variables = [{ name: 'a.b', value: 'c' }]
  const spec = { containerId: 'a', argv: ['look'] as const, env: {} }
  const stop = new AbortController()
  for (const mark of ['a.1', 'a.2'])
    members.push(machine.add(mark, { env: { MESOS_EXEC_MARK: mark } }))
  await execs.run(known, { ...spec, command: { environment: { variables } } }, stop.signal)
  t.match(docker.asked[0]!.words, / --env=a\.b=c -- mesos-a look$/)
  t.strictSame(docker.asked[0]!.options, { isLong: true, signal: stop.signal })
  t.strictSame([machine.signals(), clock.pending], [[], 0])
  stop.abort()
  await execs.run(known, spec, stop.signal)
  for (const ms of [0, 500, 1_500, 8_000]) {
    await clock.advance(ms)
    t.strictSame([...new Set(machine.signals())], ['SIGKILL a.2'], `after ${ms} ms more`)
  }
  const never = AbortSignal.any([])
  docker.answer = () => BAD
  t.equal(await execs.run({ ...known, firstStart: undefined }, spec, never), 1 << 8)
  machine.remove(first)
  docker.answer = () => GOOD
  t.equal(await execs.run(known, spec, never), 0, 'the container has ended after the check')
})

t.test('the leftover processes of an exec session are killed', async t => {
  const { execs, known, clock, machine, members, joined, killed, session } = executing(t)
  const process = await execs.join(known, { containerId: 'a', name: 'n', argv: ['sh'], env: {} })
  t.strictSame(Object.keys(joined[0]!), ['containerId', 'name', 'argv', 'env'])
  t.notMatch(JSON.stringify(joined), /--tty/)
  members.push(machine.add('shell', { env: { MESOS_CONTAINER_MARK: 't/a..n' } }))
  execs.killTree(77, 'SIGKILL')
  t.strictSame([machine.signals(), killed.splice(0)], [[], [[77, 'SIGKILL']]])
  session.end(0)
  await process.exited
  for (const ms of [0, 500, 1_500, 8_000]) {
    await clock.advance(ms)
    t.strictSame([...new Set(machine.signals())], ['SIGKILL shell'], `after ${ms} ms more`)
  }
  execs.killTree(77, 'SIGTERM')
  t.strictSame([machine.signals(), killed], [[], [[77, 'SIGTERM']]], 'the session is forgotten')
})

t.test('containers are removed when due, fifty per command', async t => {
  const { docker, clock, questions, moments } = noting()
  const log = collectingLogger()
  const removals = new Removals({ docker, questions, delayMs: 1_000, clock, log })
  const said = () =>
    docker.asked.splice(0).map(({ atMs, words }) => `${atMs} ${words.split(' -- ')[1]}`)
  removals.add('a')
  removals.add('d', 5_000)
  removals.add('c', 3_000)
  removals.add('b')
  t.equal(clock.pending, 1)
  await clock.advance(10_000)
  t.strictSame([said(), clock.pending], [['1000 a b', '3000 c', '5000 d'], 0])
  for (let i = 0; i < 51; i++) removals.add(String(i))
  await clock.advance(1_000)
  t.equal(said()[1], '11000 50')

  removals.add('mesos-late')
  docker.answer = () => {
    removals.close()
    return BAD
  }
  removals.add('mesos-later', 2_000)
  await clock.advance(1_000)
  t.strictSame([moments('rm'), clock.pending, log.messages()], [[12_000], 0, []])
  const closed = new Removals({ docker, questions, delayMs: 1_000, clock, log })
  closed.add('a')
  closed.close()
  await clock.advance(1_000)
  t.strictSame(moments(), [])
})

t.test('queries about one container have a shorter timeout', async t => {
  const { docker, questions } = noting()
  const limits = () =>
    docker.asked.splice(0).map(({ words, options }) => [words.split(' ')[0], options?.timeoutMs])
  docker.answer = words => (words.startsWith('ps') ? { ...GOOD, stdout: 'mesos-b' } : BAD)
  await questions.inspect('mesos-a')
  t.strictSame(limits(), [
    ['inspect', 10_000],
    ['ps', 10_000],
  ])
  docker.answer = words => ({
    ...(words.startsWith('ps') ? GOOD : BAD),
    stdout: words.startsWith('ps') ? 'mesos-b' : '\n',
  })
  t.equal((await questions.inspectAll(['mesos-a'])).size, 0)
  t.strictSame(limits()[1], ['ps', undefined])
  docker.answer = () => ({ ...GOOD, stdout: '[]' })
  await questions.inspectAll(Array.from({ length: 200 }, String))
  t.equal(limits().length, 1)
})

t.test('eight short commands run concurrently with a timeout; long ones are exempt', async t => {
  const { children, time } = new PretendedMachine(t)
  const docker = new DockerCommand(['docker'], commandEnvironment('/bin'))
  const first = docker.run(['ps'])
  for (let i = 0; i < 8; i++) void docker.run(['ps'])
  void docker.run(['pull'], { isLong: true })
  t.strictSame([children.length, children[8]!.argv], [9, ['docker', 'pull']])
  t.strictSame(
    time.due,
    Array.from({ length: 8 }, () => 60_000),
  )
  t.strictSame(children[0]!.options.env, { PATH: '/bin', HOME: homedir() })
  children[0]!.stdout.write(Buffer.alloc(2 ** 20))
  await turns()
  children[0]!.exit(0)
  children[0]!.emit('close')
  t.ok((await first).ok)
  await turns()
  t.equal(children.length, 10)
})

t.test('the version check at start-up times out after 30 seconds', async t => {
  const { children, time, top } = new PretendedMachine(t)
  const start = async (stdout: string, code: number) => {
    const starting = startDocker({
      flags: flagsOf(
        '--containerizers=docker',
        '--docker=/bin/true',
        `--docker_socket=${top}/none`,
      ),
      runtimeDir: top,
      token: 'token',
      path: '',
      log: silentLogger,
      inner: async () => ({}),
    } as never).then(
      () => 'started',
      ({ code: why }) => why,
    )
    t.strictSame(time.due, [30_000])
    children.at(-1)!.stdout.write(stdout)
    await turns()
    children.at(-1)!.exit(code)
    children.at(-1)!.emit('close')
    return starting
  }
  t.strictSame(
    [await start('24.0\n', 0), await start('24.0\n', 1), await start('client 24.0\n', 0)],
    ['started', 'unavailable', 'unavailable'],
  )
})

t.test('only the agent can read credentials and environments', async t => {
  const records = new DockerRecords(t.testdir(), 'token')
  for (const auths of [1, 2]) records.config({ auths })
  records.writeEnvironment('a', 'A=b')
  const paths = [`${records.configDir}/config.json`, records.envPath('a')]
  t.strictSame(
    paths.map(path => statSync(path).mode & 0o777),
    [0o600, 0o600],
  )
  t.equal(readFileSync(paths[0]!, 'utf8'), '{"auths":2}')
  records.remove('a')
  t.notOk(existsSync(paths[1]!))
})

t.test('unusual output of Docker is tolerated', async t => {
  t.match(parseInspect(inspected({}, { Name: 'a/b' })), [{ name: 'a/b', isOutOfMemory: false }])
  const signalOf = (StopSignal: string) =>
    parseInspect(inspected({}, { Config: { StopSignal } }))[0]!.stopSignal
  const signals = ['SIGRTMIN+3', 'SIGHUP x', 'x SIGHUP', 'A'.repeat(17)].map(signalOf)
  t.strictSame(signals, ['SIGRTMIN+3', 'SIGTERM', 'SIGTERM', 'SIGTERM'])
  t.equal(messageIn('  one \n\n\ntwo time= ü\x7f\nthree See \n'), 'one two time= ü three See')
  const presence = presenceOf(undefined, { ...stateWith(), addresses: [] })
  t.strictSame(Object.keys(presence), ['data', 'networks'], 'no label without an address')
  const parsed = parseFlags(dockerFlags, {
    argv: ['--containerizers=rkt'],
    env: {},
    readFile: () => '',
  })
  t.match(parsed, { ok: false, errors: [/is no containerizer/] })
})

const SPEC: LaunchSpec = {
  containerId: 'a',
  argv: ['/bin/sh'],
  env: {},
  cwd: '/box',
  stdoutPath: '/box/stdout',
  stderrPath: '/box/stderr',
  container: { type: 'DOCKER', docker: { image: 'i' } },
}
const SETTINGS = {
  token: 't',
  sandboxDirectory: '/in',
  isCpuBounded: false,
  machineBytes: 1,
  dns: [],
}

t.test('volumes in the sandbox may lie in a persistent volume', async t => {
  const mounts = (volume: object, isReadOnly = false): string[] => {
    const volumes = [{ mode: 'RW', container_path: '/v', ...volume }] as never
    const persistent = [{ id: 'p', path: '/data', containerPath: 'kept', isReadOnly }] as never
    const spec = { ...SPEC, container: { ...SPEC.container!, volumes }, volumes: persistent }
    const { words } = runOptions(spec, { ...SETTINGS, envPath: '/env' })
    return words.filter(word => /^--(mount|volume)/.test(word)).slice(2)
  }
  const inside = (path: string) => ({ source: { sandbox_path: { path } } })
  const bind = (source: string, more = '') => [
    `--mount=type=bind,source=${source},target=/v${more}`,
  ]
  t.strictSame(mounts({ host_path: 'kept' }), bind('/data'))
  t.strictSame(mounts({ host_path: 'kept/sub', mode: 'RO' }), bind('/data/sub', ',readonly'))
  t.strictSame(mounts(inside('kept'), true), bind('/data', ',readonly'))
  t.strictSame(mounts({ host_path: 'other' }), ['--volume=/box/other:/v:rw'])
  t.strictSame(mounts({ host_path: '/kept' }), ['--volume=/kept:/v:rw'])
  t.strictSame(mounts(inside('/other')), ['--volume=/box//other:/v:rw'])
  const { words } = runOptions(
    { ...SPEC, command: { shell: false, value: 'x' } },
    { ...SETTINGS, envPath: '' },
  )
  const names = words.map(word => word.split('=')[0])
  t.strictSame(
    names.join(' '),
    '--name --label --cpu-shares --memory --env-file --mount --network -- i x',
  )
})

t.test('parameter and protocol names must match as a whole', async t => {
  const ports = [
    { name: 'other', type: 'RANGES' as const, ranges: { range: [{ begin: 2, end: 2 }] } },
    { name: 'ports', type: 'RANGES' as const, ranges: { range: [{ begin: 1, end: 1 }] } },
  ]
  const why = (docker: object) =>
    whyNotInDocker({ type: 'DOCKER', docker: { image: 'i-', ...docker } }, { value: 'x' }, ports)
  const published = (host_port: number, protocol = 'udp') =>
    why({ network: 'BRIDGE', port_mappings: [{ host_port, container_port: 1, protocol }] })
  t.equal(published(1), undefined)
  t.match(published(2), /not included in resources/)
  t.match(published(1, 'sctp/udp'), /^Protocol/)
  const keyed = (key: string) => why({ parameters: [{ key, value: '' }] })
  for (const key of ['-label', 'label=x', '1'])
    t.match(keyed(key), /not a valid Docker parameter/, key)
  t.equal(keyed('log-opt'), undefined)
})

/** A containerizer whose parts only note what they are told. */
function containerizer() {
  const { docker, clock, moments, questions } = noting()
  const told: string[] = []
  const part = (name: string, answers: Record<string, unknown> = {}) =>
    new Proxy(
      {},
      {
        get:
          (_, method: string) =>
          (...words: unknown[]) => {
            const plain = words.filter(word => typeof word !== 'object' && word !== undefined)
            told.push([`${name}.${method}`, ...plain].join(' '))
            return typeof answers[method] === 'function'
              ? answers[method](...words)
              : answers[method]
          },
      },
    )
  const client = { pid: 5, exited: new Promise<unknown>(() => {}) }
  const [launched, recovered]: [LaunchSpec[], unknown[]] = [[], []]
  const fetching = { signal: undefined as AbortSignal | undefined }
  const inner = part('inner', {
    launch: (spec: LaunchSpec) => launched.push(spec) && client,
    recover: (known: unknown[]) => recovered.push(...known) && new Map([['a', client]]),
    networkEntrance: ['enter'],
    hold: () => 'release',
    exec: 7,
    usage: 'usage',
  })
  const parts = Object.fromEntries(
    ['pulls', 'records', 'removals', 'cgroups', 'volumes'].map(name => [name, part(name)]),
  )
  const processes = new DockerContainerizer({
    ...parts,
    inner,
    docker,
    questions,
    isolators: [],
    settings: SETTINGS,
    killsOrphans: true,
    fetch: async (_: unknown, signal: AbortSignal) => void (fetching.signal = signal),
    clock,
    log: silentLogger,
  } as never)
  const news = (start = ''): string[] => told.splice(0).filter(line => line.startsWith(start))
  const answers = (State: object): void => {
    docker.answer = words => ({
      ...GOOD,
      stdout: words.startsWith('ps') ? 'mesos-a' : inspected(State),
    })
  }
  return { processes, docker, clock, moments, news, client, launched, recovered, fetching, answers }
}

const CREATED = { Running: false, StartedAt: '0001-01-01' }

t.test('all calls for other containers are delegated', async t => {
  const { processes, news } = containerizer()
  const exec = { containerId: 'm', argv: ['x'] as const, env: {} }
  const answers = [processes.networkEntrance('m'), processes.hold('m'), processes.usage('m')]
  t.strictSame(answers, [['enter'], 'release', 'usage'])
  t.equal(await processes.exec(exec, AbortSignal.any([])), 7)
  processes.forget('m')
  processes.abandon('m')
  await processes.update('m', { cpus: 1, memMb: 1 }, {})
  await processes.addVolumes('m', [])
  processes.killTree(0, 'SIGKILL')
  t.strictSame(news().slice(4), [
    'inner.forget m',
    'inner.abandon m',
    'inner.update m',
    'inner.addVolumes m',
  ])
})

t.test('a start is polled with backoff, and the container is then watched', async t => {
  const { processes, clock, moments, news, launched, fetching, answers } = containerizer()
  answers(CREATED)
  const launching = processes.launch(SPEC)
  await clock.advance(4_000)
  t.strictSame(moments('inspect'), [150, 450, 1_050, 2_050, 3_050])
  t.strictSame(news('pulls'), ['pulls.have i false'])
  t.notOk('survives' in launched[0]! || 'loggedAs' in launched[0]!)
  t.strictSame(launched[0]!.limits, { cpus: Infinity, memMb: Infinity })
  answers({})
  await clock.advance(50)
  await launching
  t.strictSame(news(), ['volumes.goOn a', 'cgroups.add a 0'])
  t.strictSame(processes.usage('a'), { cpus_soft_limit: 0, cpus_limit: 0, mem_soft_limit_bytes: 0 })
  await processes.addVolumes('a', [])
  processes.killTree(6, 'SIGKILL')
  t.strictSame([news(), moments('kill')], [['volumes.add a', 'inner.killTree 6 SIGKILL'], []])
  processes.abandon('a')
  t.notOk(fetching.signal!.aborted, 'a launch that is over cannot be given up')
})

t.test('polling keeps its delay after the attached command has exited', async t => {
  const { processes, docker, clock, moments, news, client, answers } = containerizer()
  client.exited = Promise.resolve(1)
  docker.answer = words => (words.startsWith('create') ? GOOD : BAD)
  const launching = processes.launch(SPEC).catch(({ message }) => message)
  await clock.advance(1_000)
  t.strictSame(moments('inspect'), [0, 300, 900])
  answers({ ...CREATED, Error: 'no such program' })
  news()
  await clock.advance(1_000)
  t.equal(await launching, 'no such program')
  t.strictSame(news(), ['inner.forget a', 'volumes.end a', 'cgroups.remove a', 'records.remove a'])
})

t.test('shutdown cancels launches and removals', async t => {
  const { processes, docker, clock, moments, news, fetching } = containerizer()
  docker.answer = () => BAD
  await t.rejects(processes.launch(SPEC), /failed to create the container/)
  await clock.advance(130_000)
  t.strictSame(moments('rm'), [0, 1_000, 3_000, 7_000, 15_000, 31_000, 63_000, 123_000])
  news()
  const launching = processes.launch({ ...SPEC, containerId: 'b' })
  await processes.close()
  t.ok(fetching.signal!.aborted)
  await t.rejects(launching, /launch was cancelled/)
  t.strictSame(
    news().filter(line => /close|records/.test(line)),
    ['removals.close', 'inner.close'],
  )
  await clock.advance(600_000)
  t.strictSame(moments(), [])
})

t.test('the next agent recovers a container that is still starting', async t => {
  const { processes, news, recovered, answers } = containerizer()
  answers(CREATED)
  const other = { containerId: 'm', cwd: '/m', container: { type: 'MESOS' } } as const
  const found = await processes.recover([
    { ...other, containerId: 'a', container: { type: 'DOCKER' } },
    other,
  ])
  t.match(recovered, [{ containerId: 'a', container: undefined, resources: { cpus: 0.1 } }, other])
  t.ok(found.get('a')!.presence)
  t.strictSame(news('volumes'), ['volumes.goOn a'])
  answers({})
  await processes.recover([{ ...other, containerId: 'a' }])
  await turns()
  t.strictSame(
    news('records'),
    ['records.add a', 'records.remove a'],
    'an orphan, on record until it is gone',
  )
})
