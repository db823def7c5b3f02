// The fields of a job definition, with Chronos' defaults.

import * as v from 'valibot'
import * as lenient from '../../base/lenient-json.ts'
import { amount, count, flag, list, object, text } from './fields.ts'
import { CATCH_UPS, OVERLAPS } from './job.ts'

const optionalText = v.exactOptional(lenient.text)
const pairs = list(object({ key: text, value: text }))
const textItem = v.pipe(
  v.custom<unknown>(
    value => typeof value !== 'boolean',
    ({ received }) => `must be text, not ${received}`,
  ),
  lenient.text,
)

const CONTAINER_FIELDS = {
  type: v.optional(lenient.word('DOCKER', 'MESOS'), 'DOCKER'),
  image: text,
  network: v.optional(lenient.word('HOST', 'BRIDGE', 'USER'), 'HOST'),
  networkName: optionalText,
  networkInfos: list(
    object({
      name: optionalText,
      labels: pairs,
      portMappings: list(
        object({ hostPort: count(), containerPort: count(), protocol: optionalText }),
      ),
    }),
  ),
  forcePullImage: flag(),
  parameters: pairs,
  volumes: list(
    object({
      containerPath: text,
      hostPath: optionalText,
      mode: v.optional(lenient.word('RW', 'RO'), 'RW'),
      external: v.exactOptional(object({ name: text, provider: text, options: pairs })),
    }),
  ),
}
const Container = object(CONTAINER_FIELDS)

/** As in Chronos, a container without an image is ignored, whatever its other fields contain. */
const ignored = Object.keys(CONTAINER_FIELDS).map(name => [name, v.optional(v.unknown())] as const)
const IgnoredContainer = v.pipe(
  object(Object.fromEntries(ignored)),
  v.transform(() => null),
)
const hasImage = v.object({ image: v.custom(image => image !== '' && image !== null) })

export const JobSchema = object({
  name: text,
  command: text,
  shell: flag(true),
  arguments: list(textItem),
  scheduleTimeZone: text,
  schedule: optionalText,
  parents: v.exactOptional(lenient.list(textItem)),
  epsilon: text,
  async: flag(),
  retries: count(2),
  owner: text,
  ownerName: text,
  description: text,
  disabled: flag(),
  softError: flag(),
  concurrent: flag(),
  overlap: v.exactOptional(lenient.word(...OVERLAPS)),
  catchUp: v.exactOptional(lenient.word(...CATCH_UPS)),
  highPriority: flag(),
  cpus: amount,
  mem: amount,
  disk: amount,
  maxCompletionTime: count(),
  runAsUser: text,
  uris: list(textItem),
  fetch: list(
    object({
      uri: text,
      output_file: optionalText,
      executable: flag(),
      cache: flag(),
      extract: flag(true),
    }),
  ),
  environmentVariables: list(object({ name: text, value: text })),
  constraints: list(lenient.list(v.nullable(lenient.text, 'null'))),
  container: v.optional(v.lazy(value => (v.is(hasImage, value) ? Container : IgnoredContainer))),
  executor: text,
  executorFlags: text,
  taskInfoData: text,
  dataProcessingJobType: flag(),
  successCount: count(),
  errorCount: count(),
  errorsSinceLastSuccess: count(),
  lastSuccess: text,
  lastError: text,
})
