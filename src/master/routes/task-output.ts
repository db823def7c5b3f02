// Serves the retained output of a failed task, for when its sandbox or agent is gone.

import { json, text } from '../../actors/http.ts'
import { BAD_ENCODING, parseEncoding } from '../../messages/files.ts'
import type { FileTail, OutputResponse } from '../../messages/history.ts'
import type { MasterContext } from '../state/context.ts'
import { runKey } from '../history/terminated-tasks.ts'
import type { OutputStore } from '../history/output-store.ts'
import { findTask } from '../views/task-details.ts'
import { type AddRoute, reads } from './route-helpers.ts'

export function taskOutputRoute(m: MasterContext, add: AddRoute, store: OutputStore): void {
  add(
    '/task/output',
    'Return the last output of a failed task, even if its sandbox was deleted: ?framework=&task=&encoding=',
    reads(({ query }) => {
      const [frameworkId, taskId] = [query.get('framework'), query.get('task')]
      if (frameworkId === null || taskId === null) {
        return text(400, "Expecting 'framework=' and 'task=' in the query.\n")
      }
      const encoding = parseEncoding(query.get('encoding'))
      if (!encoding) return text(400, BAD_ENCODING)
      if (store.maxBytes === 0)
        return text(404, 'This master retains no task output: --kept_tails=0.\n')
      const output = store.find(frameworkId, taskId)
      const latest = findTask(m, frameworkId, taskId)?.task
      // The output of an earlier run would mislead.
      if (!output || (latest && runKey(latest) !== runKey(output.task))) {
        return text(404, `No output of task '${taskId}' was retained.\n`)
      }
      const { task, hostname, time, stdout, stderr } = output
      const shown = (end: FileTail): FileTail =>
        encoding === 'base64' ? end : { ...end, data: textOf(end) }
      const answer: OutputResponse = {
        framework_id: frameworkId,
        id: taskId,
        slave_id: task.agent_id.value,
        ...(hostname !== undefined && { hostname }),
        time,
        ...(stdout && { stdout: shown(stdout) }),
        ...(stderr && { stderr: shown(stderr) }),
      }
      return json(answer)
    }),
  )
}

/** Decodes the retained output. Skips a partial UTF-8 character at its start, where the output was cut. */
function textOf({ data, total }: FileTail): string {
  const bytes = Buffer.from(data, 'base64')
  let from = 0
  if (bytes.length < total) while (from < 3 && (bytes[from]! & 0xc0) === 0x80) from++
  return new TextDecoder().decode(bytes.subarray(from))
}
