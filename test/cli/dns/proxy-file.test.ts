// Generating and reloading the HAProxy configuration.

import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import { type Logger, silentLogger } from '../../../src/base/log.ts'
import { ProxyFile, defaultAccount } from '../../../src/cli/dns/proxy-file.ts'
import { serve } from '../../agent/web-servers.ts'
import { replace } from '../in-process.ts'
import { heldPauses, until } from '../daemons.ts'

/** A log that keeps the fields of its warnings. */
function warningLog() {
  const warnings: unknown[] = []
  const log = { ...silentLogger, warn: (fields: unknown) => void warnings.push(fields) } as Logger
  return { log, warnings: () => warnings.splice(0) }
}

t.test('HAProxy is reloaded once per change, and again after a failure', async t => {
  const nextPause = heldPauses(t)
  let nowMs = 0
  t.capture(Date, 'now', () => nowMs)
  const app = (id: string) => ({ id, ports: [10_001], tasks: [] })
  const marathon = { status: 200, apps: [app('/web')], takesMs: 0 }
  const asked: IncomingMessage[] = []
  let events: ServerResponse | undefined
  const url = await serve(t, (request, response) => {
    asked.push(request)
    if (request.url === '/v2/events') return void (events = response).write('\n')
    nowMs += marathon.takesMs
    response.writeHead(marathon.status).end(JSON.stringify({ apps: marathon.apps }))
  })
  const dir = t.testdir({ reloads: '' })
  const path = join(dir, 'haproxy.cfg')
  const reload = `cd ${dir}; if test -e broken; then cat broken >&2; exit 1; fi; printf x >> reloads`
  const { log, warnings } = warningLog()
  const caller = { principal: 'ann', secret: 'x' }
  const file = new ProxyFile({
    path,
    reload,
    proxy: { groups: ['*'], certificates: [] },
    caller,
    log,
  })
  t.teardown(() => file.end())
  const { host } = new URL(url)
  file.follow(host)
  file.follow(host)
  let pause = await nextPause()
  const state = () => [pause.ms, readFileSync(join(dir, 'reloads'), 'utf8').length, ...warnings()]
  /** The pause after the next look, the number of reloads so far, and the warnings. `isTold`: an event comes first. */
  const look = async (change: Partial<typeof marathon>, isTold = true) => {
    Object.assign(marathon, change)
    pause.end()
    if (isTold) events!.write('\n')
    pause = await nextPause()
    return state()
  }
  t.strictSame(state(), [1_000, 1])
  const authorization = `Basic ${btoa('ann:x')}`
  t.match(asked, {
    length: 2,
    0: { headers: { accept: 'text/event-stream', authorization } },
    1: { headers: { authorization } },
  })
  t.strictSame(await look({}), [100, 1])
  t.strictSame(await look({ takesMs: 50 }), [200, 1], 'looking takes a fifth of the time')
  t.strictSame(await look({ takesMs: 400 }), [1_000, 1])
  t.strictSame(await look({ takesMs: 0, status: 503 }), [
    1_000,
    1,
    { path, reason: `Marathon at ${host} returned HTTP 503` },
  ])
  t.strictSame(await look({}, false), [1_000, 1])

  nowMs += 30_000
  writeFileSync(join(dir, 'broken'), ' bad line\n')
  t.strictSame(await look({ status: 200, apps: [app('/new')] }, false), [
    1_000,
    1,
    { path, reason: "'--reload' failed: bad line", suppressed: 1 },
  ])
  t.match(readFileSync(path, 'utf8'), 'backend new_10001')
  nowMs += 30_000
  writeFileSync(join(dir, 'broken'), '')
  t.match(await look({}, false), [
    1_000,
    1,
    { problems: '/new: HAProxy rejects its labels or ports' },
    { reason: /^'--reload' failed: Command failed/ },
  ])
  rmSync(join(dir, 'broken'))
  t.strictSame(await look({}, false), [1_000, 2], 'first without the new app')
  t.strictSame(await look({}, false), [1_000, 3], 'which was not to blame')
  t.match(readFileSync(path, 'utf8'), 'backend new_10001')

  t.match(await look({ apps: [app('/new'), app('/other')] }), {
    length: 3,
    2: { problems: /10001/ },
  })
  t.equal((await look({})).length, 2, 'a problem is told once')
  t.equal((await look({ apps: [app('/new')] })).length, 2)
  const closed = once(events!, 'close')
  let isNextAsked = false
  const next = await serve(t, () => (isNextAsked = true))
  file.follow(new URL(next).host)
  await closed
  ;(await nextPause()).end()
  await until(() => isNextAsked)
  file.end()
  t.equal((await nextPause()).ms, 1_000, 'its end closes the connection')
})

t.test('HAProxy drops root, unless an unprivileged user owns the file', async t => {
  let uid = 0
  replace(t, process, 'getuid', () => uid)
  const account = /^(user haproxy,group haproxy|uid 65534,gid 65534)/
  t.match(String(await defaultAccount('/home/ann/h.cfg')), account)
  uid = 1_000
  t.match(String(await defaultAccount('/etc/haproxy/haproxy.cfg')), account)
  t.strictSame(await defaultAccount('/home/ann/h.cfg'), [])
})
