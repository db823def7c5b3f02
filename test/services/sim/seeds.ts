// Seeds as tests. They are spread over two files, so that each stays well within its time limit.

import type { Test } from 'tap'
import { simulate } from './simulate.ts'

export function testSeeds(t: Test, first: number, last: number): void {
  for (let seed = first; seed <= last; seed++) {
    void t.test(`seed ${seed}`, async t => {
      const { problems } = await simulate({ seed, minutes: 3 })
      t.strictSame(problems, [], `npm run sim -- services --seed=${seed} --minutes=3`)
    })
  }
}
