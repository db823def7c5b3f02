// Placement of ready runs on offers.

import t from 'tap'
import type { Offer } from '../../../src/framework/framework.ts'
import type { Job } from '../../../src/jobs/definition/job.ts'
import { Placement } from '../../../src/jobs/launch/place.ts'
import type { Run } from '../../../src/jobs/runs/run.ts'
import { JobState } from '../../../src/jobs/runs/state.ts'
import { jobOf, runOf, START } from '../fixture.ts'
import { TestBed } from '../test-bed.ts'

const ID = `ct:${START}:0:a:`

const offerOf = (...amounts: [string, number][]): Offer => ({
  id: { value: 'O1' },
  framework_id: { value: 'F1' },
  agent_id: { value: 'S1' },
  hostname: 'node-1',
  resources: amounts.map(([name, value]) => ({ name, type: 'SCALAR', scalar: { value } })),
})

const placementOf = (jobs: ReadonlyMap<string, Job>, runs: readonly Run[] = []) => {
  const jobState = new JobState(new Map([['jobs', jobs]]))
  for (const run of runs) jobState.setRun(run)
  return new Placement(jobState)
}

const tasksFor = (offer: Offer, ready: readonly Run[], jobs: ReadonlyMap<string, Job>) =>
  placementOf(jobs).place(offer, ready, START).tasks

const roomy = (agent: string, more: Partial<Offer> = {}): Offer => ({
  ...offerOf(['cpus', 1e3], ['mem', 1e6], ['disk', 1e6]),
  agent_id: { value: agent },
  hostname: agent,
  ...more,
})

t.test('an agent gets no job whose container it cannot run, and the reason is shown', async t => {
  const job = jobOf({ container: { image: 'alpine' } })
  const placement = placementOf(new Map([['a', job]]))
  const plain = roomy('S1', { container_support: ['mesos'] })
  const docker = roomy('S2', { container_support: ['docker'] })
  t.equal(placement.whyNoAgent(job), undefined)
  placement.offered([plain, docker], START)
  t.equal(placement.place(plain, [runOf()], START).tasks.length, 0)
  t.equal(placement.place(docker, [runOf()], START).tasks.length, 1)
  t.equal(placement.whyNoAgent(job), undefined)
  t.match(placement.whyNoAgent({ ...job, constraints: [['hostname', 'EQUALS', 'S1']] }), /Docker/)
  placement.removeAgent('S2')
  t.match(placement.whyNoAgent(job), /On S1 it needs Docker/)
})

t.test('a retry waits ten seconds for an agent where its run has not failed', async t => {
  const retry = runOf({ attempt: 1, failures: 1 })
  const failed = runOf({ state: 'failure', agentId: 'S1' })
  const placement = placementOf(new Map([['a', jobOf()]]), [failed, retry])
  const count = (agent: string, ms = 0) =>
    placement.place(roomy(agent), [retry], START + ms).tasks.length
  placement.offered([roomy('S1'), roomy('full', { resources: [] })], START)
  t.equal(count('S1'), 1, 'there is no other agent with enough resources')
  placement.offered([roomy('S2')], START)
  t.strictSame([count('S1'), count('S2'), count('S1', 9_999), count('S1', 10_000)], [0, 1, 0, 1])
})

t.test('runs that are too large do not block others', async t => {
  const offer = offerOf(['cpus', 1], ['cpus', 1], ['mem', 64], ['disk', 32])
  const exact = { cpus: 2, mem: 64, disk: 32 }
  for (const more of [{ cpus: 3 }, { mem: 65 }, { disk: 33 }]) {
    const jobs = new Map([
      ['a', jobOf(exact)],
      ['large', jobOf({ ...exact, ...more, name: 'large' })],
    ])
    const large = Array.from({ length: 200 }, (_, dueMs) => runOf({ job: 'large', dueMs }))
    const tasks = tasksFor(offer, [runOf({ job: 'gone' }), ...large, runOf()], jobs)
    t.strictSame(
      tasks.map(({ task_id }) => task_id.value),
      [ID],
    )
  }
})

t.test('an offer gets two hundred tasks at most', async t => {
  const offer = offerOf(['cpus', 1e3], ['mem', 1e6], ['disk', 1e6])
  const ready = Array.from({ length: 201 }, (_, dueMs) => runOf({ dueMs }))
  const jobs = new Map([['a', jobOf()]])
  t.equal(tasksFor(offer, ready, jobs).length, 200)
  const { resources: _, ...empty } = offer
  t.strictSame(tasksFor(empty, ready, jobs), [])
})

t.test('high-priority jobs go first, and jobs that fit nowhere block no others', async t => {
  const bed = new TestBed({ program: () => ({ durationMs: 30_000 }) })
  await bed.advance(5_000)
  await bed.post({ name: 'nowhere', command: 'x', constraints: [['rack', 'EQUALS', 'r1']] })
  await bed.post({ name: 'huge', command: 'x', cpus: 64 })
  await bed.post({ name: 'first', command: 'x', cpus: 4 })
  await bed.advance(10_000)
  await bed.post({ name: 'normal', command: 'x', cpus: 4 })
  await bed.post({ name: 'urgent', command: 'x', cpus: 4, highPriority: true })
  await bed.advance(5 * 60_000)
  t.same(
    bed.starts.map(({ job }) => job),
    ['first', 'urgent', 'normal'],
  )
  t.match(await bed.summary(), [
    { name: 'nowhere', state: 'queued', reason: /constraints rack EQUALS r1/ },
    { name: 'huge', reason: /No offer has 64 CPUs/ },
  ])
  await bed.stop()
})
