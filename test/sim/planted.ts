// Builds a simulation with an injected bug, by patching the sources while they are bundled.

import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build, stop } from 'esbuild'
import type { Run } from './explorer.ts'

/** `from` must stand in the file exactly once. Otherwise the bug cannot be planted, and the test fails. */
export interface Edit {
  readonly file: string
  readonly from: string
  readonly to: string
}

export interface PlantedBug<Kind extends string = string> {
  /** What is wrong, and what that may cost. */
  readonly about: string
  readonly edits: readonly Edit[]
  /** The faults that reveal the bug, so that no time is lost with others. Default: each seed chooses. */
  readonly kinds?: readonly Kind[]
  /** The bug has to be found within this many seeds, from the first one on. */
  readonly within: number
  /** At least one of the reported problems matches this. */
  readonly finds: RegExp
}

export const edit = (file: string, from: string, to: string): Edit => ({ file, from, to })

/** The bugs that a simulation has to find. */
export interface Planted {
  /** The file that exports `simulate`, from the repository's top folder. */
  readonly entry: string
  readonly bugs: Readonly<Record<string, PlantedBug>>
}

type Simulate = (run: Run<string>) => Promise<{ readonly problems: readonly string[] }>

/** `root`: the repository's top folder. Rejects if an edit no longer fits the source. */
export async function buildPlanted(
  root: string,
  { entry, bugs }: Planted,
  name: string,
): Promise<Simulate> {
  const bug = bugs[name]!
  const left = new Set(bug.edits)
  const outfile = join(root, `build/planted/${name.replace(/\W+/g, '-')}.js`)
  await build({
    absWorkingDir: root,
    entryPoints: [entry],
    outfile,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    bundle: true,
    packages: 'external',
    logLevel: 'warning',
    plugins: [
      {
        name: 'plant',
        setup: on =>
          on.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
            const edits = bug.edits.filter(({ file }) => path === join(root, file))
            if (edits.length === 0) return undefined
            let contents = await readFile(path, 'utf8')
            for (const edit of edits) {
              contents = changed(contents, edit.from, edit.to, `${name}: ${edit.file}`)
              left.delete(edit)
            }
            return { contents, loader: 'ts' }
          }),
      },
    ],
  })
  for (const { file } of left) throw new Error(`${name}: ${file} is no part of the simulation`)
  const module = (await import(pathToFileURL(outfile).href)) as { simulate: Simulate }
  await rm(outfile)
  return module.simulate
}

export function changed(text: string, from: string, to: string, where: string): string {
  const parts = text.split(from)
  if (parts.length !== 2) {
    throw new Error(`${where} has ${parts.length - 1} places, not one, that read: ${from}`)
  }
  return parts.join(to)
}

/** Ends the process of esbuild. */
export const buildsOver = (): void => void stop()

export interface Hunt {
  /** How many seeds it took; undefined if the bug was not found. */
  readonly seeds: number | undefined
  readonly problem: string
}

/** Runs seed after seed until one reports a problem that the bug is expected to cause. */
export async function hunt(simulate: Simulate, bug: PlantedBug, firstSeed = 1): Promise<Hunt> {
  let other = ''
  for (let i = 0; i < bug.within; i++) {
    const { problems } = await simulate({
      seed: firstSeed + i,
      ...(bug.kinds && { kinds: bug.kinds }),
    })
    const problem = problems.find(each => bug.finds.test(each))
    if (problem !== undefined) return { seeds: i + 1, problem }
    other ||= problems[0] ?? ''
  }
  return { seeds: undefined, problem: other }
}

/** `parseArgs` has no options whose value may be left out. */
export const withPlantedValue = (args: readonly string[]): string[] =>
  args.map(arg => (arg === '--planted' ? '--planted=' : arg))

/** Throws an `Error` if `part`, the value of `--planted`, is in the name of no bug. */
export function checkPlanted({ bugs }: Planted, part: string | undefined): void {
  if (part !== undefined && !Object.keys(bugs).some(name => name.includes(part)))
    throw new Error(`There is no planted bug '${part}'.`)
}

/** Hunts the bugs that have `part` in their names, prints the results, and resolves to the exit status. */
export async function huntAll(planted: Planted, part: string, seed: number): Promise<number> {
  const root = fileURLToPath(new URL('../../../', import.meta.url))
  let missed = 0
  for (const [name, bug] of Object.entries(planted.bugs)) {
    if (!name.includes(part)) continue
    const { seeds, problem } = await hunt(await buildPlanted(root, planted, name), bug, seed)
    if (seeds === undefined) missed++
    const verdict =
      seeds === undefined ? `NOT FOUND in ${bug.within} seeds` : `seed ${seed + seeds - 1}`
    const [text = ''] = problem.split('\n')
    process.stdout.write(`${name} (${bug.about})\n  ${verdict}: ${text}\n`)
  }
  buildsOver()
  process.stdout.write(missed === 0 ? 'All were found.\n' : `${missed} not found.\n`)
  return missed === 0 ? 0 : 1
}
