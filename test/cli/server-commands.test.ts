// The commands of servers, each alone: what its flags make of it, what it keeps on disk, and how it ends.

import dns from 'node:dns/promises'
import fs, { existsSync, readdirSync } from 'node:fs'
import promises from 'node:fs/promises'
import { createServer } from 'node:net'
import threads from 'node:worker_threads'
import { EventEmitter } from 'node:events'
import os from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import type { Metrics } from '../../src/actors/metrics.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { VERSION } from '../../src/base/version.ts'
import { replicaCommand } from '../../src/cli/log/replica/replica.ts'
import { chronosCommand } from '../../src/cli/servers/chronos.ts'
import { marathonCommand } from '../../src/cli/servers/marathon.ts'
import { masterCommand } from '../../src/cli/servers/master.ts'
import { measureDisk, measureProcess } from '../../src/cli/servers/process-metrics.ts'
import { addresses, serve } from '../../src/cli/servers/server.ts'
import { Actor } from '../../src/actors/actor.ts'
import { LogThread } from '../../src/base/output/log-thread.ts'
import { openLog } from '../../src/cli/servers/server-log.ts'
import { wireZooKeeper } from '../zookeeper/wire-zookeeper.ts'
import { checkDirectory } from '../../src/cli/servers/work-dir.ts'
import { Scheduler } from '../../src/framework/scheduler.ts'
import { Chronos } from '../../src/jobs/chronos.ts'
import { viewLog } from '../../src/log/log.ts'
import { listen } from '../agent/web-servers.ts'
import { forgetSignals, replace, withoutPauses } from './here.ts'
import { directory } from './logs.ts'
import { begin, errorsOf, replaceBuiltin, running, until } from './running.ts'
import { failureOf } from './scripted.ts'

/** The address of a server that never answers. */
const silent = async (t: Test) => `127.0.0.1:${await listen(t, createServer())}`

t.test('a master keeps its registry and the output of failed tasks in its directory', async t => {
  const dir = directory(t)
  const master = await running(
    t,
    masterCommand,
    `--work_dir=${dir}`,
    '--cluster=home',
    '--hostname=m.example',
  )
  t.match(await master.read('/state'), {
    cluster: 'home',
    hostname: 'm.example',
    leader: `master@${master.address}`,
  })
  const metrics = (await master.read('/metrics/snapshot')) as object
  t.ok('system/work_dir_total_bytes' in metrics)
  t.match(metrics, {
    'process/resident_memory_bytes': Number,
    'process/lost_log_lines': undefined,
  })
  const said = `dashboard: http://m.example:${master.address.split(':')[1]}\n`
  const log = async () =>
    (await master.read('/files/read?path=/master/log&offset=0')) as { data: string }
  await until(async () => (await log()).data.includes(said))
  await until(() => existsSync(join(dir, 'kept_tails')))
  t.equal(await master.stop(), 0)
  t.strictSame(readdirSync(dir).toSorted(), ['kept_tails', 'replicated_log'])
})

t.test('a master without a disk leaves its directory alone, and obeys its firewall', async t => {
  const dir = directory(t)
  const rules = '--firewall_rules={"disabled_endpoints":{"paths":["/master/roles"]}}'
  const master = await running(t, masterCommand, '--registry=in_memory', `--work_dir=${dir}`, rules)
  t.match(await master.read('/state'), { leader: `master@${master.address}` })
  t.equal(await master.read('/master/roles'), 403)
  t.match(await master.read('/metrics/snapshot'), {
    'system/work_dir_total_bytes': undefined,
    'process/cpu_seconds': Number,
  })
  t.equal(await master.stop(), 0)
  t.strictSame(readdirSync(dir), [])
})

t.test('one of three does not lead by itself', async t => {
  const others = [await silent(t), await silent(t)]
  // The address that it advertises is that of a third silent server, so the list can be written before it listens.
  const own = await silent(t)
  const all = [own, ...others].join()
  const where = [`--advertise_port=${own.split(':')[1]}`]
  const master = await running(
    t,
    masterCommand,
    `--work_dir=${directory(t)}`,
    `--masters=${all}`,
    ...where,
  )
  const { leading, masters } = (await master.read('/leader')) as {
    leading: boolean
    masters: string[]
  }
  t.strictSame([leading, masters.toSorted()], [false, all.split(',').toSorted()])
  t.equal(await master.stop(), 0)
})

