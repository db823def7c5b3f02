// Chronos' HTTP API, under `/v1/scheduler` and `/scheduler`. A route that changes state responds
// once the change is stored.

import * as v from 'valibot'
import { type HttpRequest, type HttpResponse, withoutSlashesAtEnd } from '../../actors/http.ts'
import { whole } from '../../base/lenient-json.ts'
import { BadRequest, count, object, parseBody } from '../definition/fields.ts'
import { readJob } from '../definition/read-job.ts'
import { jobNamed, postJob, removeJob } from '../runs/jobs.ts'
import { hasTask, type Run, runOfTask } from '../runs/run.ts'
import { done, doneWith, jsonAnswer, refusal, textAnswer } from './answers.ts'
import type { Board } from './board.ts'
import { graphCsv, graphDot } from './graph.ts'
import { histogram, statistic } from './statistics.ts'
import {
  comingRuns,
  durationsOf,
  historyOf,
  jobView,
  runsSummaryOf,
  runView,
  summaryOf,
} from './views.ts'

type Answer = HttpResponse | Promise<HttpResponse>
type Handler = (board: Board, request: HttpRequest, ...parts: string[]) => Answer

/** No operating system accepts a longer command, and many tasks have to fit into one message to the master. */
const MAX_BODY_BYTES = 128 * 1024

/** Each due time in a response costs a calendar search. */
const MAX_TIMES = 100

const Dependent = object({ parents: v.optional(v.unknown()) })
const TaskProgress = object({ numAdditionalElementsProcessed: count() })
/** The default is invalid, so that a missing `statusCode` gets the same message as a wrong one. */
const TaskResult = object({
  statusCode: v.optional(whole(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER), null),
})

/** The first matching route wins. The capture groups of its path are passed to the handler. */
const ROUTES: readonly (readonly [method: string, path: RegExp, handler: Handler])[] = [
  ['POST PUT', /^\/iso8601$/, post],
  ['POST PUT', /^\/dependency$/, postDependent],
  ['GET', /^\/jobs$/, board => jsonAnswer(all(board).map(job => jobView(board, job)))],
  ['GET', /^\/jobs\/search$/, search],
  ['GET', /^\/jobs\/summary$/, summary],
  ['GET', /^\/job\/stat\/([^/]+)$/, stat],
  ['GET', /^\/job\/history\/([^/]+)$/, history],
  ['GET', /^\/job\/next\/([^/]+)$/, coming],
  ['PUT', /^\/job\/success\/([^/]+)$/, markSuccess],
  ['POST', /^\/job\/([^/]+)\/task\/(.+)\/progress$/, reportProgress],
  ['GET', /^\/job\/([^/]+)$/, show],
  ['PUT', /^\/job\/([^/]+)$/, runNow],
  ['DELETE', /^\/job\/([^/]+)$/, remove],
  ['DELETE', /^\/task\/kill\/([^/]+)$/, killTasks],
  ['DELETE', /^\/task\/all$/, emptyQueue],
  ['PUT', /^\/task\/(.+)$/, endTask],
  ['GET', /^\/stats\/([^/]+)$/, stats],
  ['GET', /^\/graph\/dot$/, board => textAnswer(graphDot(board))],
  ['GET', /^\/graph\/csv$/, board => textAnswer(graphCsv(board), 'text/csv')],
  ['GET', /^\/leader$/, leader],
  ['GET', /^\/cluster$/, ({ cluster }) => jsonAnswer(cluster)],
]

/** `subpath`: the request's path without the base. */
export async function answer(
  board: Board,
  request: HttpRequest,
  given: string,
): Promise<HttpResponse> {
  const path = withoutSlashesAtEnd(given)
  const found = ROUTES.filter(([, pattern]) => pattern.test(path))
  const [route] = found.filter(([methods]) => methods.split(' ').includes(request.method))
  if (!route) {
    return found.length > 0
      ? refusal(405, `method ${request.method} is not allowed for ${path}`)
      : refusal(404, `unknown path ${path}`)
  }
  const [, pattern, handler] = route
  try {
    return await handler(board, request, ...(pattern.exec(path) ?? []).slice(1))
  } catch (error) {
    if (error instanceof BadRequest) return refusal(400, error.message)
    throw error
  }
}

const all = ({ books }: Board) => [...books.jobs.values()]

export function leader({ leader: address }: Board): HttpResponse {
  return jsonAnswer({ leader: address })
}

function bodyOf({ body }: HttpRequest): unknown {
  if (body.length > MAX_BODY_BYTES) {
    throw new BadRequest(`the body is larger than ${MAX_BODY_BYTES / 1024} KiB`)
  }
  try {
    return JSON.parse(new TextDecoder().decode(body))
  } catch {
    throw new BadRequest('the body is not valid JSON')
  }
}

async function post(board: Board, request: HttpRequest): Promise<HttpResponse> {
  const nowMs = board.nowMs()
  const warnings: string[] = []
  const job = readJob(bodyOf(request), board.defaults, nowMs, warning => warnings.push(warning))
  if (warnings.length > 0 && request.query.get('strict') === 'true') {
    throw new BadRequest(warnings.join('; '))
  }
  warnings.push(...postJob(board.books, job, nowMs))
  if (warnings.length > 0) board.books.tell({ kind: 'warning', job, message: warnings.join('; ') })
  board.progress.advanceJob(job.name, nowMs)
  await board.save()
  return doneWith(warnings)
}

function postDependent(board: Board, request: HttpRequest): Answer {
  if (parseBody(Dependent, bodyOf(request)).parents === undefined) {
    throw new BadRequest("a dependent job must have 'parents'")
  }
  return post(board, request)
}

