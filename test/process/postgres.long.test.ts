// Debian's PostgreSQL as a service. A client inserts rows all the time, and every acknowledged row
// has to survive what operators do.

import { execFile } from 'node:child_process'
import { chmodSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import t from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { whyNoCgroups } from '../../src/agent/containers/launchers/linux/cgroup-tree.ts'
import { whyMissing } from './debian.ts'
import { type Command, RealCluster, until } from './real-cluster.ts'

const VERSIONS = '/usr/lib/postgresql'
const findPrograms = (): string | undefined =>
  (existsSync(VERSIONS) ? readdirSync(VERSIONS) : [])
    .map(version => `${VERSIONS}/${version}/bin`)
    .find(bin => existsSync(`${bin}/postgres`))

const why =
  whyNoCgroups('/sys/fs/cgroup') ??
  whyMissing('PostgreSQL', ['postgresql'], () => findPrograms() !== undefined)
const BIN = findPrograms()
const STEP_TIMEOUT_MS = 180_000
const run = promisify(execFile)

t.setTimeout(1_200_000)

/** Undefined if the server does not answer, or the statement fails. */
const query = (socketDir: string, sql: string): Promise<string | undefined> =>
  run(`${BIN}/psql`, ['-XAtq', '-h', socketDir, '-U', 'postgres', '-c', sql]).then(
    ({ stdout }) => stdout.trim(),
    () => undefined,
  )

t.test('every acknowledged row survives', { skip: why ?? false }, async t => {
  const cluster = new RealCluster()
  const at = (name: string): string => join(cluster.dir, name)
  for (const name of ['shop', 'sockets', 'marathon']) mkdirSync(at(name))
  chmodSync(cluster.dir, 0o755)
  chmodSync(at('sockets'), 0o777)
  writeFileSync(
    at('postgres.sh'),
    `set -e; cd /mnt
[ -d data ] || { rm -rf new; ${BIN}/initdb --no-sync -A trust new; mv new data; }
exec ${BIN}/postgres -D data -h '' -k "$(mktemp -d -p ${at('sockets')})" -c shared_buffers=16MB\n`,
  )
  const [marathon = 0, ...ports] = await freePorts(3)
  const agents = new Map<number, Command>()
  const launchAgent = (n: number, ...more: string[]): Promise<Command> =>
    cluster.restartAgent(
      `agent${n}`,
      ports[n]!,
      `--hostname=host${n}`,
      '--launcher=linux',
      '--isolation=filesystem/linux',
      `--cgroups_root=mesos_postgres_${process.pid}_${n}`,
      ...more,
    )
  const startAgent = async (n: number): Promise<void> => {
    agents.set(n, await launchAgent(n))
    await agents.get(n)!.says(/registered with the master/)
  }
  /** Ends an agent with its tasks. The next one in its directory gets a new id. */
  const cleanUpAgent = async (n: number): Promise<void> => {
    agents.get(n)!.kill('SIGTERM')
    await agents.get(n)!.exited
    await (await launchAgent(n, '--recover=cleanup')).exited
  }
  const mesos = async (...args: string[]): Promise<string> => {
    const command = cluster.command('mesos', [...args, `--master=${cluster.address}`])
    await command.exited
    if (command.exit?.code === 0) return command.stdout
    throw new Error(`mesos ${args.join(' ')} failed:\n${command.output}`)
  }
  const deploy = (service: string, memory: string, size: string): Promise<string> => {
    writeFileSync(
      at('shop/compose.yaml'),
      `services:
  ${service}:
    command: [sh, ${at('postgres.sh')}]
    user: postgres
    stop_grace_period: 3s
    volumes: ["dbdata:/mnt"]
    deploy: {resources: {limits: {memory: ${memory}}}}
volumes:
  dbdata: {driver_opts: {size: ${size}}}\n`,
    )
    return mesos('deploy', at('shop/compose.yaml'), '--yes', '--timeout=3mins')
  }
  const volumes = async (): Promise<unknown> => JSON.parse(await mesos('volume', 'list', '--json'))

  /** The socket directories of the servers that accept a statement. */
  const servers = async (sql = 'select 1'): Promise<string[]> => {
    const all = readdirSync(at('sockets')).map(name => at(`sockets/${name}`))
    const open = all.filter(each => existsSync(`${each}/.s.PGSQL.5432`))
    const answers = await Promise.all(open.map(each => query(each, sql)))
    return open.filter((_, i) => answers[i] !== undefined)
  }
  const acknowledged: number[] = []
  const stop = new AbortController()
  const write = async (): Promise<void> => {
    for (let id = 1; !stop.signal.aborted; id++) {
      if ((await servers(`insert into orders values (${id})`)).length > 0) acknowledged.push(id)
      await sleep(200)
    }
  }
  const verify = async (step: string): Promise<void> => {
    const before = acknowledged.length
    await until(() => acknowledged.length > before + 1, `writes after ${step}`, STEP_TIMEOUT_MS)
    const expected = [...acknowledged]
    const [server = '', ...others] = await servers('table orders')
    const rows = new Set((await query(server, 'table orders'))?.split('\n').map(Number))
    const lost = expected.filter(id => !rows.has(id))
    t.same({ lost, others }, { lost: [], others: [] }, `${expected.length} rows after ${step}`)
  }
  const untilServers = (count: number): Promise<void> =>
    until(async () => (await servers()).length === count, `${count} servers`, STEP_TIMEOUT_MS)

  let writing = Promise.resolve()
  try {
    await cluster.startMaster()
    await startAgent(0)
    cluster.command('mesos-marathon', [
      `--master=${cluster.address}`,
      '--ip=127.0.0.1',
      '--hostname=127.0.0.1',
      `--port=${marathon}`,
      `--work_dir=${at('marathon')}`,
      '--mesos_role=shop',
    ])
    await until(async () => (await cluster.state()).frameworks.length > 0, 'the scheduler runs')
    await deploy('db', '256M', '200m')
    await untilServers(1)
    await servers('create table orders (id int primary key)')
    writing = write()
    await verify('the start')

    await deploy('postgres', '256M', '200m')
    await verify('a rename')

    await deploy('postgres', '384M', '300m')
    await verify('a resize')
    t.match(await volumes(), [{ name: '/shop/dbdata', amounts: { disk: 300 } }])

    await mesos('rollback', 'shop', '--yes')
    await verify('a rollback')

    await mesos('service', 'scale', '/shop/postgres', '2')
    await untilServers(2)
    await mesos('service', 'scale', '/shop/postgres', '1')
    await untilServers(1)
    const [server = ''] = await servers()
    const pidFile = await query(server, "select pg_read_file('postmaster.pid')")
    process.kill(Number.parseInt(pidFile ?? '', 10), 'SIGKILL')
    await verify('scaling up and down, and a crash')

    await cleanUpAgent(0)
    await startAgent(0)
    await verify('an agent restart with a new id')

    await startAgent(1)
    await t.rejects(mesos('volume', 'backup', 'dbdata@0', at('b.tar')), /scale \/shop\/postgres 0/)
    await mesos('service', 'scale', '/shop/postgres', '0')
    const move = `"$0" dist/mesos.js volume backup dbdata@0 "$1" |
      "$0" dist/mesos.js volume restore dbdata@0 --agent=host1 "$1"`
    await run('sh', ['-c', move, process.execPath, `--master=${cluster.address}`])
    await mesos('service', 'scale', '/shop/postgres', '1')
    await verify('a move by backup and restore')
    const list = await mesos('volume', 'list')
    t.match(list, /host1 .* \/shop\/dbdata@0 .* \/shop\/postgres +in-use$/m)
    const [, kept = ''] = /^(\S+) +host0 .* \/shop\/dbdata .* unused +available$/m.exec(list) ?? []
    t.match(await mesos('volume', 'destroy', kept, '--yes'), /is destroyed/)
    await verify('destroying the former volume')
  } finally {
    stop.abort()
    await writing
    for (const n of agents.keys()) await cleanUpAgent(n)
    t.same(await cluster.stop(), [], 'no process is left')
  }
})
