// Shortens a status that is too large. An executor may add a lot of data, but the state itself has to arrive.

import { formatBytes } from '../base/bytes.ts'
import { MAX_BYTES, whyTooLarge } from './size.ts'
import type { TaskStatus } from './status.ts'

/** The length to which a message is cut, in characters. */
const MESSAGE_CHARACTERS = 4_096

/** The status without the fields that are too large. Its message says which were left out. */
export function withinSize<S extends TaskStatus>(status: S): S {
  const { data, ...rest } = status
  const dataFits = Buffer.byteLength(data ?? '', 'base64') <= MAX_BYTES.statusData
  const restFits = whyTooLarge('status', rest) === undefined
  if (dataFits && restFits) return status
  const kept = restFits ? { ...status } : essentialFields(status)
  if (!dataFits) delete kept.data
  const max = dataFits ? MAX_BYTES.status : MAX_BYTES.statusData
  const what = dataFits ? 'other fields' : restFits ? 'its data' : 'data and other fields'
  const note = `(${what} omitted: larger than ${formatBytes(max)})`
  return { ...kept, message: kept.message ? `${kept.message} ${note}` : note }
}

/** The fields that the cluster itself needs. */
function essentialFields<S extends TaskStatus>(status: S): S {
  const { labels: _, check_status: __, container_status: ___, limitation: ____, ...kept } = status
  const { message = '' } = status
  if (message.length > MESSAGE_CHARACTERS) kept.message = `${message.slice(0, MESSAGE_CHARACTERS)}…`
  return kept as S
}