function countIn(query: URLSearchParams, name: string, fallback: number): number {
  const text = query.get(name) ?? String(fallback)
  if (!/^\d+$/.test(text)) throw new BadRequest(`'${name}' must be a number`)
  return Number(text)
}

function search(board: Board, { query }: HttpRequest): HttpResponse {
  const wanted = (name: string) => (query.get(name) ?? '').toLowerCase()
  const [limit, offset] = [countIn(query, 'limit', 10), countIn(query, 'offset', 0)]
  const found = all(board).filter(({ name, command }) => {
    const [ownName, ownCommand] = [name.toLowerCase(), command.toLowerCase()]
    const isAny = ownName.includes(wanted('any')) || ownCommand.includes(wanted('any'))
    return ownName.includes(wanted('name')) && ownCommand.includes(wanted('command')) && isAny
  })
  return jsonAnswer(found.slice(offset, offset + limit).map(job => jobView(board, job)))
}

function summary(board: Board, { query }: HttpRequest): HttpResponse {
  const hasRuns = query.getAll('embed').includes('runs')
  const jobs = all(board).map(job => ({
    ...summaryOf(board, job),
    ...(hasRuns && runsSummaryOf(board, job)),
  }))
  return jsonAnswer({ jobs })
}

function show(board: Board, _: HttpRequest, name = ''): HttpResponse {
  return jsonAnswer(jobView(board, jobNamed(board.books, name)))
}

function stat(board: Board, _: HttpRequest, name = ''): HttpResponse {
  jobNamed(board.books, name)
  const taskStatHistory = historyOf(board, name).map(run => runView(board, run))
  return jsonAnswer({ histogram: histogram(durationsOf(board, name)), taskStatHistory })
}

/** All retained runs, including skipped ones. */
function history(board: Board, _: HttpRequest, name = ''): HttpResponse {
  jobNamed(board.books, name)
  const runs = board.books.runsOf(name)
  return jsonAnswer(runs.toReversed().map(run => runView(board, run)))
}

/** `?count=5`: how many due times to show. */
function coming(board: Board, { query }: HttpRequest, name = ''): HttpResponse {
  const most = Math.min(countIn(query, 'count', 5), MAX_TIMES)
  return jsonAnswer(comingRuns(board, jobNamed(board.books, name), most))
}

async function markSuccess(board: Board, _: HttpRequest, name = ''): Promise<HttpResponse> {
  board.progress.markSuccess(jobNamed(board.books, name), board.nowMs())
  await board.save()
  return textAnswer(`${name} is marked as successful\n`)
}

async function runNow(board: Board, request: HttpRequest, name = ''): Promise<HttpResponse> {
  const text = (request.query.get('arguments') ?? '').replaceAll(';', '').trim()
  board.progress.runNow(jobNamed(board.books, name), text, board.nowMs())
  await board.save()
  return done
}

async function remove(board: Board, _: HttpRequest, name = ''): Promise<HttpResponse> {
  const running = removeJob(board.books, name, board.nowMs())
  await board.save()
  for (const run of running) board.kill(run)
  return done
}

async function killTasks(board: Board, _: HttpRequest, name = ''): Promise<HttpResponse> {
  const running = board.books.openOf(jobNamed(board.books, name).name).filter(hasTask)
  for (const run of running) {
    if (run.isUnreported) board.progress.end(run, 'killed', 'Killed on request', board.nowMs())
    else board.books.setRun({ ...run, isUnwanted: true })
  }
  await board.save()
  for (const run of running) board.kill(run)
  return done
}

async function emptyQueue(board: Board): Promise<HttpResponse> {
  const nowMs = board.nowMs()
  const queued = [...board.books.open.values()].filter(run => !hasTask(run))
  for (const run of queued) {
    board.books.setRun({
      ...run,
      state: 'skipped',
      endedMs: nowMs,
      message: 'The queue was emptied',
    })
  }
  await board.save()
  return done
}

/** Throws a `BadRequest` unless the task is active. */
function runNamed(board: Board, taskId: string): Run {
  const { job = '', key = '' } = runOfTask(taskId) ?? {}
  const run = board.books.run(job, key)
  if (run && hasTask(run)) return run
  throw new BadRequest(`there is no running task '${taskId}'`)
}

/** An `async` job reports its own result. */
async function endTask(board: Board, request: HttpRequest, taskId = ''): Promise<HttpResponse> {
  const { statusCode: code } = parseBody(TaskResult, bodyOf(request))
  const run = runNamed(board, taskId)
  const end = code === 0 ? 'success' : 'failure'
  board.progress.end(run, end, `The job reported status ${code}`, board.nowMs())
  await board.save()
  return done
}

async function reportProgress(
  board: Board,
  request: HttpRequest,
  name = '',
  taskId = '',
): Promise<HttpResponse> {
  if (!jobNamed(board.books, name).dataProcessingJobType) {
    throw new BadRequest(`job '${name}' cannot report progress: its dataProcessingJobType is false`)
  }
  const run = runNamed(board, taskId)
  const { numAdditionalElementsProcessed: more } = parseBody(TaskProgress, bodyOf(request))
  board.books.setRun({ ...run, elements: (run.elements ?? 0) + more })
  await board.save()
  return done
}

function stats(board: Board, _: HttpRequest, which = ''): HttpResponse {
  if (statistic(which, []) === undefined) throw new BadRequest(`unknown statistic '${which}'`)
  const rows = all(board).map(({ name }) => {
    const time = (statistic(which, durationsOf(board, name)) ?? 0) / 1_000
    return { jobNameLabel: name, time }
  })
  return jsonAnswer(rows.sort((a, b) => b.time - a.time))
}
