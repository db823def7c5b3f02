// `npm run sim -- services`: explores seeds of the simulation of both schedulers, or hunts the
// planted bugs. The exit status is 1 if something did not hold, or a bug was not found.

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
import { checkPlanted, huntAll, withPlantedValue } from '../../sim/planted.ts'
import { serveSeeds, WORKER } from '../../sim/seeds.ts'
import { FAULT_KINDS, type FaultKind } from './faults.ts'
import { PLANTED } from './planted.ts'
import { simulate, type SimulationReport } from './simulate.ts'

const USAGE = `Usage: npm run sim -- services [--seed=N] [--seeds=COUNT] [--jobs=J] [OPTION…]
       npm run sim -- services --planted[=NAME] [--seed=N]

${explorationHelp('minutes')}
  --planted  builds the scheduler with each of the planted bugs, and looks for the first seed that finds it

Kinds: ${FAULT_KINDS.join(', ')}
Planted: ${Object.keys(PLANTED.bugs).join(', ')}
`

const SERVICES: Simulation<FaultKind, SimulationReport> = {
  name: 'services',
  unit: 'minutes',
  everySeeds: 50,
  simulate,
  describe:
    reports => `${sumOf(reports, 'tasks')} tasks, ${sumOf(reports, 'resumed')} starts on existing data, ${sumOf(reports, 'writes')} writes
faults: ${tally(reports.flatMap(({ struck }) => [...struck]))}`,
}

/** `args`: the arguments behind `services`. Resolves to the exit status. */
export async function servicesCommand(args: string[]): Promise<number> {
  if (args[0] === WORKER) return serveSeeds(simulate)
  const read = () => {
    const options = {
      ...EXPLORATION_OPTIONS,
      minutes: { type: 'string', default: '0' },
      planted: { type: 'string' },
    } as const
    const { values } = parseArgs({ args: withPlantedValue(args), options })
    const { planted } = values
    checkPlanted(PLANTED, planted)
    return { ...explorationOf(values, whole(values, 'minutes', 0), FAULT_KINDS), planted }
  }
  return withOptions(USAGE, args, read, options =>
    options.planted === undefined
      ? exploreAll(SERVICES, options)
      : huntAll(PLANTED, options.planted, options.seed),
  )
}
