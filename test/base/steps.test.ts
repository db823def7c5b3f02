import t from 'tap'
import { runSteps, type Steps } from '../../src/base/steps.ts'

t.test('all steps are taken, and the result is returned', async t => {
  const taken: number[] = []
  function* work(): Steps<string> {
    for (let step = 0; step < 3; step++) {
      taken.push(step)
      yield
    }
    return 'done'
  }
  t.equal(runSteps(work()), 'done')
  t.strictSame(taken, [0, 1, 2])
})
