// `npm run sim -- services`: explores seeds of the simulation of both schedulers. The exit status is 1 if something did not hold.

import { parseArgs } from 'node:util'
import { whole, withOptions } from '../../options.ts'
import {
  EXPLORATION_OPTIONS,
  explorationHelp,
  explorationOf,
  exploreAll,
  type Simulation,
  sumOf,
  tally,
} from '../../sim/explorer.ts'
import { serveSeeds, WORKER } from '../../sim/seeds.ts'
import { FAULT_KINDS, type FaultKind } from './faults.ts'
import { simulate, type SimulationReport } from './simulate.ts'

const USAGE = `Usage: npm run sim -- services [--seed=N] [--seeds=COUNT] [--jobs=J] [OPTION…]

${explorationHelp('minutes')}

Kinds: ${FAULT_KINDS.join(', ')}
`

const SERVICES: Simulation<FaultKind, SimulationReport> = {
  name: 'services',
  unit: 'minutes',
  everySeeds: 50,
  simulate,
  describe: reports => `${sumOf(reports, 'tasks')} tasks, ${sumOf(reports, 'writes')} writes
faults: ${tally(reports.flatMap(({ struck }) => [...struck]))}`,
}

/** `args`: the arguments behind `services`. Resolves to the exit status. */
export async function servicesCommand(args: string[]): Promise<number> {
  if (args[0] === WORKER) return serveSeeds(simulate)
  const read = () => {
    const options = { ...EXPLORATION_OPTIONS, minutes: { type: 'string', default: '0' } } as const
    const { values } = parseArgs({ args, options })
    return explorationOf(values, whole(values, 'minutes', 0), FAULT_KINDS)
  }
  return withOptions(USAGE, args, read, exploration => exploreAll(SERVICES, exploration))
}
