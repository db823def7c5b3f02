// The farm's HTTP API, used by fetch and by the real worker script.

import { spawn } from 'node:child_process'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { type Build, Builds } from '../../../examples/build-farm/builds.ts'
import { Farm } from '../../../examples/build-farm/farm.ts'
import type { Kinds } from '../../../examples/build-farm/kinds.ts'
import { requestHandler } from '../../../examples/build-farm/server.ts'
import { WORKER } from '../../../examples/build-farm/worker.ts'

const rules = { most: 10, idleMs: 600_000, startMs: 600_000 }
const kinds: Kinds = new Map([['default', { cpus: 0.1, mem: 32, once: false, rules }]])

async function farmOf(t: Test) {
  const dir = t.testdir()
  const server = createServer()
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  t.teardown(() => {
    server.close()
    server.closeAllConnections()
  })
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const builds = new Builds(join(dir, 'farm'))
  const farm = new Farm({ builds, kinds, url, call: () => {}, now: Date.now, log: () => {} })
  server.on('request', requestHandler({ farm, builds, kinds }))
  const ask = async (path: string, options: RequestInit = {}) => {
    const answer = await fetch(`${url}${path}`, options)
    return [answer.status, await answer.text()] as const
  }
  return { url, dir, farm, ask }
}

/** Runs in a process group of its own, which `kill` ends as an agent would. */
function startWorker(t: Test, cwd: string, url: string, id: string) {
  const env = { ...process.env, FARM: url, WORKER: id }
  const child = spawn('sh', ['-c', WORKER], { cwd, env, stdio: 'inherit', detached: true })
  const ended = new Promise<number | null>(done => child.once('exit', done))
  const kill = () => child.exitCode ?? child.signalCode ?? process.kill(-child.pid!, 'SIGKILL')
  t.teardown(kill)
  return { ended, kill }
}

t.test('a worker runs builds in sequence until it is told to exit', async t => {
  const { url, dir, ask } = await farmOf(t)
  const worker = startWorker(t, dir, url, 'default.1')

  const post = async (body: string) => {
    const [status, text] = await ask('/builds', { method: 'POST', body })
    t.equal(status, 201)
    return (JSON.parse(text) as Build).id
  }
  const done = async (id: number): Promise<Build> => {
    for (;;) {
      const build = JSON.parse((await ask(`/builds/${id}`))[1]) as Build
      if (build.endedMs !== undefined) return build
      await new Promise(again => setTimeout(again, 20))
    }
  }
  const good = await post("echo 'it works' > file\ncat file; pwd >&2")
  const bad = await post('ls file; exit 3')
  t.match(await done(good), { state: 'finished', exitStatus: 0, worker: 'default.1' })
  t.match(await ask(`/builds/${good}/output`), [200, /^it works\n\/.*\/work\n$/])
  t.match(await done(bad), { state: 'failed', exitStatus: 3 })
  t.match(
    await ask(`/builds/${bad}/output`),
    [200, /No such file/],
    'each begins in an empty folder',
  )

  const long = await post('sleep 600')
  while ((await ask(`/builds/${long}/output`))[1] !== 'This build is running.\n') continue
  t.match(await ask('/'), [200, /^workers: 1 busy\n[^]*running +default +0 s +sleep 600\n$/])
  t.match(await ask(`/builds/${long}`, { method: 'DELETE' }), [200, /"state":"cancelled"/])
  worker.kill()
  await worker.ended
})

t.test('an idle worker exits when it is told to', async t => {
  const { url, dir, farm } = await farmOf(t)
  t.equal(await startWorker(t, dir, url, 'unknown.1').ended, 0)
  t.same(farm.workers, [])
})

t.test('invalid requests get an error with the reason', async t => {
  const { ask } = await farmOf(t)
  const post = (path: string, body: string, headers = {}) =>
    ask(path, { method: 'POST', body, headers })
  t.match(await post('/builds?label=big', 'make'), [400, /no worker has the label 'big'.*default/i])
  t.match(await post('/builds', ' \n'), [400, /shell command/])
  t.match(await post('/builds', 'x'.repeat(2_000_001)), [413, /2000000 bytes/])
  t.match(await post('/builds', 'make', { Origin: 'http://elsewhere.example' }), [403, /web pages/])
  t.match(await ask('/builds/7'), [404, /no build 7/])
  t.match(await ask('/builds/7', { method: 'DELETE' }), [404, /no build 7/])
  t.match(await ask('/build'), [404, /no GET \/build/])
  t.same(await ask('/builds'), [200, '[]\n'])
})
