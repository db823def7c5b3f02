// `npm run chaos -- services`: schedulers, masters and agents are killed and paused while services
// change and jobs are due.

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { freePorts } from '../../../bench/ports.ts'
import { whyNoZooKeeper, ZooKeeperServer } from '../../process/zookeeper-server.ts'
import { distributionText } from '../distribution.ts'
import { some, whole, withOptions } from '../../options.ts'
import { openRunDirectory } from '../run-directory.ts'
import type { Fleet } from './fleet.ts'
import { STRIKE_KINDS, type StrikeKind } from './plan.ts'
import { remainsOf } from './remains.ts'
import { runServiceRounds } from './run.ts'

const USAGE = `Usage: npm run chaos -- services [--rounds=N] [--seed=N] [--kinds=LIST] [--zk] [--keep]

  --rounds  how many, one after the other; default 200
  --seed    chooses changes and faults; default: any, and printed
  --kinds   of faults, with commas between; default: all
  --zk      a real ZooKeeper elects all leaders; default: masters and schedulers elect them among themselves
  --keep    leaves the directory with logs and work_dirs, whatever came out, and says where it is

Kinds: ${STRIKE_KINDS.join(', ')}
`

interface Options {
  readonly rounds: number
  readonly seed: number
  readonly kinds: readonly StrikeKind[]
  readonly zk: boolean
  readonly keep: boolean
}

const say = (line: string): void => void process.stdout.write(`${line}\n`)

/** Throws an `Error` that says what is wrong. */
function readOptions(args: string[]): Options {
  const { values } = parseArgs({
    args,
    options: {
      rounds: { type: 'string', default: '200' },
      seed: { type: 'string', default: String(Date.now() % 1_000_000) },
      kinds: { type: 'string', default: STRIKE_KINDS.join() },
      zk: { type: 'boolean', default: false },
      keep: { type: 'boolean', default: false },
    },
  })
  return {
    rounds: whole(values, 'rounds', 1),
    seed: whole(values, 'seed', 0),
    kinds: some(STRIKE_KINDS, 'kinds', values.kinds),
    zk: values.zk,
    keep: values.keep,
  }
}

/** Runs the rounds, and resolves to the exit status. */
export const servicesChaos = (args: readonly string[]): Promise<number> =>
  withOptions(USAGE, args, readOptions, chaos)

async function chaos(options: Options): Promise<number> {
  const { seed, rounds, zk, keep } = options
  const missing = zk ? whyNoZooKeeper() : undefined
  if (missing !== undefined) return (process.stderr.write(`${missing}\n`), 1)
  let fleet: Fleet | undefined
  const dir = openRunDirectory(keep, async () => {
    await fleet?.stop()
    if (fleet) await remainsOf(fleet, 'stopped')
  })
  const [port = 0] = zk ? await freePorts(1) : []
  const zookeeper = zk ? new ZooKeeperServer(join(dir, 'zookeeper'), port) : undefined
  await zookeeper?.start()
  process.once('exit', () => void zookeeper?.kill())
  say(`seed ${seed}, ${rounds} rounds${zk ? ', ZooKeeper elects' : ''}`)
  if (keep) say(`in ${dir}`)
  const report = await runServiceRounds({
    ...options,
    dir,
    zookeeper: zookeeper?.address,
    say,
    running: it => (fleet = it),
  })
  await zookeeper?.kill()
  const { problems, leaderMs, quietMs } = report
  say('\nfrom the fault of a leader to the answer of the next one:')
  say(distributionText(leaderMs))
  say(`${report.kept} pauses of a leader left it the leader`)
  say('from the last fault of a round until all was as wanted:')
  say(distributionText(new Map([['rounds', quietMs]])))
  say(
    `${report.rounds} rounds, ${report.changes} changes, ${report.instances} instances, ${report.resumed} starts on existing data, ${report.jobRuns} runs of jobs; ${problems.length} problems`,
  )
  for (const problem of problems) say(`PROBLEM: ${problem}`)
  if (problems.length > 0) {
    const more = zk ? ' --zk' : ''
    say(`again: npm run chaos -- services --seed=${seed} --rounds=${rounds}${more}`)
  }
  if (keep || problems.length > 0) say(`logs and work_dirs: ${dir}`)
  else rmSync(dir, { recursive: true, force: true })
  return problems.length > 0 ? 1 : 0
}
