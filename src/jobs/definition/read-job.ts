// From the JSON of a job to a checked `Job`. Pure.

import {
  parsePeriod,
  parseSchedule,
  ScheduleError,
  splitZone,
  timeText,
} from '../schedule/schedule.ts'
import { BadRequest, Fields } from './fields.ts'
import { readConstraints } from './constraint.ts'
import { CATCH_UPS, type Fetch, type Job, OVERLAPS, sizeOf } from './job.ts'
import { readContainer } from './read-container.ts'
import { refuseMisplacedContainer, unknownFieldWarnings } from './unknown-fields.ts'

/** Values for fields that a definition leaves out. */
export interface Defaults {
  readonly epsilon: string
  readonly cpus: number
  readonly mem: number
  readonly disk: number
  readonly user: string
}

/** An id of a task has the job's name in it, and 255 characters at most. */
const MAX_NAME = 200
/** Defaults can make a definition many times larger than the request that has it. */
const MAX_JOB_BYTES = 512 * 1024

type Warn = (message: string) => void

/**
 * Throws a `BadRequest`. A job with neither schedule nor parents runs once, now. `warn` is called
 * for each part of the definition that is ignored.
 */
export function readJob(
  json: unknown,
  defaults: Defaults,
  nowMs: number,
  warn: Warn = () => {},
): Job {
  const fields = new Fields(json)
  const job = readFields(fields, defaults, nowMs, warn)
  if (sizeOf(job) > MAX_JOB_BYTES) {
    throw new BadRequest(
      `the job has more than ${MAX_JOB_BYTES / 1024} KiB with its defaults and compiled patterns`,
    )
  }
  if (job.parents && fields.text('schedule') !== '') warn("'schedule' is ignored beside 'parents'")
  const unknown = fields.unknown()
  if (!job.container) refuseMisplacedContainer(unknown)
  if (!job.container && fields.has('container')) {
    warn("'container' has no 'image', and is ignored: the command runs directly on the agent")
  }
  for (const warning of unknownFieldWarnings(unknown)) warn(warning)
  return job
}

function readFields(fields: Fields, defaults: Defaults, nowMs: number, warn: Warn): Job {
  const name = fields.text('name')
  // Browsers and curl drop the last segment of a URL's path if it is only dots.
  if (!/^(?!\.+$)[\w.-]+$/.test(name)) {
    throw new BadRequest(
      `'${name}' is not a name of a job: expected letters, digits, underscores, dots and hyphens`,
    )
  }
  if (name.length > MAX_NAME) {
    throw new BadRequest(`the name of the job is longer than ${MAX_NAME} characters`)
  }
  const container = readContainer(fields.object('container'))
  return {
    name,
    command: fields.text('command'),
    shell: fields.flag('shell', true),
    arguments: fields.texts('arguments'),
    scheduleTimeZone: fields.text('scheduleTimeZone'),
    ...(fields.has('parents') ? readParents(fields, name) : readSchedule(fields, nowMs)),
    epsilon: readEpsilon(fields.text('epsilon') || defaults.epsilon),
    async: fields.flag('async'),
    retries: fields.count('retries', 2),
    owner: fields.text('owner'),
    ownerName: fields.text('ownerName'),
    description: fields.text('description'),
    disabled: fields.flag('disabled'),
    softError: fields.flag('softError'),
    concurrent: fields.flag('concurrent'),
    ...(fields.has('overlap') && { overlap: fields.choice('overlap', OVERLAPS, 'queue') }),
    ...(fields.has('catchUp') && { catchUp: fields.choice('catchUp', CATCH_UPS, 'once') }),
    highPriority: fields.flag('highPriority'),
    cpus: fields.amount('cpus') || defaults.cpus,
    mem: fields.amount('mem') || defaults.mem,
    disk: fields.amount('disk') || defaults.disk,
    maxCompletionTime: fields.count('maxCompletionTime'),
    runAsUser: fields.text('runAsUser') || defaults.user,
    fetch: readFetch(fields),
    environmentVariables: fields.each('environmentVariables', variable => ({
      name: variable.text('name'),
      value: variable.text('value'),
    })),
    constraints: readConstraints(fields.rows('constraints'), warn),
    ...(container && { container }),
    executor: fields.text('executor'),
    executorFlags: fields.text('executorFlags'),
    taskInfoData: fields.text('taskInfoData'),
    dataProcessingJobType: fields.flag('dataProcessingJobType'),
    successCount: fields.count('successCount'),
    errorCount: fields.count('errorCount'),
    errorsSinceLastSuccess: fields.count('errorsSinceLastSuccess'),
    lastSuccess: fields.text('lastSuccess'),
    lastError: fields.text('lastError'),
  }
}

function readParents(fields: Fields, name: string): Pick<Job, 'parents'> {
  const parents = [...new Set(fields.texts('parents'))]
  if (parents.length === 0) throw new BadRequest(`the list of parents of '${name}' is empty`)
  return { parents }
}

/** A zone in brackets is stored as `scheduleTimeZone`: older versions and clients know that. */
function readSchedule(fields: Fields, nowMs: number): Pick<Job, 'schedule' | 'scheduleTimeZone'> {
  const given = fields.has('schedule') ? fields.text('schedule').trim() : 'R1//PT24H'
  return asked(() => {
    const { text, zone } = splitZone(given) ?? { text: given, zone: '' }
    const scheduleTimeZone = fields.text('scheduleTimeZone') || zone
    const schedule = parseSchedule(text, scheduleTimeZone, nowMs)
    // An empty start is filled in now, because the next process would read it as a later time.
    const start = timeText(nowMs, schedule.zone)
    return { schedule: text.replace(/^(R\d*)\/\//i, `$1/${start}/`), scheduleTimeZone }
  })
}

function readEpsilon(text: string): string {
  asked(() => parsePeriod(text))
  return text
}

/** Turns a `ScheduleError` into a `BadRequest`. */
function asked<T>(read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw error instanceof ScheduleError ? new BadRequest(error.message) : error
  }
}

function readFetch(fields: Fields): Fetch[] {
  const uris = fields.texts('uris')
  const fetch = fields.each(
    'fetch',
    (file): Fetch => ({
      uri: file.text('uri'),
      ...file.optional('output_file'),
      executable: file.flag('executable'),
      cache: file.flag('cache'),
      extract: file.flag('extract', true),
    }),
  )
  if (uris.length === 0) return fetch
  // An answer of GET /jobs has both lists, with the same files, and can be posted unchanged.
  const isMirrored =
    fetch.length === uris.length && fetch.every(({ uri }, index) => uri === uris[index])
  if (isMirrored) return fetch
  if (fetch.length > 0) throw new BadRequest("'uris' is the old form of 'fetch': give one of them")
  return uris.map(uri => ({ uri, executable: false, cache: false, extract: true }))
}