t.test('a server does not start in a directory that is missing', async t => {
  forgetSignals(t)
  const path = join(directory(t), 'none')
  const where = [`--work_dir=${path}`, '--ip=127.0.0.1', '--port=0', '--quiet']
  const master = `--master=${await silent(t)}`
  for (const [command, ...argv] of [
    [masterCommand],
    [marathonCommand, master],
    [chronosCommand, master],
  ] as const) {
    const start = async () => begin(command, ...where, ...argv)
    t.equal(
      await start().catch(failureOf),
      `path_missing: Flag '--work_dir': ${path} does not exist.`,
    )
  }
})

/** Returns how the last scheduler that was made describes itself to masters. */
function frameworkInfo(t: Test): () => unknown {
  const made: Scheduler[] = []
  const fillIn = Reflect.get(Scheduler.prototype, 'fillIn')
  replace(
    t,
    Scheduler.prototype,
    'fillIn',
    function (this: Scheduler, own: Parameters<typeof fillIn>[0]) {
      made.push(this)
      fillIn.call(this, own)
    },
  )
  return () => made.at(-1)?.framework
}

t.test(
  'mesos-marathon says who it is, keeps its apps, and resigns when it is asked to',
  async t => {
    const dir = directory(t)
    const flags = [`--master=${await silent(t)}`, `--work_dir=${dir}`, '--framework_name=shop']
    const framework = frameworkInfo(t)
    const first = await running(t, marathonCommand, ...flags)
    t.match(await first.read('/v2/info'), {
      name: 'shop',
      version: VERSION,
      leader: first.address,
      marathon_config: { framework_name: 'shop' },
    })
    t.match(framework(), {
      name: 'shop',
      principal: undefined,
      hostname: '127.0.0.1',
      webui_url: `http://${first.address}`,
    })
    t.match(await first.ask('/v2/apps', 'POST', { id: '/web', cmd: 'serve' }), { status: 201 })
    await first.ask('/v2/leader', 'DELETE').catch(() => {})
    t.equal(await first.ended, 1, 'a supervisor starts it again')
    t.strictSame(readdirSync(dir), ['replicated_log'])
    const second = await running(
      t,
      marathonCommand,
      ...flags,
      '--mesos_authentication_principal=ann',
      '--hostname=m.example',
      '--webui_url=http://page.example',
    )
    t.match(await second.read('/v2/apps'), { apps: [{ id: '/web' }] })
    t.match(framework(), {
      principal: 'ann',
      hostname: 'm.example',
      webui_url: 'http://page.example',
    })
    t.equal(await second.stop(), 0)
  },
)

t.test(
  'mesos-chronos keeps its jobs below the home of its user, unless it is told otherwise',
  async t => {
    const home = directory(t)
    replaceBuiltin(t, os, 'homedir', () => home)
    const framework = frameworkInfo(t)
    const chronos = await running(t, chronosCommand, `--master=${await silent(t)}`)
    t.strictSame(await chronos.read('/v1/scheduler/jobs'), [])
    t.match(framework(), { webui_url: `http://${chronos.address}` })
    t.equal(await chronos.stop(), 0)
    t.strictSame(readdirSync(join(home, '.mesos', 'chronos')), ['replicated_log'])
  },
)

t.test('which flags of a scheduler go together', async t => {
  const errors = (...argv: string[]) => errorsOf(marathonCommand, '--master=m:1', ...argv)
  const zk = '--zk=zk://z:1/m'
  for (const right of [
    [],
    ['--http_port=1'],
    ['--members=a:1,b:1'],
    [zk, '--quorum=1'],
    ['--zk_session_timeout=1000'],
  ])
    t.strictSame(errors(...right), [], right.join(' '))
  for (const [argv, said] of [
    [['--members=a:1,a:1'], 'each once'],
    [[zk], "'--quorum' is required with '--zk'"],
    [[zk, '--quorum=0'], '--quorum'],
    [['--zk_session_timeout=999'], '--zk_session_timeout'],
    [[zk, '--quorum=1', '--members=a:1'], "'--zk' and '--members' are mutually exclusive"],
  ] as const) {
    t.match(errors(...argv), { length: 1, 0: said })
  }
  t.match(errorsOf(chronosCommand, '--master=m:1', zk), ["is required with '--zk':"])
  t.strictSame(
    errorsOf(chronosCommand, '--master=m:1', '--zk_hosts=z', '--zk_path=/c', '--quorum=1'),
    [],
  )
})

