// Reads the last output of a failed task from the master, for the notices of mesos-chronos.

import * as v from 'valibot'
import type { Output } from '../../jobs/notices/notice.ts'
import { serverAt } from '../client/caller.ts'
import { sendRequest, EXPECTED_MASTER, parseResponse } from '../client/request.ts'

const Stream = v.optional(v.object({ data: v.string() }))
const Answer = v.object({ stdout: Stream, stderr: Stream })

/** Undefined if the master has no output of the task, which it fetches shortly after the failure. */
export async function readTaskOutput(
  cluster_secret: string | undefined,
  address: string,
  framework: string,
  task: string,
): Promise<Output | undefined> {
  const master = await serverAt(address, { cluster_secret })
  const query = new URLSearchParams({ framework, task })
  const answer = await sendRequest(master, `/task/output?${query.toString()}`)
  if (answer.status === 404) return undefined
  const { stdout, stderr } = parseResponse(master, answer, Answer, EXPECTED_MASTER)
  return (stdout ?? stderr) && { stdout: stdout?.data ?? '', stderr: stderr?.data ?? '' }
}
