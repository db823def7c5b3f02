// The linux launcher with real processes and fake cgroups.

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import {
  recordCgroups,
  recordSurvival,
  recordToken,
} from '../../../../../src/agent/containers/guard/container-records.ts'
import { newToken } from '../../../../../src/agent/containers/guard/runtime-token.ts'
import {
  LinuxLauncher,
  type LinuxLauncherOptions,
} from '../../../../../src/agent/containers/launchers/linux/linux-launcher.ts'
import { linuxPrograms } from '../../../../../src/agent/containers/launchers/linux/programs.ts'
import { sandboxLogger } from '../../../../../src/agent/containers/logger/sandbox-logger.ts'
import { emptyPlan } from '../../../../../src/agent/containers/spec/launch-plan.ts'
import type { LaunchSpec } from '../../../../../src/agent/containers/spec/processes.ts'
import { describeWaitStatus } from '../../../../../src/agent/machine/processes/wait-status.ts'
import { collectingLogger } from '../../../../../src/base/log.ts'
import { until } from '../../../containers.ts'

function place(t: Test, destroyTimeoutMs = 60_000) {
  const top = t.testdir({ box: {}, run: { containers: {} }, lease: '' })
  const runtimeDir = `${top}/run`
  const token = newToken()
  recordToken(runtimeDir, token)
  const log = collectingLogger()
  const done: string[] = []
  /** Processes by container. */
  const members = new Map<string, number[]>()
  /** How often the groups of a container cannot be removed. */
  const busy = new Map<string, number>()
  const guard = {
    runtimeDir,
    token,
    joinFiles: [],
    isClosed: false,
    leasePath: `${top}/lease`,
    close: async () => {},
  }
  const tree = {
    directories: (id: string) => [`/groups/${id}`],
    joinFiles: () => [],
    close: async () => {},
    create: async (id: string) => void done.push(`create ${id}`),
    members: async (id: string) => members.get(id) ?? [],
    kill: async (id: string) => void done.push(`kill ${id}`),
    remove: async (id: string) => {
      const left = busy.get(id) ?? 0
      busy.set(id, left - 1)
      return left <= 0
    },
  }
  const launcher = new LinuxLauncher({
    guard,
    tree,
    controllers: ['cpu'],
    programs: linuxPrograms(),
    logger: sandboxLogger,
    destroyTimeoutMs,
    log,
  } as unknown as LinuxLauncherOptions)
  const spec = (containerId: string, script: string, more: Partial<LaunchSpec> = {}) => ({
    containerId,
    argv: ['/bin/sh', '-c', script] as const,
    env: { PATH: '/usr/bin:/bin' },
    cwd: `${top}/box`,
    stdoutPath: `${top}/box/stdout`,
    stderrPath: `${top}/box/stderr`,
    ...more,
  })
  const launch = async (...given: Parameters<typeof spec>) => {
    const its = spec(...given)
    await launcher.prepare(its)
    const process = await launcher.launch(its, emptyPlan())
    t.teardown(() => launcher.killTree(process.pid, 'SIGKILL'))
    return process
  }
  const records = (id?: string) => readdirSync(`${runtimeDir}/containers${id ? `/${id}` : ''}`)
  const news = () => done.splice(0)
  return {
    top,
    runtimeDir,
    token,
    log,
    members,
    busy,
    guard,
    launcher,
    launch,
    spec,
    records,
    news,
  }
}

t.test('a container is recorded before its cgroups are created', async t => {
  const { launcher, spec, records, news, runtimeDir, token, guard } = place(t)
  await launcher.prepare(spec('a', ''))
  t.strictSame(records('a'), ['cgroups'])
  const text = readFileSync(`${runtimeDir}/containers/a/cgroups`, 'utf8')
  t.equal(text, `${token}\n/groups/a\n`)
  await launcher.prepare(spec('b', '', { survives: true }))
  t.strictSame(records('b').toSorted(), ['cgroups', 'survives'])
  t.strictSame(news(), ['create a', 'create b'])
  guard.isClosed = true
  await t.rejects(launcher.prepare(spec('c', '')), { code: 'unavailable' })
  t.strictSame(records().toSorted(), ['a', 'b'])
})

t.test('the exit status, or the reason for a failed start, is reported', async t => {
  const { launch, top, records, runtimeDir, token } = place(t)
  const ended = async (...given: Parameters<typeof launch>) => {
    const process = await launch(...given)
    const how = describeWaitStatus(await process.exited)
    return process.whyNeverRan?.() ?? how
  }
  t.equal(await ended('a', 'exit 3'), 'exited with status 3')
  t.equal(await ended('b', 'kill -TERM $$'), 'terminated with signal Terminated')
  t.equal(await ended('c', 'exit 137', { survives: true }), 'exited with status 137')
  t.equal(await ended('d', 'kill -KILL $$', { survives: true }), 'terminated with signal Killed')
  await ended('in', 'readlink /proc/self/fd/0')
  t.equal(readFileSync(`${top}/box/stdout`, 'utf8'), '/dev/null\n', 'it has no input')
  const pid = readFileSync(`${runtimeDir}/containers/a/pid`, 'utf8')
  t.match(pid, new RegExp(`^\\d+\\n\\d+ ${token}\\n$`))
  t.strictSame(records('a').toSorted(), ['cgroups', 'pid', 'status'])
  rmSync(`${top}/lease`)
  t.equal(await ended('e', 'exit 3'), 'the agent exited during the launch')
  t.equal(await ended('f', 'exit 3', { survives: true }), 'exited with status 3', 'it has its own')
})

