// npm run demo, with a short day: both parts end with a table, and nothing is left behind.

import { spawn } from 'node:child_process'
import t from 'tap'
import { realCluster, until } from './real-cluster.ts'

t.test('a day of real tasks, one of virtual tasks, and an end by Ctrl-C', async t => {
  const { dir } = realCluster(t)
  const args = ['scripts/dev.js', 'demo', '--port=0', '--day=20secs', '--machines=6']
  const demo = spawn(process.execPath, args, { env: { ...process.env, TMPDIR: dir } })
  t.teardown(() => demo.kill('SIGKILL'))
  let output = ''
  for (const stream of [demo.stdout, demo.stderr]) {
    stream.on('data', chunk => (output += String(chunk)))
  }
  const ended = new Promise(done => demo.once('close', done))
  const says = (text: string) =>
    until(() => output.includes(text) || demo.exitCode !== null, text, 300_000)

  await says('One machine for each team')
  const [page = ''] = /http:\/\/\S+/.exec(output) ?? []
  const view = async () => (await fetch(`${page}view`)).text()
  await until(
    async () => /CPUs in use, now: [^]*CPUs in use, now: /.test(await view()),
    'the page shows both',
  )
  await says('The page stays')
  t.match(
    output,
    /Real tasks on three agents[^]*Builds wait [^]*21 of 24 hours[^]*6 virtual machines[^]*Machines needed /,
  )
  demo.kill('SIGINT')
  t.equal(await ended, 0, output)
})
