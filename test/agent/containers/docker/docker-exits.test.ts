// Killing Docker containers and polling their exit status, while Docker refuses or fails.

import t, { type Test } from 'tap'
import { DockerExits } from '../../../../src/agent/containers/docker/docker-exits.ts'
import { silentLogger } from '../../../../src/base/log.ts'
import { GOOD, BAD, inspected, container } from './fakes.ts'
import { stateOf } from '../../fake-host.ts'

function ending(t: Test) {
  const all = container(t)
  const { docker, queries, clock } = all
  const agent = { isClosed: false }
  const isClosed = (): boolean => agent.isClosed
  const options = { docker: docker as never, queries, clock, log: silentLogger, isClosed }
  return { ...all, agent, ends: new DockerExits(options) }
}

t.test('a signal is retried with backoff while Docker refuses it', async t => {
  const { ends, known, docker, clock, moments, machine } = ending(t)
  docker.answer = () => BAD
  ends.kill(known, 'SIGTERM')
  ends.kill(known, 'SIGTERM')
  t.strictSame(docker.asked[0]!.options, { timeoutMs: 10_000 })
  await clock.advance(20_000)
  t.strictSame(moments(), [0, 200, 600, 1_400, 3_000, 6_200, 11_200, 16_200])
  t.strictSame(machine.signals(), [], 'only a kill goes past Docker')
  ends.kill(known, 'SIGKILL')
  await clock.advance(0)
  t.strictSame(machine.signals(), ['SIGKILL first'])
})

for (const why of ['has ended', 'is gone', 'has no agent', 'is unknown'] as const) {
  t.test(`a refused signal for a container that ${why}`, async t => {
    const { ends, known, docker, clock, moments, machine, agent, first } = ending(t)
    docker.answer = words =>
      words.startsWith('kill') ? BAD : { ...GOOD, stdout: inspected({ Running: false }) }
    const its = why === 'is unknown' ? { ...known, firstStart: undefined } : known
    if (why === 'has ended') await ends.of(its, 0)
    if (why === 'is gone') machine.remove(first)
    agent.isClosed = why === 'has no agent'
    ends.kill(its, 'SIGTERM')
    await clock.advance(200)
    t.strictSame(moments('kill'), why === 'is unknown' ? [0, 200] : [0])
  })
}

t.test('the exit status is polled until it is known or the agent shuts down', async t => {
  const { ends, known, docker, clock, moments, agent } = ending(t)
  docker.answer = () => ({ ...GOOD, stdout: inspected() })
  const running = ends.of(known, 0)
  await clock.advance(12_000)
  t.strictSame(moments(), [0, 200, 600, 1_400, 3_000, 6_200, 11_200])
  agent.isClosed = true
  await clock.advance(60_000)
  t.strictSame([moments(), await stateOf(running)], [[], 'pending'])

  const full = inspected({ Running: false, ExitCode: 137, OOMKilled: true })
  docker.answer = () => ({ ...GOOD, stdout: full })
  agent.isClosed = false
  const late = ends.of(known, 0)
  agent.isClosed = true
  t.equal(await stateOf(late), 'pending', 'the answer comes after the end of the agent')
  agent.isClosed = false
  t.equal(await stateOf(ends.of(known, 0)), 137 << 8, 'a known cause needs no second look')
  docker.answer = () => ({ ...GOOD, stdout: inspected({ Running: false, ExitCode: 1 }) })
  const failed = { ...known, limitation: undefined }
  t.strictSame([await stateOf(ends.of(failed, 0)), failed.limitation], [1 << 8, undefined])
})