t.test('termination polls until the container has processes', async t => {
  const { launch, launcher, members, news, guard } = place(t)
  const process = await launch('a', 'exec sleep 1000')
  launcher.killTree(process.pid, 'SIGTERM')
  members.set('a', [process.pid])
  t.equal(describeWaitStatus(await process.exited), 'terminated with signal Terminated')
  launcher.killTree(process.pid, 'SIGKILL')
  t.strictSame(news(), ['create a'], 'a container that has ended is not killed')
  t.equal(await launcher.entrance('a', process.pid, emptyPlan()), undefined, 'nor entered')

  const other = await launch('b', 'exec sleep 1000')
  guard.isClosed = true
  launcher.killTree(other.pid, 'SIGKILL')
  t.strictSame(news(), ['create b'], 'containers may survive an agent that ends')
  guard.isClosed = false
  launcher.killTree(other.pid, 'SIGKILL')
  t.equal(describeWaitStatus(await other.exited), 'terminated with signal Killed')
  t.match(news(), ['kill b'])
})

t.test("exec sessions get their container's SIGKILL, but not its SIGTERM", async t => {
  const { launch, launcher, members, top } = place(t)
  const waits = (name: string) =>
    `trap 'echo asked >>${name}' TERM; : >${name}; while :; do sleep 0.01; done`
  const host = await launch('a', waits('host'))
  const guest = await launch('a..b', waits('guest'))
  const beside = await launch('ab', waits('beside'))
  const text = (name: string) =>
    existsSync(`${top}/box/${name}`) ? readFileSync(`${top}/box/${name}`, 'utf8') : undefined
  await until(() => ['host', 'guest', 'beside'].every(name => text(name) === ''), 'all listen')
  members.set('a', [host.pid, guest.pid]).set('a..b', [guest.pid])
  launcher.killTree(host.pid, 'SIGTERM')
  await until(() => text('host') === 'asked\n', 'the container is asked')
  // A launcher that has found no process to signal looks again after 10 ms.
  await new Promise(resolve => setTimeout(resolve, 50))
  t.equal(text('host'), 'asked\n', 'once')
  t.equal(text('guest'), '')
  launcher.killTree(host.pid, 'SIGKILL')
  for (const { exited } of [host, guest]) {
    t.equal(describeWaitStatus(await exited), 'terminated with signal Killed')
  }
  t.equal(text('beside'), '')
  launcher.killTree(beside.pid, 'SIGKILL')
  await beside.exited
})

t.test('cgroups are removed once they are empty', async t => {
  const { launcher, spec, records, busy, news, guard, log } = place(t, 5)
  const prepare = async (id: string, survives = false) => {
    await launcher.prepare(spec(id, '', { survives }))
    news()
  }
  await prepare('a')
  busy.set('a', 2)
  await launcher.release('a')
  t.strictSame(news(), ['kill a', 'kill a'])
  await until(() => records().length === 0, 'the records are gone')
  await prepare('b', true)
  await launcher.release('b')
  t.strictSame(records(), ['b'], 'the next agent may ask for its end')
  launcher.forget('b')
  await until(() => records().length === 0, 'nobody asks any more')
  launcher.forget('none')

  await prepare('c')
  busy.set('c', Infinity)
  await launcher.release('c')
  t.strictSame(news(), ['kill c', 'kill c', 'kill c'], 'after 1, 2 and 4 ms')
  t.match(log.records, [{ level: 'error', fields: { container_id: 'c', processes: [] } }])
  t.strictSame(records(), ['c'])
  guard.isClosed = true
  await launcher.release('c')
  t.strictSame(news(), [], 'the guard does it')
})

t.test('a running container keeps its records after forget', async t => {
  const { launch, launcher, records } = place(t)
  const { pid, exited } = await launch('a', 'exec sleep 1000', { survives: true })
  await until(() => records('a').includes('status'), 'it runs')
  launcher.forget('a')
  t.strictSame(records('a').toSorted(), ['cgroups', 'pid', 'status'])
  launcher.killTree(pid, 'SIGKILL')
  await exited
})

t.test('the next agent recovers running and exited containers, and removes the rest', async t => {
  const { launch, launcher, runtimeDir, token, records, log, news } = place(t)
  const running = await launch('runs', 'exec sleep 1000', { survives: true })
  const unknown = await launch('unknown', 'exec sleep 1000', { survives: true })
  await until(() => records('runs').includes('status'), 'it runs')
  const add = (id: string, of = token, status?: string) => {
    mkdirSync(`${runtimeDir}/containers/${id}`)
    recordCgroups(runtimeDir, id, of, [`/groups/${id}`])
    if (status !== undefined) writeFileSync(`${runtimeDir}/containers/${id}/status`, status)
  }
  add('ended', token, '5\n')
  recordSurvival(runtimeDir, 'ended', token)
  add('never-ran')
  add('killed', token, '')
  const other = newToken()
  recordToken(runtimeDir, other)
  add('others', other, '5\n')
  news()
  const found = await launcher.recover(new Set(['runs', 'ended', 'never-ran', 'killed', 'none']))
  t.strictSame([...found.keys()].toSorted(), ['ended', 'killed', 'runs'])
  const how = async (id: string) => describeWaitStatus(await found.get(id)!.exited)
  t.equal(await how('ended'), 'exited with status 5')
  t.equal(await how('killed'), 'terminated with signal Killed')
  t.equal(describeWaitStatus(await unknown.exited), 'terminated with signal Killed')
  t.strictSame(log.messages('info'), ['killing orphaned container'])
  await until(() => records().length === 4, 'others are removed')
  t.strictSame(records().toSorted(), ['ended', 'killed', 'others', 'runs'])
  t.equal(found.get('runs')!.pid, running.pid)
  rmSync(`${runtimeDir}/containers/runs/status`)
  launcher.killTree(running.pid, 'SIGKILL')
  t.equal(await how('runs'), 'terminated with signal Killed')
  await launcher.close()
})
