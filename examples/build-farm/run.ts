// Starts a farm: its files, its HTTP server, and its connection to the master.

import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import type { Event, FrameworkInfo } from './api.ts'
import { Builds } from './builds.ts'
import { Connection } from './connection.ts'
import { Farm } from './farm.ts'
import type { Kinds } from './kinds.ts'
import { requestHandler } from './server.ts'

export interface RunOptions {
  /** `host:port` of one or more masters. */
  readonly masters: readonly string[]
  readonly authorization?: string | undefined
  /** Directory for builds, their output and the framework's id. */
  readonly dir: string
  readonly ip: string
  /** 0: any. */
  readonly port: number
  /** Address of the farm for its workers, if not `ip` and `port`. */
  readonly url?: string | undefined
  readonly role: string
  readonly kinds: Kinds
  readonly log: (text: string) => void
}

export interface RunningFarm {
  readonly url: string
  /** Resolves with the reason if another process has taken over this framework. */
  readonly ended: Promise<string>
  /** Workers and their builds keep running, and wait for a farm to start on the same directory. */
  readonly stop: () => void
}

const POLL_MS = 1_000
/** How long workers survive without a farm. */
const FAILOVER_SECONDS = 600

export async function runFarm(options: RunOptions): Promise<RunningFarm> {
  const { masters, authorization, dir, ip, port, role, kinds, log } = options
  const server = createServer()
  await new Promise<void>((done, fail) => server.once('error', fail).listen(port, ip, done))
  const url = options.url ?? `http://${ip}:${(server.address() as AddressInfo).port}`
  const builds = new Builds(dir)
  const farm = new Farm({ builds, kinds, url, call: it => connection.call(it), now: Date.now, log })
  server.on('request', requestHandler({ farm, builds, kinds }))

  const idFile = join(dir, 'framework-id')
  const framework = (): FrameworkInfo => ({
    user: userInfo().username,
    name: 'build farm',
    roles: [role],
    capabilities: [{ type: 'MULTI_ROLE' }, { type: 'PARTITION_AWARE' }],
    failover_timeout: FAILOVER_SECONDS,
    // Workers also outlive a restart of their agent.
    checkpoint: true,
    webui_url: url,
    ...(existsSync(idFile) && { id: { value: readFileSync(idFile, 'utf8') } }),
  })
  let end = (_reason: string) => {}
  const ended = new Promise<string>(done => (end = done))
  const handle = (event: Event): void => {
    if (event.type === 'SUBSCRIBED') writeFileSync(idFile, event.subscribed.framework_id.value)
    if (event.type === 'ERROR') {
      const { message } = event.error
      // After the failover timeout, subscribe as a new framework. Any other error would repeat.
      if (message === 'Framework has been removed') rmSync(idFile, { force: true })
      else end(message)
    }
    farm.handle(event)
  }
  const subscription = () => ({ framework_info: framework(), suppressed_roles: [role] })
  const connection = new Connection({ masters, authorization, subscription, handle, log })
  void connection.run()
  const timer = setInterval(() => farm.schedule(), POLL_MS)
  const stop = () => {
    clearInterval(timer)
    connection.stop()
    server.close()
    server.closeAllConnections()
  }
  return { url, ended, stop }
}
