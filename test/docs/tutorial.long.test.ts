// Runs the commands of docs/start.md in one bash, on free ports, and compares their output.

import { spawn } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { realCluster, until } from '../process/real-cluster.ts'
import { outputPattern, readSections } from './console-blocks.ts'

const PAGE = 'docs/start.md'
const PORTS = ['5050', '5051', '5052', '8080']
/** These commands change nothing, so they are repeated until their output matches. */
const READ_ONLY = /^mesos (doctor|agent list|service (list|logs))\b/
const TIMEOUT_MS = 180_000
const END = '<end of output>'

t.setTimeout(600_000)

t.test('the tutorial works as written', async t => {
  // The cluster provides a temporary directory, and fails the test if a process stays in it.
  const { dir } = realCluster(t)
  const ports = await freePorts(PORTS.length)
  const withPorts = (text: string): string =>
    text.replaceAll(new RegExp(PORTS.join('|'), 'g'), port => String(ports[PORTS.indexOf(port)]))
  mkdirSync(join(dir, 'run'))
  const bash = spawn('bash', {
    env: {
      PATH: `${resolve('node_modules/.bin')}:${process.env['PATH']}`,
      HOME: dir,
      TMPDIR: dir,
      MESOS_RUNTIME_DIR: join(dir, 'run'),
    },
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  let output = ''
  bash.stdout.on('data', chunk => (output += String(chunk)))
  const run = async (command: string): Promise<string> => {
    output = ''
    bash.stdin.write(`{ ${command}\n} </dev/null 2>&1; echo '${END}'\n`)
    await until(() => output.endsWith(`${END}\n`), command, TIMEOUT_MS)
    // bash reports a killed job with the output of a later command.
    return output.slice(0, -END.length - 1).replace(/^bash: line \d+: +\d+ Killed.*\n/m, '')
  }

  try {
    for (const [heading, steps] of readSections(PAGE)) {
      if (heading === 'Deploy a service') {
        const [, compose] = /```yaml\n([^]*?)```/.exec(readFileSync(PAGE, 'utf8'))!
        writeFileSync(join((await run('pwd')).trim(), 'compose.yaml'), compose!)
      }
      for (const step of steps) {
        const command = withPorts(step.command)
        const pattern = outputPattern(step.output.map(withPorts))
        const deadline = Date.now() + TIMEOUT_MS
        let actual = await run(command)
        while (!pattern.test(actual) && READ_ONLY.test(command) && Date.now() < deadline) {
          await new Promise(done => setTimeout(done, 500))
          actual = await run(command)
        }
        t.match(actual, pattern, step.command)
      }
    }
  } finally {
    bash.stdin.end('mesos down shop --yes --timeout=20secs; kill $(jobs -p); wait\n')
    await until(() => bash.exitCode !== null, 'bash exits', TIMEOUT_MS)
  }
})
