// The cgroup check at the agent's start, and stale cgroups, on the real kernel.

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import t from 'tap'
import type { Isolator } from '../../../../../src/agent/containers/isolators/isolator.ts'
import { CgroupTree } from '../../../../../src/agent/containers/launchers/linux/cgroup-tree.ts'
import { checkCgroups } from '../../../../../src/agent/containers/launchers/linux/preflight.ts'
import { IN_NAMESPACE } from './cgroup-namespace.ts'
import { groupAt, HIERARCHY, place, skip, skipV2, V2 } from '../../../containers.ts'
import { PretendedMachine, stateOf } from '../../../fake-host.ts'

const root = `mesos_test_rehearsal_${process.pid}`

t.test('a problem that would fail every launch fails the start', skip, async t => {
  const tree = CgroupTree.open({ hierarchy: HIERARCHY, root })
  const isolator = (missing: string): Isolator => ({
    name: 'cgroups/mem',
    controllers: ['memory'],
    prepare: ({ containerId }) => tree.of(containerId, 'memory').write(missing, '1'),
  })
  const start = (missing: string) => checkCgroups(tree, ['memory'], [isolator(missing)])
  await t.rejects(start('memory.memsw.no_such_file'), {
    message: /Failed to put a test container into cgroups: ENOENT.*memsw/,
    hint: /swapaccount=1/,
  })
  await t.rejects(start('memory.no_such_file'), { message: /ENOENT/, hint: /--isolation/ })
  for (const group of tree.roots(['memory'])) {
    t.ok(existsSync(group), group)
    t.notOk(existsSync(`${group}/agent.trial.${process.pid}`), 'nothing is left of the trial')
  }
  await checkCgroups(tree, ['memory'], [])
  for (const group of tree.roots(['memory'])) rmdirSync(group)
})

t.test('a stale cgroup is recreated', skip, async t => {
  const { root, run } = await place(t, 'cgroups/mem')
  const old = `${groupAt('memory', root)}/c1/old`
  mkdirSync(old, { recursive: true })
  t.match(await run('exit 3'), { how: /3/ })
  t.notOk(existsSync(old))
})

/** Enters the group `$1`, and runs the rest of the arguments where that group is the top of a hierarchy at `$2`. */
const INSIDE = `echo 0 >"$1/cgroup.procs" && shift && exec unshare --cgroup --mount sh -c '
  mount -t cgroup2 none "$1" && shift && "$@"' sh "$@"`

t.test('an agent in a container with cgroups v2 vacates its own cgroup', skipV2, async t => {
  const [controller] = readFileSync(`${V2}/cgroup.controllers`, 'utf8').trim().split(' ')
  if (!controller) {
    t.pass('no controller is in v2 here', { skip: true })
    return
  }
  const before = readFileSync(`${V2}/cgroup.subtree_control`, 'utf8').trim().split(' ')
  writeFileSync(`${V2}/cgroup.subtree_control`, `+${controller}`)
  const group = `${V2}/${root}`
  mkdirSync(group)
  const top = t.testdir()
  const words = [group, top, process.execPath, IN_NAMESPACE, top, controller]
  const { stdout, stderr } = spawnSync('sh', ['-c', INSIDE, 'sh', ...words], { encoding: 'utf8' })
  t.equal(stdout, 'ready\n', stderr)
  for (const inside of ['init', 'mesos', '']) rmdirSync(`${group}/${inside}`)
  if (!before.includes(controller)) writeFileSync(`${V2}/cgroup.subtree_control`, `-${controller}`)
})

const HANDED = 'cgroup.subtree_control'

t.test('the preflight check runs the cgroups isolators, and gives advice on failure', async t => {
  const { time, top } = new PretendedMachine(t, { joinFile: '' })
  const asked: unknown[] = []
  let [busy, joinFile] = [0, `${top}/joinFile`]
  const tree = { create: () => {}, joinFiles: () => [joinFile], remove: () => busy-- <= 0 }
  const trial = (...isolators: Isolator[]) =>
    checkCgroups(tree as unknown as CgroupTree, [], isolators)
  const noting = (name: Isolator['name']): Isolator => ({
    name,
    prepare: it => void asked.push([name, it]),
  })
  await trial(noting('cgroups/mem'), noting('posix/mem'), { name: 'cgroups/cpuset' } as Isolator)
  const containerId = `agent.trial.${process.pid}`
  const resources = { cpus: 0.1, memMb: 32 }
  t.strictSame(asked, [['cgroups/mem', { containerId, resources, limits: {} }]])
  t.equal(readFileSync(joinFile, 'utf8'), '0\n')

  const failing = (why: string) =>
    trial({ name: 'cgroups/mem', prepare: () => Promise.reject(new Error(why)) })
  await t.rejects(failing('memory.swap.max'), { code: 'not_permitted', hint: /swapaccount=1/ })
  await t.rejects(failing(`EBUSY ${HANDED}`), {
    code: 'not_permitted',
    hint: /^A cgroup that must be empty/,
  })
  mkdirSync((joinFile = `${top}/closed`))
  await t.rejects(trial(), { code: 'not_permitted', hint: /^Remove the isolator/ })

  for (const [tries, waitedMs] of [
    [2, 10],
    [Infinity, 500],
  ] as const) {
    busy = tries
    const ended = failing('x').catch(() => 'ended')
    await time.pass(waitedMs - 1)
    t.equal(await stateOf(ended), 'pending')
    await time.pass(1)
    t.equal(await stateOf(ended), 'ended')
  }
})
