// The scheduler's responses match the schemas that the CLI and the web page rely on.

import t from 'tap'
import * as v from 'valibot'
import { Run, Summary } from '../../../src/messages/chronos-api.ts'
import { HOUR, HOURLY, JobFixture } from '../fixture.ts'

t.test('the job summary and the run history match their schemas', async t => {
  const fixture = new JobFixture().post({ schedule: HOURLY }).end('success', 'a', 'done').at(HOUR)
  t.match(v.parse(Summary, await fixture.get('/jobs/summary?embed=runs')).jobs, [
    { state: 'queued', nextRun: String, reason: String, missedRuns: Number },
  ])
  t.match(v.parse(v.array(Run), await fixture.get('/job/history/a')), [
    { status: 'Idle' },
    { status: 'Success', host: 'node-1' },
  ])
})
