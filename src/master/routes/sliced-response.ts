// Responses with many rows. They are built in time slices, and requests to a busy master share one
// response.

import { type HttpResponse, jsonText } from '../../actors/http.ts'
import type { Steps } from '../../base/steps.ts'
import type { MasterContext } from '../state/context.ts'
import { WorkQueue } from './work-queue.ts'

export function slicedResponse(
  m: MasterContext,
  make: () => Steps<string>,
): () => Promise<HttpResponse> {
  const queue = new WorkQueue(m)
  let last: Promise<HttpResponse> | undefined
  return () => {
    if (!last || !queue.isBusy) last = queue.run(make).then(text => jsonText(text))
    return last
  }
}

/** A JSON list of all rows, made in one step per item of `all`. */
export function* rowsJson<T>(
  all: Iterable<T>,
  rowsOf: (each: T) => readonly object[],
): Steps<string> {
  const rows: string[] = []
  for (const each of all) {
    for (const row of rowsOf(each)) rows.push(JSON.stringify(row))
    yield
  }
  return `[${rows.join()}]`
}
