// Processes that outlive an agent must leave the cgroup of its systemd service. A plain cgroup
// stands in for the service.

import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { GUARD } from '../../../../src/agent/containers/guard/guard-script.ts'
import {
  serviceCgroups,
  outsideService,
  createEscapeCgroups,
} from '../../../../src/agent/machine/processes/systemd-escape.ts'
import { silentLogger } from '../../../../src/base/log.ts'
import { HIERARCHY, isUnified, place, skip, until } from '../../containers.ts'

const V1_MOUNTS = `30 24 0:26 / /sys/fs/cgroup ro,nosuid - tmpfs tmpfs ro
31 30 0:27 / /sys/fs/cgroup/systemd rw,nosuid shared:11 - cgroup cgroup rw,xattr,name=systemd
32 30 0:28 / /sys/fs/cgroup/memory rw,nosuid shared:12 - cgroup cgroup rw,memory
`
const V2_MOUNT = '33 30 0:29 / /sys/fs/cgroup/unified rw,nosuid shared:13 - cgroup2 cgroup2 rw\n'
const SERVICE = '/system.slice/mesos-agent.service'

t.test('the cgroups in which systemd tracks a service are found', async t => {
  const v1 = { version: 1, group: SERVICE, mount: '/sys/fs/cgroup/systemd' }
  const v2 = { version: 2, group: SERVICE, mount: '/sys/fs/cgroup/unified' }
  const own = `4:memory:${SERVICE}\n1:name=systemd:${SERVICE}\n`
  const init = '4:memory:/\n1:name=systemd:/init.scope\n'
  t.strictSame(serviceCgroups(own, init, V1_MOUNTS), [v1], 'v1')
  t.strictSame(serviceCgroups(`0::${SERVICE}\n`, '0::/init.scope\n', V2_MOUNT), [v2], 'v2')
  t.strictSame(
    serviceCgroups(`${own}0::${SERVICE}\n`, `${init}0::/init.scope\n`, V1_MOUNTS + V2_MOUNT),
    [v1, v2],
    'hybrid: both',
  )
})

t.test('an agent without a service manager stays where it is', async t => {
  t.strictSame(serviceCgroups('1:name=systemd:/\n0::/\n', '', V1_MOUNTS + V2_MOUNT), [])
  const inDocker = '1:name=systemd:/docker/1f\n'
  t.strictSame(serviceCgroups(inDocker, inDocker, V1_MOUNTS), [], 'in a container of its own')
  const part = V1_MOUNTS.replaceAll(' / /sys', ' /docker/1f /sys')
  t.strictSame(serviceCgroups(inDocker, '', part), [], 'where only a part is mounted')
  t.strictSame(serviceCgroups('', '', ''), [], 'without control groups')
  t.strictSame(outsideService([], ['sleep', '1']), ['sleep', '1'])
})

/** Puts this process into a group of its own, as systemd does with a service, until the test ends. */
function becomeService(test: Test): string {
  const top = isUnified ? HIERARCHY : `${HIERARCHY}/systemd`
  const name = `/mesos-test-${process.pid}.service`
  mkdirSync(top + name)
  writeFileSync(`${top}${name}/cgroup.procs`, String(process.pid))
  test.teardown(() => {
    writeFileSync(`${top}/cgroup.procs`, String(process.pid))
    rmdirSync(top + name)
  })
  return name
}

const isFollowed = isUnified || existsSync(`${HIERARCHY}/systemd/tasks`)
const skipHere = isFollowed ? skip : { skip: 'no hierarchy of control groups follows services' }

/** Processes in a group, with their command lines. */
function programsIn(group: string): string[] {
  return readdirSync('/proc')
    .filter(name => /^\d/.test(name))
    .flatMap(pid => {
      try {
        const isIn = readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(`:${group}\n`)
        return isIn ? [readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ')] : []
      } catch {
        return []
      }
    })
}

t.test("only the agent and its cgroup shell are in its service's cgroup", skipHere, async t => {
  const service = becomeService(t)
  const logger = '--container_logger=org_apache_mesos_LogrotateContainerLogger'
  const { processes, spec, text } = await place(t, 'cgroups/cpu,namespaces/pid', logger)
  const { pid, exited } = await processes.launch(spec('echo started; sleep 60 & wait'))
  await until(() => text('stdout') === 'started\n', 'the container runs')
  const left = programsIn(service)
  t.equal(left.filter(line => line === '/bin/sh -s mesos-cgroups ').length, 1)
  t.equal(left.length, 2, `only this process and its cgroup shell: ${left.join('; ')}`)
  processes.killTree(pid, 'SIGKILL')
  await exited
})

t.test('with --no-systemd_enable_support nothing leaves the cgroup', skipHere, async t => {
  becomeService(t)
  const wanted = { isEnabled: false, root: `mesos_test_${process.pid}`, log: silentLogger }
  t.strictSame(createEscapeCgroups(wanted), [])
})

t.test('the guard moves to the nearest ancestor cgroup that accepts it', async t => {
  // Writing to a directory fails, as writing to a group does that hands down controllers.
  const top = t.testdir({
    'cgroup.procs': '',
    a: { 'cgroup.procs': {}, b: { 'outlives.agent': {} } },
    run: { guards: {} },
  })
  writeFileSync(`${top}/lease`, `1 1\n${top}/a/b/outlives.agent\n`)
  const args = [`${top}/run`, randomBytes(12).toString('hex'), `${top}/lease`, '0']
  execFileSync('/bin/sh', ['-c', GUARD, 'mesos-guard', ...args], { input: '' })
  t.equal(readFileSync(`${top}/cgroup.procs`, 'utf8'), '0\n')
  t.notOk(existsSync(`${top}/a/b/outlives.agent`))
})

t.test('the guard handles paths with spaces', async t => {
  const token = randomBytes(12).toString('hex')
  const top = t.testdir({
    my: { 'other file': '' },
    'my run': { guards: {}, containers: { a: {} } },
    'my root': {},
  })
  writeFileSync(`${top}/my run/containers/a/cgroups`, `${token}\n${top}/my root/a\n`)
  writeFileSync(`${top}/lease`, `1 1\n${top}/my root\n`)
  const args = [`${top}/my run`, token, `${top}/lease`, '0']
  execFileSync('/bin/sh', ['-c', GUARD, 'mesos-guard', ...args], { input: '', cwd: top })
  t.strictSame(readdirSync(top).toSorted(), ['my', 'my run'])
  t.strictSame(readdirSync(`${top}/my run/containers`), [])
})
