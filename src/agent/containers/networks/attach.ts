// Attaches containers to networks and detaches them, as the CNI specification says: the plugins of a network run in order, each with
// the result of the one before it, and in reverse order to detach.

import { messageOf, UserError } from '../../../base/errors.ts'
import { isAtLeast, type PluginConfig, pluginInput } from './config.ts'
import type { Attachment } from './network-store.ts'
import type { PluginOutput, Plugins } from './plugins.ts'
import {
  parseError,
  parseResult,
  type PluginResult,
  TRY_AGAIN,
  UNKNOWN_CONTAINER,
} from './result.ts'

const MAX_ERROR_LENGTH = 1_000
/** Delays between retries when a plugin answers "try again later". */
const RETRY_MS = [1_000, 2_000, 4_000, 8_000]
/** From this version on, DEL gets the result of ADD. */
const DEL_GETS_RESULT_SINCE = '0.4.0'

export interface Attached {
  readonly id: string
  /** Path of the container's network namespace; absent if the namespace is gone. */
  readonly netns: string | undefined
}

const LOOPBACK = { cniVersion: '0.3.1', name: 'loopback', type: 'loopback' }

/** Starts the loopback interface in the container's network namespace. */
export async function addLoopback(
  plugins: Plugins,
  { id, netns }: Attached,
  stop?: AbortSignal,
): Promise<void> {
  const output = await plugins.run({
    argv: [plugins.find(LOOPBACK.type)],
    env: environment('ADD', id, netns, 'lo', plugins.directories),
    input: JSON.stringify(LOOPBACK),
    stop,
  })
  if (!output.ok) throw failed('loopback', 'loopback', 'ADD', output)
}

/**
 * Resolves with the last plugin's result. After a rejection (a `UserError`), `detach` has to undo
 * what the first plugins did. `pause` waits before a retry, and rejects if `stop` is aborted
 * meanwhile.
 */
export async function attach(
  plugins: Plugins,
  to: Attached,
  one: Attachment,
  pause: (ms: number, stop?: AbortSignal) => Promise<void>,
  stop?: AbortSignal,
): Promise<PluginResult> {
  for (const ms of RETRY_MS) {
    try {
      return await attachOnce(plugins, to, one, stop)
    } catch (error) {
      const isLater = error instanceof UserError && error.code === 'unavailable'
      if (!isLater || stop?.aborted) throw error
      // The specification requires a DEL between two ADDs.
      await detach(plugins, to, one)
      await pause(ms, stop)
    }
  }
  return attachOnce(plugins, to, one, stop)
}

async function attachOnce(
  plugins: Plugins,
  { id, netns }: Attached,
  { ifName, info, config }: Attachment,
  stop?: AbortSignal,
): Promise<PluginResult> {
  let result: PluginResult | undefined
  for (const plugin of config.plugins) {
    const output = await plugins.run({
      argv: [plugins.find(plugin.type)],
      env: environment('ADD', id, netns, ifName, plugins.directories),
      input: JSON.stringify(pluginInput(plugin, config, info, result)),
      stop,
    })
    if (!output.ok) throw failed(plugin.type, config.name, 'ADD', output)
    const given = parseResult(output.stdout)
    if (!given) {
      const why = `The CNI plugin '${plugin.type}' of network '${config.name}' returned no valid result`
      throw new UserError('invalid_value', why)
    }
    // The next plugin reads this result, and refuses one without a version.
    result = { cniVersion: config.cniVersion, ...given }
  }
  return result!
}

/** Runs all plugins, even if some fail, and resolves with the errors. */
export async function detach(
  plugins: Plugins,
  { id, netns }: Attached,
  { ifName, info, config, result }: Attachment,
): Promise<string[]> {
  const problems: string[] = []
  const previous = isAtLeast(config.cniVersion, DEL_GETS_RESULT_SINCE) ? result : undefined
  const one = async (plugin: PluginConfig): Promise<void> => {
    const output = await plugins.run({
      argv: [plugins.find(plugin.type)],
      env: environment('DEL', id, netns, ifName, plugins.directories),
      input: JSON.stringify(pluginInput(plugin, config, info, previous)),
    })
    // There is nothing to undo for a container that the plugin does not know.
    if (output.ok || parseError(output.stdout)?.code === UNKNOWN_CONTAINER) return
    throw failed(plugin.type, config.name, 'DEL', output)
  }
  for (const plugin of config.plugins.toReversed()) {
    try {
      await one(plugin)
    } catch (error) {
      problems.push(messageOf(error))
    }
  }
  return problems
}

function environment(
  command: 'ADD' | 'DEL',
  id: string,
  netns: string | undefined,
  ifName: string,
  directories: readonly string[],
): Record<string, string> {
  return {
    CNI_COMMAND: command,
    CNI_CONTAINERID: id,
    ...(netns !== undefined && { CNI_NETNS: netns }),
    CNI_IFNAME: ifName,
    CNI_ARGS: 'IgnoreUnknown=1',
    CNI_PATH: directories.join(':'),
  }
}

function failed(type: string, network: string, command: string, output: PluginOutput): UserError {
  const { stdout, stderr } = output
  // A killed plugin may have written only a part of its error, so its raw output is shown then.
  const error = parseError(stdout)
  const message = error?.message ?? stdout.slice(0, MAX_ERROR_LENGTH).trim()
  const why = [stderr, message].filter(text => text !== '').join('; ')
  return new UserError(
    error?.code === TRY_AGAIN ? 'unavailable' : 'internal',
    `The CNI plugin '${type}' of network '${network}' failed to ${command}: ${why.slice(0, MAX_ERROR_LENGTH)}`,
  )
}