t.test('a replica that is alone begins its log, and votes', async t => {
  const path = directory(t)
  const replica = await running(t, replicaCommand, `--path=${path}`)
  await until(
    async () => (await viewLog(path).catch(() => undefined))?.metadata.status === 'VOTING',
  )
  t.equal(await replica.stop(), 0)
})

t.test('a server has the name of its address only if it asks for it', async t => {
  let name: string | undefined = 'one.example'
  replaceBuiltin(t, dns, 'lookupService', async () => {
    if (name === undefined) throw new Error('no name')
    return { hostname: name }
  })
  const flags = ['--registry=in_memory', '--hostname_lookup']
  const master = await running(t, masterCommand, ...flags)
  t.match(await master.read('/state'), { hostname: 'one.example' })
  await master.stop()
  for (name of [undefined, '127.0.0.1']) {
    t.equal(
      await running(t, masterCommand, ...flags).catch(failureOf),
      "not_found: Reverse DNS lookup of 127.0.0.1 failed ('--hostname_lookup').",
    )
  }
})

t.test('without an address a server advertises that of its machine, or the local one', async t => {
  const parsed = parseFlags(masterCommand.flags, { argv: [], env: {}, readFile: () => '' })
  if (!parsed.ok) throw new Error(parsed.errors.join())
  let lookUp = async (_name: string, _options: object): Promise<object> => ({})
  replaceBuiltin(t, dns, 'lookup', (name: string, options: object) => lookUp(name, options))
  const advertised = async () => (await addresses(parsed.values)).advertise
  lookUp = async (name, options) => {
    t.strictSame([name, options], [os.hostname(), { family: 4 }])
    return { address: '10.0.0.7' }
  }
  t.equal(await advertised(), '10.0.0.7')
  lookUp = () => Promise.reject(new Error('no address'))
  t.equal(await advertised(), '127.0.0.1')
  lookUp = () => new Promise(() => {})
  withoutPauses(t)
  const alive = setInterval(() => {}, 1_000)
  t.teardown(() => clearInterval(alive))
  t.equal(await advertised(), '127.0.0.1', 'a DNS server that is silent is not waited for')
})

t.test('a process and its disk are measured in seconds and bytes', async t => {
  const gauges = new Map<string, { read: () => unknown; about: unknown }>()
  const gauge = (name: string, read: () => unknown, about: unknown) =>
    gauges.set(name, { read, about })
  const metrics = { gauge } as unknown as Metrics
  const read = (name: string) => gauges.get(name)!.read()
  t.capture(process, 'cpuUsage', () => ({ user: 2e6, system: 5e5 }))
  t.capture(process, 'uptime', () => 30)
  t.capture(Date, 'now', () => 100_000)
  measureProcess(metrics)
  t.strictSame(
    ['cpu_seconds', 'start_time_seconds'].map(name => read(`process/${name}`)),
    [2.5, 70],
  )
  t.match(gauges.get('process/cpu_seconds')!.about, { counts: true })
  let found: Promise<object> = Promise.resolve({ bavail: 3, blocks: 10, bsize: 512 })
  replaceBuiltin(t, promises, 'statfs', () => found)
  measureDisk(metrics, '/work')
  t.equal(await read('system/work_dir_free_bytes'), 1_536)
  t.equal(await read('system/work_dir_total_bytes'), 5_120)
  found = new Promise(() => {})
  withoutPauses(t)
  t.ok(Number.isNaN(await read('system/work_dir_free_bytes')), 'a disk that is silent has no size')
})

