// Places runs that are ready on an offer. Pure.

import { type Offer, pack, type TaskInfo } from '../../framework/framework.ts'
import type { Job } from '../definition/job.ts'
import type { Run } from '../runs/run.ts'
import { suits } from './constraints.ts'
import { taskOf } from './task.ts'

/** Most tasks for one offer. This many fit into one message to the master, however large their definitions are. */
const MAX_TASKS = 200

/** Runs are tried in the order of `ready`; a run that does not fit does not block later runs. */
export function tasksFor(
  offer: Offer,
  ready: readonly Run[],
  jobs: ReadonlyMap<string, Job>,
): readonly TaskInfo[] {
  const free = (name: string): number =>
    (offer.resources ?? [])
      .filter(resource => resource.name === name)
      .reduce((sum, { scalar }) => sum + (scalar?.value ?? 0), 0)
  const [cpus, mem, disk] = [free('cpus'), free('mem'), free('disk')]
  const requests = []
  for (const run of ready) {
    const job = jobs.get(run.job)
    // Most jobs are too large for what is left of a busy agent, and this test is faster than `pack`.
    if (!job || job.cpus > cpus || job.mem > mem || job.disk > disk) continue
    if (suits(offer, job.constraints)) requests.push(taskOf(job, run, offer))
    if (requests.length === MAX_TASKS) break
  }
  return pack(offer, requests).tasks
}
