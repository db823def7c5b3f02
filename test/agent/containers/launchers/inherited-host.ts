// A program for inherited.test.ts: an agent's process that runs one script as a container, with the posix launcher.
// Arguments: runtime directory, sandbox, the script. Prints what the process has not passed on.

import { fileURLToPath } from 'node:url'
import { PosixLauncher } from '../../../../src/agent/containers/launchers/posix/posix-launcher.ts'
import { resetInheritedSettings } from '../../../../src/agent/machine/processes/own-process.ts'
import { silentLogger } from '../../../../src/base/log.ts'
import { scriptSpec } from '../../containers.ts'

/** Path of this file, as an argument for node. */
export const INHERITED_HOST = fileURLToPath(import.meta.url)

if (process.argv[1] === INHERITED_HOST) await main(process.argv.slice(2))

async function main([runtimeDir = '', box = '', script = '']: readonly string[]): Promise<void> {
  const changed = resetInheritedSettings()
  const processes = await PosixLauncher.start({ runtimeDir, log: silentLogger })
  await (await processes.launch(scriptSpec(box, 'only', script))).exited
  await processes.close()
  process.stdout.write(`${changed.join('\n')}\n`)
}