t.test('the advice for a directory depends on what the system refuses', async t => {
  const top = t.testdir({ mount: { work: {} }, file: '' })
  const work = join(top, 'mount', 'work')
  let refusals: Record<string, string> = {}
  const { statSync } = fs
  for (const name of ['statSync', 'accessSync', 'writeFileSync'] as const) {
    const real = fs[name] as (...args: unknown[]) => unknown
    replaceBuiltin(t, fs, name, (path: string, ...rest: unknown[]) => {
      const code = refusals[`${name} ${path.replace(/\/\.mesos-probe-\d+$/, '')}`]
      if (code) throw Object.assign(new Error(code), { code })
      if (name !== 'statSync' || !path.startsWith(join(top, 'mount'))) return real(path, ...rest)
      return Object.assign(statSync(path), { dev: -1 })
    })
  }
  let user: string | undefined = 'ann'
  replaceBuiltin(t, os, 'userInfo', () => {
    if (user === undefined) throw new Error('no such user')
    return { username: user }
  })
  const advice = (refused: typeof refusals, path = work): unknown => {
    refusals = refused
    try {
      return checkDirectory('work_dir', path)
    } catch (error) {
      const { message, hint } = error as { message: string; hint: string }
      return `${message.replace(`Flag '--work_dir': ${path} `, '')} ${hint}`
    } finally {
      refusals = {}
    }
  }
  const chown = (name: unknown) => `Change its owner: sudo chown -R ${String(name)} ${work}`
  t.equal(advice({ [`statSync ${work}`]: 'EACCES' }), `is not accessible (EACCES). ${chown('ann')}`)
  t.equal(
    advice({ [`accessSync ${work}`]: 'EACCES' }),
    `is not writable by user ann. ${chown('ann')}`,
  )
  t.equal(
    advice({ [`accessSync ${work}`]: 'EROFS' }),
    `is on a file system that is mounted read-only. Choose another directory, or remount it: sudo mount -o remount,rw ${top}/mount`,
  )
  t.equal(
    advice({ [`writeFileSync ${work}`]: 'EIO' }),
    'cannot hold files (EIO). Choose a directory on a disk.',
  )
  for (const code of ['ENOSPC', 'EDQUOT'])
    t.equal(advice({ [`writeFileSync ${work}`]: code }), undefined, 'there may be room again')
  t.equal(
    advice({ [`accessSync ${work}`]: 'EACCES' }, `${work}/a/b`),
    `does not exist. Create it: sudo mkdir -p ${work}/a/b\nIf its disk is not mounted, mount that instead: a new directory has none of the data.`,
  )
  t.equal(
    advice({}, `${top}/file`),
    'is not a directory. Choose a directory, or move the file away.',
  )
  t.equal(
    advice({}, `${top}/file/in`),
    'does not exist: a component of the path is a file. Choose another directory.',
  )
  user = undefined
  t.equal(
    advice({ [`statSync ${work}`]: 'EACCES' }),
    `is not accessible (EACCES). ${chown(process.getuid!())}`,
  )
  t.strictSame(readdirSync(work), [], 'no probe stays')
})

function serverFlags(...argv: string[]) {
  const given = ['--ip=127.0.0.1', '--port=0', '--quiet', ...argv]
  const parsed = parseFlags(masterCommand.flags, { argv: given, env: {}, readFile: () => '' })
  if (!parsed.ok) throw new Error(parsed.errors.join())
  return parsed.values
}

t.test('a server that loses an essential actor ends with a failure', async t => {
  class Essential extends Actor {
    override readonly failureEnds = 'process'
    readonly serves = []
    protected override initialize(): void {
      throw new Error('broken')
    }
  }
  forgetSignals(t)
  const socket = join(directory(t), 'socket')
  const status = await serve(
    'agent',
    serverFlags(),
    [],
    async ({ runtime }) => {
      t.ok(existsSync(socket), 'it listens at its Unix socket, too')
      runtime.spawn(new Essential(), 'essential')
    },
    { socket },
  )
  t.equal(status, 1)
})

