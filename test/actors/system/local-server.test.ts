// A Unix socket beside a server's port.

import { request } from 'node:http'
import { existsSync, mkdtempSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import t, { type Test } from 'tap'
import { systemRuntime } from '../../../src/actors/system-runtime.ts'
import { silentLogger } from '../../../src/base/log.ts'

/** A directory with a short path, as the address of a socket has to be. */
function directory(t: Test): string {
  const dir = mkdtempSync(`${tmpdir()}/m-`)
  t.teardown(() => rmSync(dir, { recursive: true }))
  return dir
}

const listen = (socket: string) =>
  systemRuntime({ log: silentLogger, listen: { ip: '127.0.0.1', port: 0, socket } })

const ask = (socketPath: string, path: string): Promise<number | undefined> =>
  new Promise((resolve, reject) => {
    const asking = request({ socketPath, path }, ({ statusCode }) => resolve(statusCode))
    asking.once('error', reject).end()
  })

t.test('a server also serves a Unix socket', async t => {
  const socket = `${directory(t)}/s`
  const runtime = await listen(socket)
  t.equal(await ask(socket, '/health'), 200)
  t.equal(statSync(socket).mode & 0o777, 0o666, 'every user may connect')
  await t.rejects(listen(socket), { code: 'address_in_use' }, 'it is the first one’s')
  await runtime.shutdown()
  t.notOk(existsSync(socket))
})

t.test('a stale socket is replaced; another kind of file is not', async t => {
  const dir = directory(t)
  const left = createServer()
  await new Promise<void>(resolve => left.listen(`${dir}/old`, resolve))
  // As kill -9 leaves it: nobody listens, and the file is there.
  renameSync(`${dir}/old`, `${dir}/s`)
  await new Promise(resolve => left.close(resolve))
  const runtime = await listen(`${dir}/s`)
  t.equal(await ask(`${dir}/s`, '/health'), 200)
  await runtime.shutdown()
  writeFileSync(`${dir}/file`, 'mine')
  await t.rejects(listen(`${dir}/file`), /the file exists and is not a socket/)
})
