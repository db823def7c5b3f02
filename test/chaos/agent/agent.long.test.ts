// A round of `npm run chaos -- agent` under each launcher; and that it leaves nothing behind when it is interrupted.

import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import t from 'tap'

interface Chaos {
  readonly child: ChildProcess
  output: string
  readonly ended: Promise<number | null>
}

function chaos(...more: string[]): Chaos {
  const words = ['--enable-source-maps', 'build/test/chaos/main.js', 'agent', ...more]
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'pipe'] })
  const ended = new Promise<number | null>(done => child.once('close', done))
  const run: Chaos = { child, output: '', ended }
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', chunk => (run.output += String(chunk)))
  return run
}

t.test('runs a round under each launcher', async t => {
  const short = ['--rounds=2', '--cluster=1', '--tasks=20', '--gc_delay=1secs', '--seed=1708']
  const run = chaos(...short)
  t.equal(await run.ended, 0, run.output)
  t.match(run.output, /2 rounds, killed: .*; 40 tasks; 0 problems/)
})

t.test('an interrupt ends all that it has started', async t => {
  const run = chaos('--seed=5', '--launchers=posix', '--keep')
  const dir = (): string | undefined => /^in (\S+)$/m.exec(run.output)?.[1]
  t.teardown(() => rmSync(dir()!, { recursive: true }))
  const started = (): boolean => existsSync(`${dir()}/round-1/agent-run/containers`)
  while (!started() && run.child.exitCode === null)
    await new Promise(resolve => setTimeout(resolve, 50))
  run.child.kill('SIGINT')
  t.equal(await run.ended, 130, run.output)
  const left = readdirSync('/proc').filter(pid => {
    try {
      return ['cmdline', 'environ'].some(file =>
        readFileSync(`/proc/${pid}/${file}`, 'latin1').includes(dir()!),
      )
    } catch {
      return false
    }
  })
  t.same(left, [])
})
