import t from 'tap'
import { explore } from '../../src/sim/exploration.ts'

/**
 * Seeds that found something, by what was wrong. What a seed does changes with the code, so each of these bugs has a test
 * of its own as well.
 */
const FOUND: Readonly<Record<string, readonly [seed: number, minutes: number]>> = {
  'an end was taken for one acknowledged long ago, for an older list lacked the task': [
    100_982, 10,
  ],
  'an acknowledgement of what its master had not seen left the task in the state': [101_525, 10],
  'a kill from before its agent was disconnected ended a task that others had ended': [200_388, 10],
  'the late end of an executor took the next one of its id out of the state': [300_007, 10],
  'tasks that ran were unknown, for their agent had said what it ran before they came': [
    400_250, 10,
  ],
  'a task held a volume that was never made': [8_672, 1],
  'an end that nobody waited for was sent until its framework came back': [12_101, 1],
  'a loan stayed with its borrower, for its owner had declined memory without CPUs': [31_577, 1],
}

for (const [bug, [seed, minutes]] of Object.entries(FOUND)) {
  t.test(`regression: ${bug} (seed ${seed})`, async t => {
    const report = await explore({ seed, minutes })
    t.strictSame(report.problems, [], report.replay)
  })
}
