// Plants one small mistake at a time in src and says which test notices it. All of it happens in copies of the working tree, one for
// each test that runs at the same time. Single tests come first, many in one process. What they let pass, and the page, is left to
// whole test files, which start the built commands and a browser.

import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { prebuild } from './build.js'
import { unmountBelow } from './leftovers.js'
import { needsConfinement, runConfined } from './mutants/confine.js'
import { inParallel, say } from './mutants/parallel.js'
import { buildCommands, choose, newInstrumenter, plant } from './mutants/instrument.js'
import { mayNotice, needsBuild } from './mutants/reach.js'
import { coverSingles, endAll, judgeBySingles } from './mutants/single-tests.js'
import { coverFiles, judgeByFiles } from './mutants/test-files.js'
import { Failure, filesBelow } from './run.js'
import { setup } from './setup.js'
import { endWithUs } from './test-file.js'
import { isLong } from './test-kinds.js'
import { select } from './test.js'

/**
 * @typedef {import('./mutants/instrument.js').Planted} Planted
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
  if (files.length === 0) throw new Failure(`No file of src begins with ${places.join(' or ')}.`)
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
      else say(`something is still mounted in ${copy}: unmount it, then remove the folder`)
    }
  }
  endWithUs()
  process.once('exit', remove)
  try {
    const { planted, changed, page } = await plant(instrumenter, chosen, copies)
    const candidates = select(tests).filter(
      file => (long || tests.length > 0 || !isLong(file)) && mayNotice(file, changed),
    )
    say(
      `${planted.length} mistakes in ${changed.size} files; ${candidates.length} test files may notice them …`,
    )
    return await judge(planted, candidates, copies, page, searchS)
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
      throw new Error('--seed, --count, --jobs and --search are whole numbers')
    const [seed = 1, count = 0, jobs = 1, searchS = 0] = numbers
    if (jobs === 0) throw new Error('--jobs is at least 1')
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
 * Switches on one mistake after the other, and runs the tests that reach it until one fails.
 * @param {Planted[]} planted
 * @param {string[]} files of tests
 * @param {string[]} copies
 * @param {import('./mutants/instrument.js').Source[]} page
 * @param {number} searchS a mistake has survived when tests of this length, as they take without it, have not noticed it
 */
async function judge(planted, files, copies, page, searchS) {
  let caught = 0
  /** @type {Map<Planted, string[]>} those that no test noticed so far, with the test files that reach them */
  const left = new Map()
  const note = (/** @type {Planted} */ mistake, /** @type {Verdict} */ verdict) => {
    if ('reachedBy' in verdict) {
      left.set(mistake, [...(left.get(mistake) ?? []), ...verdict.reachedBy])
      return
    }
    left.delete(mistake)
    caught++
    const how = verdict.isEndless ? `${verdict.by}, which does not end` : verdict.by
    say(`caught   ${mistake.what}\n           by ${how}`)
  }

  const { singles, others } = await coverSingles(
    files.filter(file => !needsBuild(file)),
    copies,
  )
  const benches = new Map()
  await inParallel(planted, copies, async (mistake, copy) =>
    note(mistake, await judgeBySingles(mistake, copy, singles, benches, searchS)),
  )
  endAll(benches.values())

  const whole = left.size > 0 ? [...files.filter(needsBuild), ...others] : []
  if (whole.some(needsBuild)) await buildCommands(copies)
  const covered = await coverFiles(whole, copies, page)
  await inParallel([...left.keys()], copies, async (mistake, copy) =>
    note(mistake, await judgeByFiles(mistake, copy, covered, page, searchS)),
  )

  let unreached = 0
  for (const [{ what }, reachedBy] of left) {
    if (reachedBy.length === 0) unreached++
    const tests = [...new Set(reachedBy)].join(', ')
    say(
      tests
        ? `SURVIVED ${what}\n           although it is reached by ${tests}`
        : `NO TEST  ${what}`,
    )
  }
  const share = planted.length === 0 ? 0 : Math.round((100 * caught) / planted.length)
  say(
    `\n${caught} of ${planted.length} mistakes were caught (${share} %); ${left.size - unreached} survived, and no test reaches ${unreached}`,
  )
  return 0
}
