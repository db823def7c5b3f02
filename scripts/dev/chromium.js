// The dashboard is tested in Debian's Chromium. It is installed if root runs the tests; otherwise
// those tests are skipped.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'

const PACKAGE = 'chromium-headless-shell'
const MISSING = 'Chromium is not installed'
const SKIPPED = 'the browser tests will be skipped'

const isInstalled = () => [PACKAGE, 'chromium'].some(program => existsSync(`/usr/bin/${program}`))

/** Installs Chromium if it is missing. Prints the reason if that fails. */
export async function ensureChromium() {
  if (isInstalled()) return
  if (process.getuid?.() !== 0)
    return print(`${MISSING}, and only root can install it: ${SKIPPED}.`)
  if (!existsSync('/usr/bin/apt-get')) {
    return print(`${MISSING}, and there is no apt-get to install it: ${SKIPPED}.`)
  }
  print('Installing Chromium (apt-get) for the browser tests, while other tests run …')
  await aptGet(['update'], 120_000)
  await aptGet(['install', '--no-install-recommends', PACKAGE], 420_000)
  if (!isInstalled()) print(`Chromium could not be installed: ${SKIPPED}.`)
}

/**
 * @param {string[]} args
 * @param {number} timeout milliseconds
 */
async function aptGet(args, timeout) {
  // Tests may install packages at the same time.
  const options = ['-q', '-y', '-o', 'DPkg::Lock::Timeout=300']
  const child = spawn('apt-get', [...options, ...args], {
    timeout,
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let errors = ''
  child.stderr.setEncoding('utf8').on('data', text => (errors += text))
  await once(child, 'close')
  if (errors) print(errors.trim())
}

/** @param {string} line */
function print(line) {
  process.stderr.write(`${line}\n`)
}
