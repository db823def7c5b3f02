// Mutation testing: activates one mutant at a time in src, and reports which test kills it. Each
// job works in its own copy of the working tree. Single tests run first, many in one process.
// Surviving mutants, and those in the dashboard, then go to whole test files, which start the built
// commands or a browser.

import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { prebuild } from './build.js'
import { unmountBelow } from './leftovers.js'
import { needsConfinement, runConfined } from './mutants/confine.js'
import { inParallel, print } from './mutants/parallel.js'
import { buildCommands, choose, newInstrumenter, instrumentCopies } from './mutants/instrument.js'
import { mayKill, needsBuild } from './mutants/reach.js'
import { coverSingles, endAll, testWithSingles } from './mutants/single-tests.js'
import { coverFiles, testWithFiles } from './mutants/test-files.js'
import { Failure, filesBelow } from './run.js'
import { setup } from './setup.js'
import { killTestsOnSignal } from './test-file.js'
import { isLong } from './test-kinds.js'
import { select } from './test.js'

/**
 * @typedef {import('./mutants/instrument.js').Mutant} Mutant
 * @typedef {import('./mutants/instrument.js').Verdict} Verdict
 */

/**
 * @param {string[]} args
 * @returns {Promise<number>} the exit status
 */
export async function mutants(args) {
  const { seed, count, jobs, searchS, long, places, tests } = options(args)
  if (!process.getBuiltinModule) throw new Failure('npm run mutants needs Node 20.16 or newer.')
  await setup({ build: false })
  if (needsConfinement()) return runConfined()
  await prebuild()
  const files = filesBelow('src').filter(
    file => /\.tsx?$/.test(file) && places.some(place => file.startsWith(place)),
  )
  if (files.length === 0) throw new Failure(`No file in src starts with ${places.join(' or ')}.`)
  const instrumenter = await newInstrumenter()
  const chosen = await choose(instrumenter, files, seed, count)

  const copies = Array.from({ length: jobs }, () => {
    const copy = mkdtempSync(join(tmpdir(), 'mesos-mutants-'))
    chmodSync(copy, 0o755) // some tests run programs as other users
    return copy
  })
  const remove = () => {
    for (const copy of copies) {
      if (unmountBelow(copy)) rmSync(copy, { recursive: true, force: true })
      else print(`something is still mounted in ${copy}: unmount it, then remove the folder`)
    }
  }
  killTestsOnSignal()
  process.once('exit', remove)
  try {
    const { inserted, changed, page } = await instrumentCopies(instrumenter, chosen, copies)
    const candidates = select(tests).filter(
      file => (long || tests.length > 0 || !isLong(file)) && mayKill(file, changed),
    )
    print(
      `${inserted.length} mutants in ${changed.size} files; ${candidates.length} test files may kill them …`,
    )
    return await testMutants(inserted, candidates, copies, page, searchS)
  } finally {
    remove()
  }
}

/** @param {string[]} args */
function options(args) {
  try {
    const { values, positionals } = parseArgs({
      args,
      allowPositionals: true,
      options: {
        seed: { type: 'string', default: '1' },
        count: { type: 'string', default: '48' },
        jobs: { type: 'string', default: String(availableParallelism()) },
        search: { type: 'string', default: '240' },
        long: { type: 'boolean', default: false },
      },
    })
    const numbers = [values.seed, values.count, values.jobs, values.search].map(Number)
    if (!numbers.every(it => Number.isSafeInteger(it) && it >= 0))
      throw new Error('--seed, --count, --jobs and --search must be non-negative integers')
    const [seed = 1, count = 0, jobs = 1, searchS = 0] = numbers
    if (jobs === 0) throw new Error('--jobs must be at least 1')
    const places = positionals.filter(it => it.startsWith('src'))
    const tests = positionals.filter(it => !it.startsWith('src'))
    const { long } = values
    return {
      seed,
      count,
      jobs,
      searchS,
      long,
      places: places.length > 0 ? places : ['src/'],
      tests,
    }
  } catch (error) {
    throw new Failure(
      `${error instanceof Error ? error.message : String(error)}\nUsage: npm run mutants -- [--seed=N] [--count=N] [--jobs=J] [--search=SECONDS] [--long] [src/FOLDER…] [TEST…]`,
    )
  }
}

/**
 * Activates each mutant in turn, and runs the tests that reach it until one fails.
 * @param {Mutant[]} inserted
 * @param {string[]} files of tests
 * @param {string[]} copies
 * @param {import('./mutants/instrument.js').Source[]} page
 * @param {number} searchS a mutant survives after tests that normally take this many seconds
 */
async function testMutants(inserted, files, copies, page, searchS) {
  let killed = 0
  /** @type {Map<Mutant, string[]>} those that no test has killed so far, with the test files that reach them */
  const left = new Map()
  const note = (/** @type {Mutant} */ mutant, /** @type {Verdict} */ verdict) => {
    if ('reachedBy' in verdict) {
      left.set(mutant, [...(left.get(mutant) ?? []), ...verdict.reachedBy])
      return
    }
    left.delete(mutant)
    killed++
    const how = verdict.timedOut ? `${verdict.by}, which timed out` : verdict.by
    print(`killed   ${mutant.what}\n           by ${how}`)
  }

  const { singles, others } = await coverSingles(
    files.filter(file => !needsBuild(file)),
    copies,
  )
  const workers = new Map()
  await inParallel(inserted, copies, async (mutant, copy) =>
    note(mutant, await testWithSingles(mutant, copy, singles, workers, searchS)),
  )
  endAll(workers.values())

  const whole = left.size > 0 ? [...files.filter(needsBuild), ...others] : []
  if (whole.some(needsBuild)) await buildCommands(copies)
  const covered = await coverFiles(whole, copies, page)
  await inParallel([...left.keys()], copies, async (mutant, copy) =>
    note(mutant, await testWithFiles(mutant, copy, covered, page, searchS)),
  )

  let unreached = 0
  for (const [{ what }, reachedBy] of left) {
    if (reachedBy.length === 0) unreached++
    const tests = [...new Set(reachedBy)].join(', ')
    print(
      tests
        ? `SURVIVED ${what}\n           although it is reached by ${tests}`
        : `NO TEST  ${what}`,
    )
  }
  const share = inserted.length === 0 ? 0 : Math.round((100 * killed) / inserted.length)
  print(
    `\n${killed} of ${inserted.length} mutants were killed (${share} %); ${left.size - unreached} survived, and no test reaches ${unreached}`,
  )
  return 0
}
