// The step of a launch that fetches the URIs of the container's command into the sandbox.

import type { Accounts } from '../../machine/accounts.ts'
import type { SandboxFetch } from '../spec/processes.ts'
import type { Fetcher } from './fetcher.ts'

export function sandboxFetch(fetcher: Pick<Fetcher, 'fetch'>, accounts: Accounts): SandboxFetch {
  return async (spec, stop) => {
    const { containerId, command, cwd: sandbox, user } = spec
    const uris = command?.uris ?? []
    if (uris.length === 0) return
    const account = user === undefined ? undefined : await accounts.find(user)
    if (account) await accounts.give(account, spec)
    await fetcher.fetch({ containerId, uris, sandbox, account }, stop)
  }
}
