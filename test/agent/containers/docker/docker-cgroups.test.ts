// The cgroups of Docker containers, and the processes of exec sessions in them.

import fs from 'node:fs'
import t, { type Test } from 'tap'
import {
  DockerCgroups,
  killDirectly,
  parseCgroups,
  signalMarked,
} from '../../../../src/agent/containers/docker/docker-cgroups.ts'
import { DockerExecs } from '../../../../src/agent/containers/docker/docker-exec.ts'
import { DockerRecords } from '../../../../src/agent/containers/docker/docker-records.ts'
import { GOOD, BAD, container } from './fakes.ts'
import { replace } from '../../fake-host.ts'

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
