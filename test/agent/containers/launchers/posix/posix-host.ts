// A program for posix-launcher.test.ts: an agent's process with the posix launcher.
// Arguments: runtime directory, sandbox, scripts to run as containers.

import { fileURLToPath } from 'node:url'
import { PosixLauncher } from '../../../../../src/agent/containers/launchers/posix/posix-launcher.ts'
import { scriptSpec } from '../../../containers.ts'
import { silentLogger } from '../../../../../src/base/log.ts'

/** Path of this file, as an argument for node. */
export const HOST = fileURLToPath(import.meta.url)

if (process.argv[1] === HOST) await main(process.argv.slice(2))

async function main([runtimeDir = '', box = '', ...scripts]: readonly string[]): Promise<void> {
  const processes = await PosixLauncher.start({ runtimeDir, log: silentLogger })
  for (const [index, script] of scripts.entries()) {
    await processes.launch(scriptSpec(box, `host-${index}`, script))
  }
  process.stdout.write('ready\n')
  setInterval(() => {}, 60_000)
}
