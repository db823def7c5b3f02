// Serves the page on this machine only.

import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { dashboard, dashboardDirectory } from '../../../src/cli/servers/dashboard.ts'
import type { Comparison } from '../comparison.ts'
import { clockOf, PAGE, SCRIPT, STYLE, viewOf } from './page.ts'

export interface ServedPage {
  readonly url: string
  readonly show: (comparison: Comparison) => void
  readonly stop: () => void
}

/** Rejects if the port is taken. */
export async function servePage(port: number): Promise<ServedPage> {
  const styles = dashboard(dashboardDirectory)
  const texts = new Map([
    ['/', { type: 'text/html', text: PAGE }],
    ['/demo.js', { type: 'text/javascript', text: SCRIPT }],
    ['/demo.css', { type: 'text/css', text: STYLE }],
  ])
  let view = '<p class="note">The clusters are starting.</p>'
  let state = 'starting'
  const server = createServer(({ url = '/' }, response) => {
    const path = url.split('?', 1)[0]!
    const own = path === '/view' ? { type: 'text/html', text: view } : texts.get(path)
    const style = path.endsWith('.css') ? styles.get(path) : undefined
    if (own) {
      const headers = { 'content-type': `${own.type}; charset=utf-8`, 'cache-control': 'no-store' }
      response.writeHead(200, { ...headers, 'x-state': state }).end(own.text)
    } else if (style) response.writeHead(200, style.headers).end(style.body)
    else response.writeHead(404).end()
  })
  await new Promise<void>((done, fail) =>
    server.once('error', fail).listen(port, '127.0.0.1', done),
  )
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    show: comparison => {
      view = viewOf(comparison)
      state = clockOf(comparison)
    },
    stop: () => {
      server.close()
      server.closeAllConnections()
    },
  }
}
