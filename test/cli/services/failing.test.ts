// Failing deployments and their recovery, against the real scheduler in virtual time.

import t, { type Test } from 'tap'
import * as change from '../../../src/cli/services/change.ts'
import { deployCommand } from '../../../src/cli/services/deploy.ts'
import { definitionOf } from '../../../src/cli/services/differences.ts'
import { listCommand } from '../../../src/cli/services/list.ts'
import { rollbackCommand } from '../../../src/cli/services/rollback.ts'
import { scheduler } from './scheduler.ts'

const CRASH = { durationMs: 1_500, exitCode: 3, stderr: 'no config\n' }

async function shop(t: Test) {
  const broken = new Set(['bad-1', 'bad-2'])
  const found = await scheduler(t, { program: command => (broken.has(command) ? CRASH : {}) })
  const deploy = (command: string, more = '', ...flags: string[]) => {
    found.write(`name: shop\nservices:\n  web: {command: ${command}, ${more}}\n`)
    return found.outcome(deployCommand, found.path, '--yes', ...flags)
  }
  return { ...found, broken, deploy }
}

t.test('a first deployment that crashes fails, also when repeated', async t => {
  const { deploy, broken } = await shop(t)
  t.match(await deploy('bad-1'), {
    status: 1,
    out: /^\+ [^\n]+\n$/,
    err: /web is failing: .*status 3\nLast stderr of \/shop\/web:\n {4}no config\nFailed\.[^]*'mesos down shop'/,
  })
  t.match(await deploy('bad-1'), { status: 1, out: /is unchanged, but[^]*web: failing: / })
  t.match(await deploy('bad-1', '', '--no-wait'), { status: 1 })
  broken.clear()
  t.match(await deploy('bad-1'), { status: 0, out: /Done\.\n$/ }, 'the cause was outside the file')
})

t.test('a failing deployment is listed, and replaced without --force', async t => {
  const { deploy, run } = await shop(t)
  await deploy('good')
  t.match(await deploy('bad-1'), {
    status: 1,
    err: /Failed\. Deployment \S+ continues in the background\. .*'mesos rollback shop'/,
  })
  t.match(await run(listCommand), /good \(1 running\) → bad-1 \(\d running\) +- +failing: /)
  const fixed = { status: 0, out: /! This replaces the unfinished deployment[^]*Done\.\n$/ }
  t.match(await deploy('better'), fixed)
})

t.test('a slow deployment is replaced only with --force', async t => {
  const { deploy } = await shop(t)
  await deploy('good')
  const stalled = {
    code: 'timeout',
    message: /no progress for 5 minutes\. Deployment \S+ continues/,
  }
  await t.rejects(deploy('large', 'cpus: 9999'), {
    ...stalled,
    hint: /with '--force'.*mesos rollback shop/,
  })
  await t.rejects(deploy('better'), { code: 'conflict' })
  t.match(await deploy('better', '', '--dry_run'), { status: 0, err: /requires '--force'/ })
  t.match(await deploy('better', '', '--force'), { status: 0 })
})

for (const order of ['start-first', 'stop-first']) {
  for (const [command, ...argv] of [
    [rollbackCommand, 'shop', '--yes'],
    [change.rollbackCommand, 'web'],
  ] as const) {
    t.test(`${command.name} skips versions that failed, ${order}`, async t => {
      const { deploy, outcome, run } = await shop(t)
      const more = `deploy: {update_config: {order: ${order}}}`
      for (const program of ['good', 'bad-1', 'bad-2']) await deploy(program, more)
      const ended = await outcome(command as typeof change.rollbackCommand, ...argv)
      t.match(ended, { status: 0, err: /^note: Skipping version \S+: the instances of / })
      t.match(await run(listCommand), /1\/1 +good +- +running/)
    })
  }
}

t.test('an automatic rollback is reported, and a rollback after it changes nothing', async t => {
  const { deploy, run } = await shop(t)
  await deploy('older')
  await deploy('good')
  t.match(await deploy('bad-1', 'deploy: {update_config: {failure_action: rollback}}'), {
    status: 1,
    err: /rolled back to its previous definition, which is running[^]*no config\nThe deployment failed/,
  })
  t.match(await run(rollbackCommand, 'shop', '--yes'), /^\/shop is already at version /)
  t.match(await run(listCommand), /1\/1 +good +- +running/)
})

