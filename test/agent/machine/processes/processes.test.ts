// Process inspection, the agent's own process settings, and running commands, on a fake host.

import childProcess from 'node:child_process'
import { getEventListeners } from 'node:events'
import fs, { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import os from 'node:os'
import t, { type Test } from 'tap'
import { ownCapabilities } from '../../../../src/agent/machine/capabilities.ts'
import { measureDisk } from '../../../../src/agent/machine/disk/sandbox-sizes.ts'
import {
  AdoptedProcesses,
  isRunningProcess,
} from '../../../../src/agent/machine/processes/adopted-processes.ts'
import { BoundedPrograms } from '../../../../src/agent/machine/processes/bounded-programs.ts'
import { hold, startHelper } from '../../../../src/agent/machine/processes/helper-program.ts'
import { largestOf } from '../../../../src/agent/machine/processes/largest.ts'
import {
  atUsualPriority,
  parseLimits,
  raiseArguments,
  resetInheritedSettings,
} from '../../../../src/agent/machine/processes/own-process.ts'
import {
  commandLine,
  isAnyLeftBehind,
  isTerminalRelay,
  ProcessTable,
  readStat,
} from '../../../../src/agent/machine/processes/process-table.ts'
import { withArgv0 } from '../../../../src/agent/machine/processes/program-name.ts'
import { runProgram } from '../../../../src/agent/machine/processes/run-program.ts'
import { SessionUsage } from '../../../../src/agent/machine/processes/session-usage.ts'
import { killGroup, signalTo } from '../../../../src/agent/machine/processes/signal-to.ts'
import { parseListening, systemSockets } from '../../../../src/agent/machine/processes/sockets.ts'
import { spawnPiped } from '../../../../src/agent/machine/processes/spawn-piped.ts'
import { parseWaitStatus } from '../../../../src/agent/machine/processes/wait-status.ts'
import {
  serviceCgroups,
  createEscapeCgroups,
} from '../../../../src/agent/machine/processes/systemd-escape.ts'
import { programAt } from '../../../../src/agent/machine/programs.ts'
import { collectingLogger } from '../../../../src/base/log.ts'
import { PretendedMachine, replace, START, stateOf, systemError, turns } from '../../fake-host.ts'

const marked = (mark: string) => ({ A: 'b', MESOS_CONTAINER_MARK: mark, Z: 'y' })

t.test('a process belongs to a container by descent, group, session or mark', async t => {
  const machine = new PretendedMachine(t)
  const [root, other] = [machine.add('root'), machine.add('other')]
  const child = machine.add('child', { parent: root })
  machine.add('sibling', { parent: root })
  machine.add('grandchild', { parent: child })
  machine.add('in group', { group: root })
  machine.add('in session', { session: root })
  machine.add('below marked', { parent: machine.add('marked', { env: marked('t/a') }) })
  machine.add('first variable', { env: { MESOS_CONTAINER_MARK: 't/b' } })
  machine.add('ended container', { env: marked('t/c') })
  machine.add('other agent', { env: marked('u/c') })
  machine.add('other variable', { env: { OLD_MESOS_CONTAINER_MARK: 't/a' } })
  mkdirSync(`${machine.top}/proc/4999999`)
  const names = (stats: readonly { pid: number }[]) => stats.map(({ pid }) => machine.nameOf(pid))
  const table = new ProcessTable()
  const trees = table.trees(new Map([root, other].map((pid, i) => [pid, `t/${'ab'[i]}`])))
  t.strictSame([...trees.values()].map(names), [
    ['root', 'child', 'grandchild', 'sibling', 'in group', 'in session', 'marked', 'below marked'],
    ['other', 'first variable'],
  ])
  t.strictSame(names(table.leftBehind('t', id => id !== 'c')), ['ended container'])
  t.strictSame(
    [isAnyLeftBehind('u', id => id === 'c'), isAnyLeftBehind('u', () => false)],
    [false, true],
  )
  const stat = { pid: child, state: 'S', parent: root, group: child, session: child, start: START }
  t.strictSame(readStat(child), stat)
})

t.test('the environment of a process without a mark is read once', async t => {
  const machine = new PretendedMachine(t)
  const plain = machine.add('plain')
  const becoming = machine.add('becoming another program', { env: {} })
  const reused = machine.add('reused')
  const table = new ProcessTable()
  const found = () => table.leftBehind('t', () => false).map(({ pid }) => machine.nameOf(pid))
  t.strictSame(found(), [])
  for (const pid of [plain, becoming]) machine.set(pid, { env: marked('t/a') })
  machine.set(reused, { env: marked('t/a'), start: '888' })
  t.strictSame(found(), ['becoming another program', 'reused'])
})

t.test('the program that serves a terminal is known by its command line', async t => {
  const machine = new PretendedMachine(t)
  const isTerminal = (line: string) => isTerminalRelay(machine.add('', { argv: line.split(' ') }))
  for (const start of ['script', '/bin/script', 'ld.so script'])
    t.ok(isTerminal(`${start} -q -e -f`))
  for (const line of ['postscript -q -e -f', 'script -q -e']) t.notOk(isTerminal(line), line)
  t.equal(commandLine(4_999_999), '')
})

t.test('the exit of an adopted process is detected even if its pid is reused', async t => {
  const machine = new PretendedMachine(t)
  const { time } = machine
  const adopted = new AdoptedProcesses()
  const pids = ['zombie', 'reused', 'gone', 'foreign'].map(name => machine.add(name))
  const [zombie, reused, gone, foreign] = pids as [number, number, number, number]
  const ended: string[] = []
  for (const pid of pids) {
    void adopted.ended(pid, START).then(() => ended.push(`${time.nowMs} ${machine.nameOf(pid)}`))
  }
  t.strictSame(time.due, [200], 'one timer serves all')
  machine.onSignal = pid => {
    if (pid === foreign) throw systemError('EPERM')
  }
  await time.pass(200)
  machine.set(zombie, { state: 'Z' })
  machine.set(reused, { start: '888' })
  machine.remove(gone)
  await time.pass(2_000)
  t.strictSame(ended, ['400 gone', '1000 reused', '1200 zombie'])
})

t.test('polling adopted processes takes at most 4% of the time', async t => {
  const machine = new PretendedMachine(t)
  const { time } = machine
  const adopted = new AdoptedProcesses()
  const pids = [machine.add('one'), machine.add('two')]
  const all = Promise.all(pids.map(pid => adopted.ended(pid, START)))
  machine.onSignal = () => void (time.nowMs += 20)
  await time.pass(200)
  t.strictSame(time.due, [500])
  for (const pid of pids) machine.remove(pid)
  await time.pass(500)
  t.strictSame([await stateOf(all), time.due], [[undefined, undefined], []])
})

t.test('a zombie lives as long as it has another thread', async t => {
  const machine = new PretendedMachine(t)
  const pid = machine.add('zombie', { state: 'Z' })
  const answers = [isRunningProcess(pid, START)]
  for (const thread of ['1', '2']) {
    mkdirSync(`${machine.top}/proc/${pid}/task/${thread}`, { recursive: true })
    answers.push(isRunningProcess(pid, START))
  }
  t.strictSame(answers, [false, false, true])
})

t.test("a session's usage is the sum over its processes, cached for 100 ms", async t => {
  const machine = new PretendedMachine(t)
  const leader = machine.add('leader', { uses: [100, 300, 5] })
  const member = machine.add('member', { session: leader, uses: [50, 100, 2] })
  machine.add('left', { parent: leader, uses: [1, 1, 1] })
  mkdirSync(`${machine.top}/proc/4999999`)
  const usage = new SessionUsage()
  const both = { userSecs: 1.5, systemSecs: 4, rssBytes: 7 * 4_096 }
  t.strictSame(usage.of(leader), both)
  machine.remove(member)
  machine.time.nowMs += 100
  t.strictSame(usage.of(leader), both)
  machine.time.nowMs += 1
  t.strictSame(usage.of(leader), { userSecs: 1, systemSecs: 3, rssBytes: 5 * 4_096 })
})

t.test('the three largest of the first two hundred processes are named', async t => {
  const machine = new PretendedMachine(t)
  const pids = Object.entries({ sh: 1, java: 60, cat: 0.4, node: 2.5 }).map(([name, sizeMb]) => {
    const pid = machine.add(name)
    machine.show(`/proc/${pid}/statm`, `99999 ${Math.round(sizeMb * 256)} 7\n`)
    machine.show(`/proc/${pid}/comm`, `${name}\n`)
    return String(pid)
  })
  t.equal(largestOf(['4999999', ...pids]), 'java 60MB, node 3MB, sh 1MB')
  t.equal(largestOf([...Array.from({ length: 199 }, () => '4999999'), ...pids]), 'sh 1MB')
})

t.test('sockets of a process, and ports of a machine without IPv6', async t => {
  const machine = new PretendedMachine(t)
  const pid = machine.add('server')
  machine.show(`/proc/${pid}/fd/9`, 'no link')
  const links = ['socket:[123]', 'pipe:[4]', '/tmp/socket:[5]', 'socket:[6] (deleted)']
  for (const [fd, link] of links.entries()) symlinkSync(link, `${machine.top}/proc/${pid}/fd/${fd}`)
  t.strictSame(await systemSockets.of(pid), ['123'])
  const line = '   0:  0100007F:0050 0:0 0A 0:0 0:0 0  1000    0 123 1\n'
  machine.show('/proc/net/tcp', `head\n${line}`)
  machine.show('/proc/net/tcp6')
  t.strictSame([...(await systemSockets.listening())], [['123', 80]])
  t.equal(parseListening(`${line}0: 0:50 0:0 0A\n`).size, 0, 'a heading, and a line that is cut')
})

t.test('signalling an exited or foreign process is not an error', async t => {
  const machine = new PretendedMachine(t)
  const pid = machine.add('child')
  const refusing = (code: string) => () => {
    machine.onSignal = () => {
      throw systemError(code)
    }
    signalTo(pid, 'SIGTERM')
  }
  killGroup({})
  killGroup({ pid })
  t.strictSame(machine.signals(), ['SIGKILL group of child'])
  for (const code of ['ESRCH', 'EPERM']) t.doesNotThrow(refusing(code))
  t.throws(refusing('EINVAL'), { code: 'EINVAL' })
})

t.test('a program whose path looks like a variable is started by bash', async t => {
  new PretendedMachine(t).show('/bin/bash', '')
  t.strictSame(withArgv0({ argv: ['/a', 'b'], argv0: '/a' }), ['/a', 'b'])
  const line = withArgv0({ argv: ['/a=b', 'c'] }, ['ld', 'bash'])
  t.strictSame(
    [line.slice(0, 3), line.slice(-3)],
    [
      ['ld', 'bash', '-c'],
      ['/a=b', '/a=b', 'c'],
    ],
  )
})

t.test('a status is found at the end of any line of a message', async t => {
  t.equal(parseWaitStatus('terminated with signal Killed\nmore'), 9)
  t.equal(parseWaitStatus('terminated with signal Real-time signal 92'), 126)
  t.equal(parseWaitStatus('terminated with signal Real-time signal 93'), undefined)
})

t.test('the capabilities that a process can give are its bounding set', async t => {
  const machine = new PretendedMachine(t)
  const of = (status: string): string[] => {
    machine.show('/proc/self/status', status)
    return [...ownCapabilities()]
  }
  const names = ['CHOWN', 'KILL', 'CHECKPOINT_RESTORE']
  t.strictSame(of('Name:\tCapBnd: 2\nCapEff:\t1f\nCapBnd:\t0000010000000021\nCapAmb:\t0\n'), names)
  t.strictSame([of('CapBnd:4\n'), of('CapBnd: 1x\n')], [['DAC_READ_SEARCH'], []])
})

/** The agent's own process, with a umask and limits that a test chooses. `prlimit` has the calls of that program. */
function ownProcess(t: Test, uid: number) {
  const hasPrlimit = programAt('prlimit') !== undefined
  const machine = new PretendedMachine(t)
  const own = { umask: 0o022, files: new Map<string, string>(), refusals: 0 }
  const [prlimit, closed]: [string[], number[]] = [[], []]
  replace(t, process, 'geteuid', () => uid)
  replace(t, process, 'umask', (mask: number) => ([own.umask] = [mask, own.umask])[1])
  const list = replace(t, fs, 'readdirSync', (path: string, ...rest: []) =>
    path === '/proc/self/fd' ? [...own.files.keys(), '905'] : list(path, ...rest),
  )
  const read = replace(t, fs, 'readFileSync', (path: string, ...rest: []) => {
    const [, fd] = /^\/proc\/self\/fdinfo\/(\d+)$/.exec(path) ?? []
    return fd === undefined ? read(path, ...rest) : (own.files.get(fd) ?? read('/proc/none'))
  })
  const close = replace(t, fs, 'closeSync', (fd: number) =>
    own.files.delete(String(fd)) ? closed.push(fd) : close(fd),
  )
  replace(t, childProcess, 'execFileSync', (_: string, words: string[], { stdio }: never) => {
    prlimit.push([...words, stdio].join(' '))
    if (own.refusals-- > 0) throw systemError('EPERM')
  })
  const limits = (of: string, soft: number, hard: number): void =>
    machine.show(
      `/proc/${of}/limits`,
      `Max processes             ${soft}     ${hard}    processes\n`,
    )
  limits('self', 10, 20)
  limits('1', 50, 60)
  return { machine, own, prlimit, closed, limits, hasPrlimit }
}

t.test('an agent resets its inherited umask and open files', async t => {
  const { machine, own, closed, prlimit } = ownProcess(t, 1_000)
  const flags = (fd: number, text: string) => own.files.set(String(fd), `pos:\t0\n${text}\n`)
  flags(2, 'flags:\t0100002')
  flags(900, 'flags:\t02100002')
  flags(901, 'other flags:\t0')
  t.strictSame([resetInheritedSettings(), machine.children, prlimit], [[], [], []])
  own.umask = 0o007
  flags(902, 'flags:\t0100001')
  flags(903, 'flags:00')
  t.strictSame(resetInheritedSettings(), ['umask 007', 'open files 902 903'])
  t.strictSame([own.umask, closed], [0o022, [902, 903]])
  const [holder] = machine.children
  t.strictSame([holder!.argv, holder!.holds, holder!.stdin.holds], [['/bin/cat'], false, false])
  const stdio = ['pipe', 'ignore', 'ignore']
  t.strictSame(holder!.options, { cwd: '/', env: {}, stdio, detached: true })
})

t.test('an agent that is root raises its limits as far as the kernel lets it', async t => {
  const { own, prlimit, limits, hasPrlimit } = ownProcess(t, 0)
  if (!hasPrlimit) return t.comment('there is no prlimit')
  t.strictSame(resetInheritedSettings(), ['--nproc=50:60'])
  t.strictSame(prlimit, [`--pid=${process.pid} --nproc=50:60 ignore`])
  own.refusals = 1
  t.strictSame(resetInheritedSettings(), ['--nproc=20:20'])
  own.refusals = 2
  t.strictSame([resetInheritedSettings(), prlimit.splice(0).length], [[], 5])
  limits('self', 50, 60)
  t.strictSame([resetInheritedSettings(), prlimit], [[], []])
})

t.test('limits are read line by line, and a hard one is raised alone', async t => {
  const text = 'Limit  Soft  Hard\nMax cpu time  15 unlimited\n- Max file size  1  2\n'
  const own = parseLimits(text)
  t.strictSame([...own], [['Max cpu time', { soft: 15, hard: Infinity }]])
  t.strictSame(raiseArguments(parseLimits('Max cpu time  15  20'), own), ['--cpu=15:unlimited'])
})

t.test('only root starts programs at the usual priority, and keeps its own', async t => {
  const noted = (uid: number, own: number, may = true): unknown[] => {
    const all: unknown[] = []
    replace(t, process, 'geteuid', () => uid)
    replace(t, os, 'getPriority', () => own)
    replace(t, os, 'setPriority', (priority: number) => {
      if (!may) throw systemError('EACCES')
      all.push(priority)
    })
    t.equal(
      atUsualPriority(() => all.push('start') && 'child'),
      'child',
    )
    return all
  }
  t.strictSame(noted(0, -5), [0, 'start', -5])
  for (const all of [noted(0, 0), noted(1_000, 5), noted(0, 5, false)]) t.strictSame(all, ['start'])
})

t.test("processes leave the service's cgroup in every hierarchy that systemd tracks", async t => {
  const machine = new PretendedMachine(t, { closed: '' })
  const log = collectingLogger()
  const joinFiles = (v1: string, own = '10:name=systemd:/a.service\n0::/a.service\n') => {
    machine.show('/proc/self/cgroup', own)
    const mounts = [
      `1 0 0:1 / /other rw - tmpfs tmpfs name=systemd`,
      `2 0 0:2 / /memory rw - cgroup cgroup rw,memory`,
      `3 0 0:3 / ${machine.top}/v2 rw - cgroup2 cgroup2 rw`,
      `4 0 0:4 / ${machine.top}/${v1} rw - cgroup cgroup rw,name=systemd`,
    ]
    machine.show('/proc/self/mountinfo', mounts.join('\n'))
    return createEscapeCgroups({ isEnabled: true, root: 'mesos', log }).map(it =>
      it.slice(machine.top.length),
    )
  }
  t.strictSame([joinFiles('v1', '0::/\n'), log.records], [[], []])
  t.strictSame(joinFiles('v1'), [
    '/v1/mesos/outlives.agent/tasks',
    '/v2/mesos/outlives.agent/cgroup.procs',
  ])
  t.ok(existsSync(`${machine.top}/v1/mesos/outlives.agent`))
  t.strictSame(createEscapeCgroups({ isEnabled: false, root: 'mesos', log }), [])
  t.strictSame(joinFiles('closed'), [])
  t.match(log.records, [{ message: /run outside/ }, { fields: { group: '/a.service' } }])
  t.strictSame(serviceCgroups('x0::/a\n', '', '3 0 0:3 / /v2 rw - cgroup2 cgroup2 rw'), [])
})

t.test('a helper keeps the agent alive only while it is needed', async t => {
  const machine = new PretendedMachine(t)
  const helper = startHelper('container-log-writer', [])
  const [child] = machine.children
  t.ok(existsSync(child!.argv.at(-1)!))
  hold(helper, true)
  t.strictSame([child!.holds, child!.stdout.holds], [true, true])
})

t.test('running out of file descriptors fails the spawn with an error', async t => {
  const machine = new PretendedMachine(t)
  machine.onSpawn = child => {
    Object.assign(child, { stdin: undefined })
    child.fail('EMFILE')
  }
  t.throws(() => spawnPiped('a', []), { code: 'unavailable', message: /^a could not .*ulimit -n/ })
  await turns()
  machine.show('/dev/null')
  t.throws(() => spawnPiped('a', []), { message: /^a could not be started: ENOENT/ })
  const answer = await new BoundedPrograms(1, 1).run({ argv: ['a'], env: {} })
  t.match(answer, { code: undefined, stdout: /^$/, why: /^a could not be started: ENOENT/ })
})

t.test('a finished command leaves no timer and no listener', async t => {
  const machine = new PretendedMachine(t)
  const { time, children } = machine
  const programs = new BoundedPrograms(1, 4)
  const { signal: stop } = new AbortController()
  const ask = (more: object = {}) => programs.run({ argv: ['a'], env: {}, ...more })
  const end = async (code: number): Promise<void> => {
    await turns()
    children.at(-1)!.exit(code)
    children.at(-1)!.emit('close')
  }
  const first = ask({ stop, timeoutMs: 5_000 })
  await end(0)
  t.strictSame(await first, { code: 0, stdout: '', stderr: '', why: '' })
  t.strictSame([time.due, getEventListeners(stop, 'abort')], [[], []])

  const [second, third] = [ask({ timeoutMs: 10 }), ask()]
  t.equal(children.length, 2, 'one runs at a time')
  for (const text of ['abc', 'de']) children[1]!.stdout.write(text)
  await time.pass(10)
  await end(0)
  t.strictSame(await second, {
    code: undefined,
    stdout: 'abc',
    stderr: '',
    why: 'the command printed too much output',
  })
  await turns()
  t.strictSame(time.due, [], 'a program without a limit has all the time')
  const last = children[2]!
  last.exit(1)
  await time.pass(999)
  t.notOk(last.stdout.destroyed)
  await time.pass(1)
  t.ok(last.stdout.destroyed && last.stderr.destroyed, 'what it left running is not waited for')
  last.emit('close')
  t.equal((await third).code, 1)

  const running = runProgram({ argv: ['a'], env: {}, cwd: '/' }, stop)
  await end(0)
  machine.onSpawn = child => child.fail('ENOENT')
  await t.rejects(runProgram({ argv: ['a'], env: {}, cwd: '/' }, stop))
  t.strictSame([await running, getEventListeners(stop, 'abort')], [0, []])
})

t.test('du runs at the lowest priority, with bounded output', async t => {
  const { children } = new PretendedMachine(t)
  const measuring = measureDisk('du', 'nice')(['/a', '/b'])
  const [du] = children
  t.equal(du!.argv.join(' '), 'nice -n 19 du -s -l -x -0 -B1 -- /a /b')
  t.strictSame(du!.options, { stdio: ['ignore', 'pipe', 'ignore'] })
  for (const text of [`${'x'.repeat(9_994)}\0`, '1\t/a\0', '2\t/b\0']) {
    du!.stdout.write(text)
    await turns()
  }
  du!.emit('close')
  t.strictSame([...(await measuring)], [['/a', 1]])
})

t.test('an adopted process is polled only while it runs', async t => {
  const machine = new PretendedMachine(t)
  const adopted = new AdoptedProcesses()
  const pid = machine.add('task')
  t.equal(await stateOf(adopted.ended(pid, 'of another start')), undefined)
  t.strictSame(machine.time.due, [])
  const ended = adopted.ended(pid, START)
  await machine.time.pass(200)
  machine.set(pid, { start: 'later' })
  await machine.time.pass(999)
  t.equal(await stateOf(ended), 'pending', 'four of five looks only ask whether the id is in use')
  await machine.time.pass(1)
  t.equal(await stateOf(ended), undefined)
  t.strictSame(machine.time.due, [])
})
