// Requests of operators to the simulated cluster's master.

import type { HttpResponse } from '../actors/http.ts'
import { type Cluster, MASTER } from './cluster.ts'

/** The status of an answer, and its text. Without a master the status is 0. The answer may never come. */
export async function sendRequest(
  cluster: Cluster,
  path: string,
  body?: object,
): Promise<{ readonly status: number; readonly text: string }> {
  if (cluster.isDown(MASTER)) return { status: 0, text: 'there is no master' }
  const { status, body: text }: HttpResponse = await cluster.request(path, body)
  return { status, text: String(text) }
}

/** The answer of the leading master. Undefined if no master leads, or if the master refuses. The answer may never come. */
export async function leaderResponse(
  cluster: Cluster,
  path: string,
  body?: object,
): Promise<string | undefined> {
  const { status, text } = await sendRequest(cluster, path, body)
  return status === 200 ? text : undefined
}
