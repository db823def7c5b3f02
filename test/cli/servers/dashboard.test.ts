// Serving the dashboard's files.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { dashboard } from '../../../src/cli/servers/dashboard.ts'

t.test('the dashboard serves the files of its directory, and its start page at /', async t => {
  const top = t.testdir({ 'index.html': '<html>', 'page.js': 'x', 'page.css': 'y', notes: 'z' })
  mkdirSync(join(top, 'deep'))
  writeFileSync(join(top, 'deep', 'page.js'), '')
  const files = dashboard(top)
  t.same([...files.keys()].toSorted(), ['/', '/index.html', '/page.css', '/page.js'])
  t.match(files.get('/'), {
    status: 200,
    headers: { 'content-type': /^text\/html/ },
    body: Buffer.from('<html>'),
  })
  t.match(files.get('/page.js')?.headers, { 'content-type': /^text\/javascript/ })
  t.equal(dashboard(join(top, 'none')).size, 0)
  writeFileSync(join(top, 'jobs.html'), 'jobs')
  t.notOk(dashboard(top).has('/jobs.html'), 'a master has no page of jobs')
  const ofJobs = dashboard(top, 'jobs.html')
  t.same([...ofJobs.keys()].toSorted(), ['/', '/jobs.html', '/page.css', '/page.js'])
  t.match(ofJobs.get('/'), { body: Buffer.from('jobs') })
  writeFileSync(join(top, 'terminal.js.gz'), gzipSync('z'))
  t.match(dashboard(top).get('/terminal.js'), {
    headers: { 'content-type': /^text\/javascript/, 'content-encoding': 'gzip' },
    body: gzipSync('z'),
  })
})

t.test('the terminal page cannot be framed', async t => {
  const dir = t.testdir({ 'terminal.html': '', 'page.html': '', 'a.svg': '', 'a.map': '', no: '' })
  const headers = Object.fromEntries([...dashboard(dir)].map(([path, it]) => [path, it.headers]))
  const html = { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-cache' }
  t.strictSame(headers, {
    '/a.map': { ...html, 'content-type': 'application/json' },
    '/a.svg': { ...html, 'content-type': 'image/svg+xml' },
    '/page.html': html,
    '/terminal.html': { ...html, 'content-security-policy': "frame-ancestors 'none'" },
  })
})
