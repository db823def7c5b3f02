// The runtime of a real process: its address, and what it takes from the machine and the environment.

import { readFileSync } from 'node:fs'
import { availableParallelism, totalmem } from 'node:os'
import t, { type Test } from 'tap'
import { parseRecording } from '../../src/actors/record/recorder.ts'
import { systemRuntime, type SystemRuntimeOptions } from '../../src/actors/system-runtime.ts'
import { silentLogger } from '../../src/base/log.ts'
import { Probe } from './probe.ts'

const listen = { ip: '127.0.0.1', port: 0 }

async function start(t: Test, options: Partial<SystemRuntimeOptions> = {}) {
  const runtime = await systemRuntime({ log: silentLogger, ...options })
  t.teardown(() => runtime.shutdown())
  return runtime
}

t.test('a process has the address at which others reach it', async t => {
  const address = async (more?: object) =>
    (await start(t, more && { listen: { ...listen, ...more } })).address
  t.match(await address({}), /^127\.0\.0\.1:[1-9]\d+$/)
  t.equal(await address({ advertiseHost: 'h.example', advertisePort: 7 }), 'h.example:7')
  t.match(await address({ advertiseHost: 'h.example' }), /^h\.example:[1-9]\d+$/)
  t.equal(await address({ advertisePort: 7 }), '127.0.0.1:7')
  const inside = [await address(), await address()]
  t.match(inside, [/^nat-[0-9a-f]{8}-[0-9a-f]{4}:0$/, /^nat-/], 'or a name, if it does not listen')
  t.not(inside[0], inside[1])
})

t.test('a process exports metrics of its host and its HTTP server', async t => {
  const { address } = await start(t, { listen })
  const stats = await (await fetch(`http://${address}/system/stats.json`)).json()
  t.match(stats, {
    cpus_total: availableParallelism(),
    load_1min: Number,
    load_5min: Number,
    load_15min: Number,
    mem_total_bytes: totalmem(),
    mem_free_bytes: Number,
  })
  const { mem_free_bytes: free } = stats as { mem_free_bytes: number }
  t.ok(free > 0 && free < totalmem())
  const metrics = await (await fetch(`http://${address}/metrics/snapshot`)).json()
  t.match(metrics, { 'actors/http/connections': Number, 'system/cpus_total': Number })
})

t.test('the environment names the actors to record', async t => {
  const dir = t.testdir()
  Object.assign(process.env, { LIBPROCESS_RECORD: 'x', LIBPROCESS_RECORD_DIR: dir })
  const runtime = await start(t)
  delete process.env['LIBPROCESS_RECORD']
  delete process.env['LIBPROCESS_RECORD_DIR']
  runtime.spawn(new Probe(), 'other')
  const self = runtime.spawn(new Probe(), 'x')
  const ended = runtime.wait(self)
  runtime.terminate(self, { drain: true })
  await ended
  t.equal(parseRecording(readFileSync(`${dir}/${self}.record`)).self, self)
})

t.test('the profiler is on only if the environment says so', async t => {
  for (const [value, isOn] of [
    ['true', true],
    ['0', false],
    ['', false],
  ] as const) {
    process.env['LIBPROCESS_ENABLE_PROFILER'] = value
    const runtime = await start(t)
    delete process.env['LIBPROCESS_ENABLE_PROFILER']
    const request = { method: 'GET', path: '/profiler/stop', headers: {}, body: new Uint8Array() }
    const { body } = await runtime.http({ ...request, query: new URLSearchParams() })
    t.match(body, isOn ? 'Profiler is not running.' : 'The profiler is not enabled', value)
  }
})
