// The processes of a cluster on one machine: their output, and their end, after which none is left behind.

import childProcess from 'node:child_process'
import { EventEmitter } from 'node:events'
import { createServer } from 'node:net'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { Child } from '../../src/cli/cluster/children.ts'
import { portsOf, startCluster } from '../../src/cli/cluster/cluster.ts'
import { clusterFlags, clusterOptions } from '../../src/cli/cluster/local.ts'
import { Progress } from '../../src/cli/cluster/progress.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { listen } from '../agent/web-servers.ts'
import { replaceBuiltin } from './running.ts'

/** Starts a program with this code. */
function start(t: Test, code: string, more: Partial<ConstructorParameters<typeof Child>[0]> = {}) {
  const dir = t.testdir()
  const program = join(dir, 'program.cjs')
  writeFileSync(program, code)
  const logFile = join(dir, 'log')
  return new Child({ name: 'one', program, args: ['a'], env: { GIVEN: 'b' }, logFile, ...more })
}

t.test('output comes line by line, and errors go into the log', async t => {
  const lines: string[] = []
  const child = start(
    t,
    `process.stdout.write('on'); setImmediate(() => console.log('e\\n' + process.argv[2] + process.env.GIVEN))
    console.error('1\\n2\\n3'); process.exitCode = process.env.MESOS_EXIT_WITH_PARENT ? 7 : 8`,
    { onLine: line => lines.push(line) },
  )
  t.equal(child.running, true)
  t.equal(await child.ended, 7)
  t.equal(child.running, false)
  while (lines.length < 2) await new Promise(setImmediate)
  t.strictSame(lines, ['one', 'ab'])
  t.equal(readFileSync(child.logFile, 'utf8'), '1\n2\n3\n')
  t.strictSame([child.lastWords(), child.lastWords(2)], ['1\n2\n3', '2\n3'])
  await child.stop()
})

t.test('a process that does not end in time is killed', async t => {
  const ready = (code: string) => {
    let isReady = () => {}
    const heard = new Promise<void>(resolve => (isReady = resolve))
    const child = start(t, `${code}; setInterval(() => {}, 1000); console.log()`, {
      onLine: () => isReady(),
    })
    return heard.then(() => child)
  }
  const polite = await ready("process.on('SIGUSR2', () => process.exit(3))")
  await polite.stop('SIGUSR2')
  t.equal(await polite.ended, 3)
  const deaf = await ready("process.on('SIGTERM', () => {})")
  await deaf.stop('SIGTERM', 1)
  t.equal(await deaf.ended, 'SIGKILL')
  const missing = start(t, '', {
    program: join(t.testdirName, 'none'),
    logFile: join(t.testdirName, 'other'),
  })
  t.equal(await missing.ended, 1)
  t.match(missing.lastWords(), /Cannot find module '.*\/none'/)
})

t.test(
  'the group of a child ends with it, and a child that cannot be started has failed',
  async t => {
    const sent: string[] = []
    const spawned = Object.assign(new EventEmitter(), {
      pid: 7,
      kill: (signal: string) => sent.push(signal),
    })
    let given: unknown
    replaceBuiltin(t, childProcess, 'spawn', (...args: unknown[]) => ((given = args[2]), spawned))
    const killed = t.capture(process, 'kill', () => true as const)
    const child = start(t, '')
    t.match(given, { detached: true, stdio: ['pipe', Number, Number] })
    spawned.emit('error', new Error('no memory'))
    t.equal(await child.ended, 1)
    await child.stop()
    Object.assign(spawned, { pid: undefined })
    await child.stop()
    t.strictSame([sent, killed().map(({ args }) => args)], [[], [[-7, 'SIGKILL']]])
    rmSync(child.logFile)
    t.equal(child.lastWords(), '')
  },
)

const options = {
  ip: '127.0.0.1',
  port: 0,
  agents: 1,
  workDir: undefined,
  resources: undefined,
  secret: undefined,
}

t.test('a cluster that cannot start leaves nothing behind', async t => {
  const { signal } = new AbortController()
  const begin = (more: object) => startCluster({ ...options, ...more }, () => {}, signal)
  // Beside this test's modules there are no programs.
  const workDir = t.testdir()
  // Another test's master may get a port that the kernel has chosen for this one, and answer in its place.
  const [unused] = await freePorts(1)
  await t.rejects(begin({ workDir, port: unused }), {
    code: 'internal',
    message: /^The process (master|agent-0) exited during startup:$/,
    hint: /Cannot find module .*\/mesos-(master|agent)\.js/,
  })
  t.strictSame(readdirSync(workDir).toSorted(), ['agent-0.log', 'agents', 'master', 'master.log'])
  const other = createServer()
  const port = await listen(t, other)
  await t.rejects(begin({ port }), {
    code: 'address_in_use',
    message: `Port ${port} on 127.0.0.1 is in use by another process.`,
  })
  await t.rejects(begin({ workDir: join(workDir, 'none') }), { code: 'path_missing' })
})

t.test('flags of a cluster', async t => {
  const read = (...argv: readonly string[]) => {
    const parsed = parseFlags(clusterFlags, { argv, env: {}, readFile: () => '' })
    if (!parsed.ok) throw new Error(parsed.errors.join())
    return clusterOptions(parsed.values)
  }
  const secret = 'x'.repeat(32)
  const common = { ip: '127.0.0.1', workDir: undefined, resources: undefined }
  t.strictSame(read(), {
    ...common,
    agents: 1,
    port: 5050,
    secret: undefined,
    authorization: undefined,
  })
  const { authorization, ...rest } = read(
    '--num_slaves=3',
    '--port=0',
    `--cluster_secret=${secret}`,
  )
  t.strictSame(rest, { ...common, agents: 3, port: 0, secret })
  t.match(authorization, /^Bearer /)
  t.strictSame([0, 2].map(portsOf), ['ports:[31000-31999]', 'ports:[33000-33999]'])
})

t.test('the progress of tasks, on a line and as a bar', async t => {
  const progress = new Progress(6)
  const say = (...states: readonly string[]) =>
    states.map((state, i) => progress.take(`Task no.${i} TASK_${state}`))
  const bar = (signs: string, text: string) => `${signs.padEnd(30, '·')}  ${text}`.padEnd(80)
  t.notOk(progress.take('Not Task 0 TASK_RUNNING'))
  t.equal(progress.bar(), bar('', '6 waiting, 0 of 6 finished'))
  t.strictSame(say('STAGING', 'STARTING', 'RUNNING', 'FINISHED'), [true, true, true, true])
  const text = '2 waiting, 2 staging, 1 running, 1 of 6 finished'
  t.equal(progress.text(), text)
  t.equal(progress.bar(), bar('█████▒▒▒▒▒', text))
  say('FAILED', 'KILLED', 'ERROR', 'LOST', 'DROPPED')
  t.equal(progress.done, false)
  t.equal(progress.text(), '1 waiting, 5 failed, 0 of 6 finished')
  say('FINISHED', 'FINISHED', 'FINISHED', 'FINISHED', 'FINISHED', 'GONE')
  t.equal(progress.done, true)
  t.equal(progress.bar(), bar('█'.repeat(25), '1 failed, 5 of 6 finished'))
})
