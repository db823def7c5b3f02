// The dashboard's entry point.

import { render } from 'preact'
import { App } from './app.tsx'
import { browserEnv } from './data/browser.ts'

const root = document.getElementById('app')
if (root) {
  root.textContent = ''
  render(<App env={browserEnv} host={location.host} />, root)
}