t.test(
  'with --log_dir a thread writes the log, and a disk that hangs does not keep the process',
  async t => {
    const workers: (EventEmitter & { options: unknown })[] = []
    replaceBuiltin(t, threads, 'Worker', function (_: URL, options: unknown) {
      workers.push(Object.assign(new EventEmitter(), { options, unref: () => {} }))
      return workers.at(-1)
    })
    const hooks = t.capture(process, 'once', () => process)
    const said = t.capture(process.stderr, 'write', () => true)
    const { log, logFile, lostLines } = openLog(
      'master',
      serverFlags('--log_dir=/logs', '--log_dir_size=2MB'),
    )
    t.equal(logFile, '/logs/mesos-master.INFO')
    t.match(workers[0]!.options, {
      workerData: { files: { directory: '/logs', program: 'mesos-master', maxBytes: 2 ** 21 } },
    })
    workers[0]!.emit('error', new Error('full'))
    t.strictSame(
      said().map(({ args }) => args[0]),
      ['mesos-master: no more of the log is written to /logs: full\n'],
    )
    log.info('lost')
    t.equal(lostLines!(), 1)
    const atExit = hooks()[0]!.args[1] as () => void
    const killed = t.capture(process, 'kill', () => true as const)
    for (const isDrained of [true, false]) {
      replace(t, LogThread.prototype, 'drain', () => isDrained)
      atExit()
      t.strictSame(
        killed().map(({ args }) => args),
        isDrained ? [] : [[process.pid, 'SIGKILL']],
      )
    }
    const external = openLog('master', serverFlags('--log_dir=/logs', '--external_log_file=/other'))
    t.strictSame([external.logFile, external.lostLines!()], ['/other', 0])
    const master = await running(t, masterCommand, '--registry=in_memory', '--log_dir=/logs')
    t.match(await master.read('/metrics/snapshot'), { 'process/lost_log_lines': 0 })
  },
)

t.test('servers that are given ZooKeeper enter themselves there', async t => {
  const { address, nodes } = await wireZooKeeper(t)
  const master = `--master=${await silent(t)}`
  for (const [command, argv, ...folders] of [
    [
      masterCommand,
      [`--zk=zk://${address}/m`, `--work_dir=${directory(t)}`],
      '/m/json.info_',
      '/m/log_replicas/',
    ],
    [
      chronosCommand,
      [`--zk_hosts=${address}`, '--zk_path=/c', `--work_dir=${directory(t)}`, master],
      '/c/chronos-leader/',
      '/c/chronos-log/',
    ],
    [replicaCommand, [`--servers=${address}`, '--znode=/r', `--path=${directory(t)}`], '/r/'],
  ] as const) {
    const server = await running(t, command, '--quorum=2', ...argv)
    await until(() =>
      folders.every(folder => [...nodes.keys()].some(path => path.startsWith(folder))),
    )
    t.equal(await server.stop(), 0)
  }
})

t.test('one scheduler of three calls the others, and serves nothing by itself', async t => {
  let isCalled = false
  const other = await listen(
    t,
    createServer(() => (isCalled = true)),
  )
  const own = await silent(t)
  const members = `--members=${own},127.0.0.1:${other},${await silent(t)}`
  const flags = [`--master=${await silent(t)}`, `--work_dir=${directory(t)}`, members]
  const { ask } = await running(
    t,
    marathonCommand,
    ...flags,
    `--advertise_port=${own.split(':')[1]}`,
  )
  await until(() => isCalled)
  t.match(await ask('/v2/apps'), { status: 503 })
})

t.test('a process whose scheduler cannot start, or has ended, ends with a failure', async t => {
  const master = `--master=${await silent(t)}`
  const status = () =>
    running(t, chronosCommand, master, `--work_dir=${directory(t)}`).then(
      ({ ended }) => ended,
      // It may have ended before anybody saw it listen.
      ({ message }: Error) => Number(message.at(-1)),
    )
  replace(t, Chronos.prototype, 'initialize', function (this: Scheduler) {
    this.stop()
  })
  t.equal(await status(), 1)
  replace(t, Scheduler.prototype, 'fillIn', () => {
    throw new Error('broken')
  })
  t.equal(await status(), 1)
})
