// A job as the API returns it.

import type { Job } from './job.ts'

/** `schedule` starts at the next due time. `uris` mirrors `fetch`. */
export function showJob(job: Job, schedule: string | undefined): object {
  const { fetch, schedule: _, ...rest } = job
  return {
    ...rest,
    fetch,
    uris: fetch.map(({ uri }) => uri),
    ...(schedule !== undefined && { schedule }),
  }
}
