// Notices to the owners of jobs. Pure.

import type { Job } from '../definition/job.ts'
import type { News } from '../runs/books.ts'

export interface Notice {
  readonly subject: string
  readonly message: string
  readonly job: Job
  /** One address for each owner. Empty: only webhooks get the notice. */
  readonly to: readonly string[]
}

/** Sends a notice somewhere. Rejects if it did not arrive. */
export type Sender = (notice: Notice) => Promise<void>

/** Undefined for what is only logged. `cluster`: a name that the subject begins with. */
export function noticeOf(news: News, cluster?: string): Notice | undefined {
  const notice = told(news)
  if (!notice || cluster === undefined) return notice
  return { ...notice, subject: `[${cluster}] ${notice.subject}` }
}

function told({ kind, job, message }: News): Notice | undefined {
  const { name, owner } = job
  const to = owner.split(',').flatMap(address => address.trim() || [])
  const notice = { job, to }
  switch (kind) {
    case 'failed': {
      const times = `${job.errorsSinceLastSuccess} failures since the last success`
      const text = `The job '${name}' has failed: ${message || 'no reason is known'}. ${times}.`
      return { ...notice, subject: `job '${name}' failed`, message: text }
    }
    case 'disabled':
      return {
        ...notice,
        subject: `job '${name}' disabled`,
        message: `The job '${name}' is disabled: ${message}.`,
      }
    case 'deleted':
      return {
        ...notice,
        subject: `job '${name}' deleted`,
        message: `The job '${name}' was deleted.`,
      }
    case 'skipped':
    case 'merged':
      return undefined
  }
}
