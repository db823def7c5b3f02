// Three teams on one agent: a database that keeps its data, a batch system that takes what is left, and a team whose guaranteed part is lent
// to the batch system until the team wants it.

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { whyMissing } from './debian.ts'
import { realCluster, until } from './real-cluster.ts'

const PROGRAMS = ['/usr/sbin/mariadbd', '/usr/bin/mariadb-install-db', '/usr/bin/mariadb']
const packages = ['mariadb-server-core', 'mariadb-client-core']
const why = whyMissing('MariaDB', packages, () => PROGRAMS.every(path => existsSync(path)))

t.test('a shared cluster', { skip: why ?? false }, async t => {
  const real = realCluster(t)
  await real.startMaster()
  const [port] = await freePorts(1)
  mkdirSync(join(real.dir, 'agent'))
  // The guard of a killed agent's tasks ends after the recovery timeout, which has to be over before this test is.
  const startAgent = async () => {
    const agent = real.command('mesos-agent', [
      '--ip=127.0.0.1',
      `--port=${port}`,
      `--master=${real.address}`,
      `--work_dir=${real.dir}/agent`,
      `--runtime_dir=${real.dir}/agent-run`,
      '--resources=cpus:4;mem:4096;disk:10000',
      '--launcher=posix',
      '--recovery_timeout=5secs',
    ])
    await agent.says(/registered with the master/)
    return agent
  }
  const agent = await startAgent()
  const team = (name: string) => real.command('examples/shared-cluster/main', [real.address, name])
  const data = join(real.dir, 'agent', 'volumes', 'roles', 'db', 'mariadb')
  const sql = (text: string): string =>
    spawnSync(
      'mariadb',
      ['--no-defaults', '-uroot', `--socket=${data}/mariadb.sock`, '-N', '-e', text],
      { encoding: 'utf8' },
    ).stdout.trim()
  const answers = (text: string, answer: string) =>
    until(() => sql(text) === answer, `${text}: ${answer}`, 60_000)

  const quota = real.command('mesos', [
    'quota',
    'web',
    '--guarantee=cpus:2;mem:512',
    `--master=${real.address}`,
  ])
  await quota.exited
  t.equal(quota.exit?.code, 0, quota.output)

  const database = team('db')
  await database.says(/TASK_RUNNING/, 60_000)
  await answers('select 1', '1')
  sql('create database shop; create table shop.orders (n int); insert into shop.orders values (42)')
  agent.kill('SIGKILL')
  await agent.exited
  await startAgent()
  await answers('select n from shop.orders', '42')
  database.kill('SIGTERM')
  await database.exited
  await until(() => sql('select 1') === '', 'the database has ended with its framework', 60_000)
  const again = team('db')
  await answers('select n from shop.orders', '42')

  // 3.5 CPUs are left, of which 2 are guaranteed to others who sleep.
  const batch = team('batch')
  await batch.says(/^1[1-4] run/m, 60_000)
  const web = team('web')
  await web.says(/^8 run/m, 60_000)
  t.match(batch.output, /taken back: Role 'web' reclaimed its quota guarantee/)
  t.equal(sql('select n from shop.orders'), '42', 'whoever has a reservation notices nothing')

  // A database outlives its agent, so it has to end before the agent does.
  for (const command of [again, batch, web]) command.kill('SIGTERM')
  await until(async () => (await real.state()).frameworks.length === 0, 'all teams have left')
  await until(() => sql('select 1') === '', 'the database has ended', 60_000)
})
