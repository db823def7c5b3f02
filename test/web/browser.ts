// Real Chromium for tests: Debian's packages, driven through playwright-core.

import { existsSync } from 'node:fs'
import { type Browser, chromium } from 'playwright-core'

export interface Launched {
  readonly browser: Browser
  close(): Promise<void>
}

/** The headless shell needs a third of the CPU time of the whole Chromium. */
const PROGRAMS = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium']

/** Starts Chromium without a window, with an empty profile; or says what is missing. */
export async function launchBrowser(): Promise<Launched | { readonly missing: string }> {
  const executablePath = PROGRAMS.find(path => existsSync(path))
  if (executablePath === undefined)
    return { missing: 'Chromium is not installed: apt-get install chromium-headless-shell' }
  const browser = await chromium.launch({
    executablePath,
    headless: true,
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  })
  return { browser, close: () => browser.close() }
}
