// One master or three, and what operators ask them.

import { bodyText } from '../../../src/actors/http.ts'
import { parseFlags } from '../../../src/base/flags.ts'
import { masterConfig, masterFlags } from '../../../src/master/flags.ts'
import { startMaster } from '../../../src/master/start.ts'
import type { StateView } from '../../../src/sim/cluster.ts'
import { Server, type ServerOptions } from './server.ts'

/** After this time without an answer another master is asked. */
const TIMEOUT_MS = 2_000

export function masterAt(options: Omit<ServerOptions, 'boot'>, argv: readonly string[]): Server {
  const parsed = parseFlags(masterFlags, { argv, env: {}, readFile: () => '' })
  if (!parsed.ok) throw new Error(parsed.errors.join('\n'))
  const config = masterConfig(parsed.values)
  const [hostname = ''] = options.address.split(':')
  return new Server({
    ...options,
    boot: (runtime, log, members) =>
      void startMaster(runtime, { config, hostname, log, ...(members && { masters: members }) }),
  })
}

/** The answer of the leading master; undefined if there is none. */
export async function askLeader(
  masters: readonly Server[],
  path: string,
  body?: object,
): Promise<string | undefined> {
  for (const { runtime } of masters) {
    if (!runtime) continue
    const answer = runtime.http({
      method: body ? 'POST' : 'GET',
      path,
      query: new URLSearchParams(),
      headers: body ? { 'content-type': 'application/json' } : {},
      body: new TextEncoder().encode(body && JSON.stringify(body)),
    })
    const late = new Promise<undefined>(resolve => {
      runtime.clock.delay(TIMEOUT_MS, () => resolve(undefined))
    })
    const response = await Promise.race([answer, late])
    if (response && response.status < 300) return bodyText(response)
  }
  return undefined
}

export async function stateOf(masters: readonly Server[]): Promise<StateView | undefined> {
  const text = await askLeader(masters, '/state')
  return text === undefined ? undefined : (JSON.parse(text) as StateView)
}
