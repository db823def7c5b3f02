// Runs a runbook of docs/operating/incidents.md against real processes, and compares the output.

import type { Test } from 'tap'
import type { RealCluster } from '../process/real-cluster.ts'
import { outputPattern, readSections, splitWords, type Step } from './console-blocks.ts'

const runbooks = readSections('docs/operating/incidents.md')
/** These commands change nothing, so they are repeated until their output matches. */
const READ_ONLY = /^mesos (doctor|ps|why|agent list|task logs)\b/
const TIMEOUT_MS = 60_000

export interface Setup {
  readonly cluster: RealCluster
  /** Real values for the page's names, such as `10.0.0.1:5050`. */
  readonly names?: Readonly<Record<string, string>>
  /** Stand-ins for the commands that run on other hosts, by their line. They may return output. */
  readonly hosts?: Readonly<Record<string, () => unknown>>
}

export async function followRunbook(t: Test, setup: Setup): Promise<void> {
  const steps = runbooks.get(t.name)
  if (!steps?.length) throw new Error(`docs/operating/incidents.md has no section '${t.name}'`)
  const unused = new Set(Object.keys(setup.hosts ?? {}))
  for (const step of steps) {
    const { host, command, output } = step
    if (host === undefined) await runStep(t, setup, step)
    else {
      const line = `${host}# ${command}`
      unused.delete(line)
      const standIn = setup.hosts?.[line]
      if (!standIn) throw new Error(`the test has no stand-in for: ${line}`)
      const actual = await standIn()
      if (output.length > 0) t.match(actual, outputPattern(output), line)
    }
  }
  t.same([...unused], [], 'the page uses every stand-in')
}

async function runStep(t: Test, setup: Setup, { command, output }: Step): Promise<void> {
  const expected = output.map(line => substitute(setup, line))
  const prompt = /^(This .*)\. \w[\w ]*\? \[y\/N\] y$/.exec(expected[0] ?? '')?.[1]
  if (prompt !== undefined) {
    // Without a terminal, the command prints its confirmation prompt and fails.
    t.match(await run(setup, command), outputPattern([`…${prompt}.`, '…']), command)
    expected.shift()
  }
  const pattern = outputPattern(expected)
  const line = prompt === undefined ? command : `${command} --yes`
  const deadline = Date.now() + TIMEOUT_MS
  let actual = await run(setup, line)
  while (!pattern.test(actual) && READ_ONLY.test(command) && Date.now() < deadline) {
    await new Promise(resolve => setTimeout(resolve, 500))
    actual = await run(setup, line)
  }
  t.match(actual, pattern, line)
}

const substitute = ({ names = {} }: Setup, text: string): string =>
  Object.entries(names).reduce((result, [name, real]) => result.replaceAll(name, real), text)

/** Returns the command's standard output, followed by its standard error. */
async function run(setup: Setup, line: string): Promise<string> {
  const [name = '', ...args] = splitWords(substitute(setup, line))
  const command = setup.cluster.command(name, args, { MESOS_MASTER: setup.cluster.address })
  await command.exited
  return command.stdout + command.stderr
}