t.test('an unchanged file has an empty plan, whatever the instance count', async t => {
  const { deploy, run } = await shop(t)
  const unchanged = { status: 0, out: /^\/shop is up to date with \S+\.\n$/ }
  await deploy('good')
  await run(change.scaleCommand, 'web', '3')
  t.match(await deploy('good'), unchanged)
  await run(change.scaleCommand, 'web', '0')
  t.match(await deploy('good'), { out: /is scaled to 0\. .*service scale \/shop\/web 1\n$/ })
  await run(change.scaleCommand, 'web', '3')
  const changed = await deploy('good', 'deploy: {update_config: {order: stop-first}}')
  t.match(changed, { status: 0, out: /update without a restart\n +upgradeStrategy/ })
  await deploy('good', 'deploy: {mode: global}')
  t.match(await deploy('good', 'deploy: {mode: global}'), unchanged)
})

for (const [command, ...argv] of [
  [rollbackCommand, 'shop', '--yes'],
  [change.rollbackCommand, 'web'],
] as const) {
  const rollback = command as typeof change.rollbackCommand
  t.test(`${command.name} undoes the release, not a restart or scaling`, async t => {
    const { bed, deploy, outcome, run } = await shop(t)
    const more = 'ports: ["8080:80"], healthcheck: {test: "true"}, environment: {A: b}'
    const definition = async () => {
      const { app } = await bed.json<{ app: Record<string, unknown> }>('GET', '/v2/apps/shop/web')
      return definitionOf(app)
    }
    await deploy('first', more)
    const first = await definition()
    await deploy('second', 'user: other, labels: [a=b]')
    await run(change.restartCommand, 'web')
    await run(change.scaleCommand, 'web', '3')
    t.match(await outcome(rollback, ...argv), { status: 0 })
    t.strictSame(await definition(), { ...first, instances: 3 })
    await deploy('third', 'scale: 2')
    await run(change.restartCommand, 'web')
    await run(rollback, ...argv)
    t.match(await run(listCommand), /3\/3 +first /, 'the release had changed the number')
  })

  t.test(`${command.name} undoes scaling if there is no other release`, async t => {
    const { deploy, outcome, run } = await shop(t)
    await deploy('first')
    await run(change.scaleCommand, 'web', '3')
    t.match(await outcome(rollback, ...argv), { status: 0, err: /no other working release/ })
    t.match(await run(listCommand), /1\/1 +first /)
  })
}

t.test('a rollback skips a failed definition also where it had no instances', async t => {
  const { deploy, outcome, run } = await shop(t)
  await deploy('good')
  await run(change.scaleCommand, 'web', '0')
  await deploy('bad-1')
  await outcome(change.scaleCommand, 'web', '1')
  for (const round of [1, 2]) {
    await outcome(rollbackCommand, 'shop', '--yes').catch(() => undefined)
    t.notMatch(await run(listCommand), /bad-1/, `rollback ${round}`)
  }
})

t.test('an update that has no room on the suitable agents is refused', async t => {
  const { deploy, bed } = await shop(t)
  const [excluded] = bed.cluster.agents[0]!.address.split(':')
  const placement = `{max_replicas_per_node: 1, constraints: [node.hostname != ${excluded}]}`
  const more = (order: string) =>
    `deploy: {placement: ${placement}, update_config: {order: ${order}}}`
  const advice = /compose\.yaml:3: services\.web needs 'deploy\.update_config\.order: stop-first'/
  t.match(await deploy('one', more('start-first')), { status: 0, err: advice })
  await t.rejects(deploy('two', more('start-first')), { message: advice })
  t.match(await deploy('two', more('stop-first')), { status: 0 })
})

t.test('a rollback skips a release that never started', async t => {
  const { deploy, outcome, bed } = await shop(t)
  await deploy('good')
  await deploy('huge', 'mem_reservation: 900g', '--no-wait')
  await deploy('better', '', '--force')
  t.match(await outcome(rollbackCommand, 'shop', '--yes'), {
    status: 0,
    err: /no instance of \/shop\/web started/,
  })
  t.match(await bed.app('/shop/web'), { cmd: 'good' })
})

t.test('a scheduler that lost its state starts no second copy without --force', async t => {
  const { deploy, bed } = await shop(t)
  await deploy('good')
  bed.kill()
  bed.tables.clear()
  bed.start()
  await bed.advance(10_000)
  await t.rejects(deploy('good'), { message: /still runs under the disconnected framework/ })
  t.match(await deploy('good', '', '--force'), { status: 0 })
})
