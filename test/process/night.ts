// Plays a night of docs/operating/incidents.md with real processes: types what the page says, and compares the answers.

import type { Test } from 'tap'
import { patternOf, readNights, type Step, wordsIn } from './night-page.ts'
import type { RealCluster } from './real-cluster.ts'

const nights = readNights()
/** Commands that only look. They are typed again until the answer is there, as an operator would. */
const LOOKS = /^mesos (doctor|ps|why|agent list|task logs)\b/
const LIMIT_MS = 60_000

export interface Scene {
  readonly cluster: RealCluster
  /** The real names for those of the page, such as `10.0.0.1:5050`. */
  readonly names?: Readonly<Record<string, string>>
  /** Commands of the page that are typed on other machines, by their line. May return an answer. */
  readonly machines?: Readonly<Record<string, () => unknown>>
}

export async function play(t: Test, title: string, scene: Scene): Promise<void> {
  const steps = nights.get(title)
  if (!steps?.length) throw new Error(`docs/operating/incidents.md has no night '${title}'`)
  const unused = new Set(Object.keys(scene.machines ?? {}))
  for (const step of steps) {
    const { machine, typed, answer } = step
    if (machine === undefined) await type(t, scene, step)
    else {
      const line = `${machine}# ${typed}`
      unused.delete(line)
      const act = scene.machines?.[line]
      if (!act) throw new Error(`the test does not know how to type: ${line}`)
      const said = await act()
      if (answer.length > 0) t.match(said, patternOf(answer), line)
    }
  }
  t.same([...unused], [], 'the page has all that the test prepares')
}

async function type(t: Test, scene: Scene, { typed, answer }: Step): Promise<void> {
  const [first = '', ...rest] = answer
  const question = /^(This .*)\. Go on\? \[y\/N\] y$/.exec(first)?.[1]
  if (question !== undefined) {
    // Without a terminal the command says what it would have asked.
    const asked = await run(scene, typed)
    t.match(asked, patternOf([`…${here(scene, question)}.`, '…']), typed)
  }
  const pattern = patternOf((question === undefined ? answer : rest).map(line => here(scene, line)))
  const line = question === undefined ? typed : `${typed} --yes`
  const end = Date.now() + LIMIT_MS
  let said = await run(scene, line)
  while (!pattern.test(said) && LOOKS.test(typed) && Date.now() < end) {
    await new Promise(resolve => setTimeout(resolve, 500))
    said = await run(scene, line)
  }
  t.match(said, pattern, line)
}

/** Puts this test's names in the place of the page's. */
const here = ({ names = {} }: Scene, text: string): string =>
  Object.entries(names).reduce((all, [name, own]) => all.replaceAll(name, own), text)

/** Runs a command, and returns what it prints, its errors behind that. */
async function run(scene: Scene, line: string): Promise<string> {
  const [name = '', ...args] = wordsIn(here(scene, line))
  const command = scene.cluster.command(name, args, { MESOS_MASTER: scene.cluster.address })
  await command.exited
  return command.stdout + command.stderr
}
