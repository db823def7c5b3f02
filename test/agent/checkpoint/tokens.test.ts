// Executor tokens stay valid after an agent restart, even if the cluster secret has changed.

import { createHmac } from 'node:crypto'
import t from 'tap'
import { deriveToken, executorPrincipal } from '../../../src/actors/trust/shared-secret.ts'
import { clusterTokens, jwtTokens } from '../../../src/agent/executors/tokens.ts'
import { Checkpoints } from '../../../src/agent/checkpoint/checkpoints.ts'
import { toLine } from '../../../src/agent/checkpoint/lines.ts'
import { recoverTokens } from '../../../src/agent/checkpoint/tokens.ts'
import { MemoryCheckpoints } from '../../../src/sim/memory-checkpoints.ts'
import { World } from '../../../src/sim/world.ts'
import { collectingLogger } from '../../../src/base/log.ts'

const [FIRST, SECOND] = ['1'.repeat(32), '2'.repeat(32)]
const CUSTOM = executorPrincipal('F', 'custom')

async function scene() {
  const disk = new MemoryCheckpoints()
  const { clock } = new World({ log: collectingLogger() })
  const checkpoints = new Checkpoints({ disk, workDir: '/w', clock, log: collectingLogger() })
  await checkpoints.agent({
    id: { value: 'S0' },
    hostname: 'here',
    port: 5051,
    resources: [],
    attributes: [],
  })
  const run = { agentId: 'S0', frameworkId: 'F', executorId: 'custom', containerId: 'C1' }
  return { disk, checkpoints, run }
}

t.test('a token stays valid under a new secret until its executor exits', async t => {
  const { disk, checkpoints, run } = await scene()
  const token = deriveToken(FIRST, CUSTOM)
  await checkpoints.token(run, token)
  const found = () =>
    recoverTokens({ disk, workDir: '/w', secrets: [SECOND], warn: text => t.fail(text) })
  t.strictSame([...(await found())], [[CUSTOM, [token]]])
  t.strictSame([...(await found())], [[CUSTOM, [token]]])
  await checkpoints.executorEnded(run)
  t.strictSame([...(await found())], [])
})

t.test('recovers executors whose tokens were not checkpointed', async t => {
  const { disk } = await scene()
  const executors = '/w/meta/slaves/S0/frameworks/F/executors'
  const record = (kind: string) =>
    toLine({ kind, info: { executor_id: { value: kind } }, launched_for: 't' })
  await disk.write(`${executors}/custom/runs/C1/executor.info`, record('custom'))
  await disk.write(`${executors}/default/runs/C2/executor.info`, record('default'))
  await disk.write(`${executors}/task/runs/C3/tasks/task/task.info`, 'of a command')
  await disk.write(`${executors}/torn/runs/C4/executor.info`, 'damaged')
  const warnings: string[] = []
  const warn = (text: string) => void warnings.push(text)
  const custom = async (secrets: readonly string[]) =>
    (await recoverTokens({ disk, workDir: '/w', secrets, warn })).get(CUSTOM)
  const made = [FIRST, SECOND].map(secret => deriveToken(secret, CUSTOM))
  t.strictSame(await custom([FIRST, SECOND]), made, 'either secret may have been theirs')
  t.strictSame(await custom([SECOND]), made, 'and it is written down now')
  const written = [...disk.files.keys()].filter(path => path.endsWith('/executor.token'))
  t.strictSame(written, [`${executors}/custom/runs/C1/executor.token`])
  warnings.length = 0
  await disk.write(`${executors}/custom/runs/C1/executor.token`, 'damaged')
  t.strictSame(await custom([SECOND]), [])
  t.strictSame(
    warnings.map(text => /executors\/(\w+)\/runs\/C\d cannot be recovered/.exec(text)?.[1]),
    ['custom', 'torn'],
  )
})

t.test('an agent with nothing to recover', async t => {
  const disk = new MemoryCheckpoints()
  t.equal(
    (await recoverTokens({ disk, workDir: '/w', secrets: [FIRST], warn: text => t.fail(text) }))
      .size,
    0,
  )
})

t.test('a JWT is valid for one run of one executor', async t => {
  const tokens = jwtTokens(Buffer.from(FIRST), true, () => [])
  const executor = { frameworkId: 'F', executorId: 'E', containerId: 'C' }
  const token = tokens.make(executor)
  const check = (given: string, more = {}) => tokens.check(given, { ...executor, ...more }, 0)
  t.equal(check(token), 'valid')
  t.equal(check(token, { containerId: 'D' }), 'other')
  t.equal(check(token, { executorId: 'D' }), 'other')
  t.equal(check(token, { frameworkId: 'D' }), 'other')
  const [head, , signature] = token.split('.')
  const claims = Buffer.from('{"fid":"F","eid":"D","cid":"C"}').toString('base64url')
  t.equal(check(`${head}.${claims}.${signature}`), 'unknown', 'nobody can change it')
  t.equal(check(`${token}.`), 'unknown')
  t.equal(check(''), 'unknown')
  const stranger = jwtTokens(Buffer.from(SECOND), true, () => [])
  t.equal(check(stranger.make(executor)), 'unknown')
  t.equal(jwtTokens(Buffer.from(SECOND), true, () => [token]).check(token, executor, 0), 'valid')
  t.match(JSON.parse(Buffer.from(head!, 'base64url').toString()), { alg: 'HS256', typ: 'JWT' })
})

t.test('JWTs that others signed with the key', async t => {
  const key = Buffer.from(FIRST)
  const tokens = jwtTokens(key, true, () => [])
  const executor = { frameworkId: 'F', executorId: 'E', containerId: 'C' }
  const made = (head: object, claims: object): string => {
    const signed = [head, claims]
      .map(part => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.')
    return `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`
  }
  const claims = { fid: 'F', eid: 'E', cid: 'C' }
  const check = (given: string, nowMs = 5_000) => tokens.check(given, executor, nowMs)
  t.equal(check(made({ alg: 'HS256' }, claims)), 'valid')
  t.equal(check(made({ alg: 'HS256' }, { ...claims, exp: 5.001 })), 'valid')
  t.equal(check(made({ alg: 'HS256' }, { ...claims, exp: 5 })), 'unknown', 'it has expired')
  t.equal(check(made({ alg: 'none' }, claims)), 'unknown')
  t.equal(check(made({ alg: 'HS256' }, { fid: 'F', eid: 'E' })), 'unknown')
  t.equal(check(made({ alg: 'HS256' }, { ...claims, exp: 'never' })), 'unknown')
})

t.test('tokens derived from a secret identify their executor', t => {
  const tokens = clusterTokens([FIRST, SECOND], principal => (principal === CUSTOM ? ['old'] : []))
  const executor = { frameworkId: 'F', executorId: 'custom', containerId: 'C' }
  const other = { ...executor, executorId: 'other' }
  const check = (token: string, of = executor) => tokens.check(token, of, 0)
  t.equal(tokens.make(executor), deriveToken(FIRST, CUSTOM))
  t.strictSame(
    [FIRST, SECOND].map(secret => check(deriveToken(secret, CUSTOM))),
    ['valid', 'valid'],
  )
  t.strictSame([check('old'), check('old', other)], ['valid', 'unknown'])
  t.equal(check(tokens.make(other)), 'other')
  t.equal(check(deriveToken('3'.repeat(32), CUSTOM)), 'unknown')
  t.equal(check(''), 'unknown')
  t.ok(tokens.areNeeded)
  t.end()
})
