// The mesos-master process.

import { existsSync, readdirSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { parseFlags } from '../../../src/base/flags.ts'
import { masterCommand } from '../../../src/cli/servers/master.ts'
import { listen } from '../../agent/web-servers.ts'
import { directory } from '../log/logs.ts'
import { running, until } from '../daemons.ts'

/** The address of a server that never answers. */
const silent = async (t: Test) => `127.0.0.1:${await listen(t, createServer())}`

t.test('the registry and the saved task output are stored in work_dir', async t => {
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

t.test('an in-memory master leaves work_dir empty, and applies firewall rules', async t => {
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

t.test('one master of three does not become leader alone', async t => {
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

function flagsOf(...argv: readonly string[]) {
  const parsed = parseFlags(masterCommand.flags, { argv, env: {}, readFile: () => '' })
  if (!parsed.ok) throw new Error(parsed.errors.join('\n'))
  return parsed.values
}

t.test('invalid flag combinations are rejected', async t => {
  const errors = (...argv: readonly string[]) => masterCommand.check!(flagsOf(...argv), [])
  const disk = '--work_dir=/x'
  const three = '--masters=a:1,b:1,c:1'
  const zk = '--zk=zk://z:1/m'
  const quorum = (said: number, size: number, majority: number) =>
    `Flag '--quorum': ${said} is invalid for ${size} masters; it must be from ${majority} (the default) to ${size}.`
  const both = "Flags '--zk' and '--masters' are mutually exclusive."
  const needed =
    "Flag '--quorum' is required with '--zk': more than half of all masters, for example '--quorum=2' for three."
  for (const [argv, ...expected] of [
    [[disk]],
    [['--registry=in_memory']],
    [['--registry=in_memory', zk]],
    [[disk, '--quorum=1']],
    [[disk, '--quorum=2'], quorum(2, 1, 1)],
    [[disk, three, '--quorum=1'], quorum(1, 3, 2)],
    [[disk, three, '--quorum=2']],
    [[disk, three, '--quorum=3']],
    [[disk, three, '--quorum=4'], quorum(4, 3, 2)],
    [[disk, zk, '--quorum=7']],
    [[disk, zk], needed],
    [[disk, zk, three], both, needed],
  ] as const) {
    t.strictSame(errors(...argv), expected, argv.join(' '))
  }
  t.match(errors(), [/^Flag '--work_dir' is required/])
  t.match(errors('--registry=in_memory', three), [
    /'--masters' requires '--registry=replicated_log'/,
  ])
})
