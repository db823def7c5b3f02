// mesos-log benchmark: measures how fast a log accepts appends.

import { readFileSync } from 'node:fs'
import { kilobytes, megabytes, parseBytes } from '../../../base/bytes.ts'
import { minutes } from '../../../base/duration.ts'
import { messageOf, UserError } from '../../../base/errors.ts'
import { defineFlags, flag, type FlagValues } from '../../../base/flags.ts'
import { createLogger } from '../../../base/logger.ts'
import { decodeText } from '../../../base/text.ts'
import type { Runtime } from '../../../actors/runtime/runtime.ts'
import { systemRuntime } from '../../../actors/system-runtime.ts'
import type { Command } from '../../shell/main.ts'
import { allowedHostNames } from '../../servers/host-names.ts'
import { addresses } from '../../servers/server.ts'
import { type Append, appendAll, fillings, openWriter } from './appends.ts'
import { Lines } from '../lines.ts'
import { checkMembers, memberFlags, openMember } from '../replica/member-flags.ts'
import { figures, figuresText } from './figures.ts'
import { refuseRegistry } from './no-registry.ts'
import { withTimeout } from '../timeout.ts'
import { json } from '../location.ts'

const flags = defineFlags({
  ...memberFlags(0),
  input: flag.file({
    help: 'File with the size of each append, one per line, such as 100B or 2MB; instead of --count and --size.',
    example: '/tmp/sizes',
  }),
  count: flag.integer({ help: 'Number of appends.', default: 1000, min: 1, max: 10_000_000 }),
  size: flag.bytes({
    help: 'Size of each append.',
    default: kilobytes(1),
    min: 1,
    max: megabytes(8),
  }),
  type: flag.choice(fillings, {
    help: 'Content of the appends: zeros, ones, or random bytes.',
    default: 'random',
  }),
  outstanding: flag.integer({
    help: 'Number of concurrent appends. With 1, each waits for the previous one.',
    default: 1,
    min: 1,
    max: 10_000,
  }),
  output: flag.path({
    help: 'File for one tab-separated line per append: start time (ms since the epoch), bytes, and duration (ms).',
    example: '/tmp/appends.tsv',
  }),
  timeout: flag.duration({
    help: 'Timeout for being elected as the writer.',
    default: minutes(1),
    min: 1,
  }),
  json: json('Print the results as one JSON object.'),
})
type Values = FlagValues<typeof flags>

export const benchmarkCommand: Command<typeof flags> = {
  name: 'mesos-log benchmark',
  summary:
    "Measure the throughput and latency of appends to a log. This process has a replica itself. The appended entries stay in the log; a log that holds a master's registry is rejected.",
  flags,
  examples: [
    'mesos-log benchmark --path=/tmp/log --count=10000 --size=4KB --outstanding=64',
    'mesos-log benchmark --path=/tmp/log --ip=10.0.0.1 --port=5051 --replicas=10.0.0.1:5051,10.0.0.2:5050,10.0.0.3:5050',
  ],
  check: values => [
    ...checkMembers(values),
    ...(values.replicas !== undefined && values.port === 0
      ? ["'--replicas' requires '--port', with this process' port in that list."]
      : []),
  ],
  run: async values => {
    const sizes = sizesOf(values)
    await refuseRegistry(values.path)
    const runtime = await startRuntime(values)
    let closed: Promise<void> | undefined
    try {
      const log = await openMember(values, runtime)
      closed = log.closed
      const writer = await withTimeout(
        values.timeout,
        'This process was not elected to write',
        () => openWriter(runtime, log),
      )
      const appends = await appendAll(writer, {
        sizes,
        type: values.type,
        outstanding: values.outstanding,
      })
      await show(values, appends)
      return 0
    } finally {
      await runtime.shutdown()
      await closed
    }
  },
}

async function startRuntime(values: Values): Promise<Runtime> {
  const log = createLogger({
    name: 'mesos-log',
    level: values.logging_level,
    format: values.log_format,
  })
  const { listen, advertise } = await addresses(values)
  const runtime = await systemRuntime({
    log,
    ...(values.replicas !== undefined && {
      listen: {
        ip: listen,
        port: values.port,
        advertiseHost: advertise,
        ...(values.advertise_port !== undefined && { advertisePort: values.advertise_port }),
      },
    }),
    ...(values.cluster_secret !== undefined && { trust: { secret: values.cluster_secret } }),
  })
  runtime.installFirewall(values.firewall_rules ?? {})
  runtime.installHostNames(allowedHostNames(values))
  return runtime
}

function sizesOf({ input, count, size }: Values): readonly number[] {
  if (input === undefined) return Array.from({ length: count }, () => size)
  const sizes = readFileOf(input)
    .split('\n')
    .map((line, index) => [line.trim(), index + 1] as const)
    .filter(([text]) => text !== '')
    .map(([text, number]) => sizeOf(text, `${input}, line ${number}`))
  if (sizes.length === 0) throw new UserError('invalid_value', `${input} contains no sizes.`)
  return sizes
}

function readFileOf(path: string): string {
  try {
    return decodeText(readFileSync(path))
  } catch (error) {
    throw new UserError('path_missing', `Flag '--input': ${messageOf(error)}.`)
  }
}

function sizeOf(text: string, where: string): number {
  let size: number
  try {
    size = parseBytes(text)
  } catch (error) {
    throw new UserError('invalid_value', `${where}: ${messageOf(error)}`)
  }
  if (size >= 1 && size <= megabytes(8)) return size
  throw new UserError(
    'invalid_value',
    `${where}: the size of an append must be between 1B and 8MB.`,
  )
}

async function show(values: Values, appends: readonly Append[]): Promise<void> {
  if (values.output !== undefined) {
    const file = Lines.toFile(values.output)
    for (const { atMs, bytes, tookMs } of appends) {
      await file.print(`${atMs.toFixed(3)}\t${bytes}\t${tookMs.toFixed(3)}`)
    }
    await file.end()
  }
  const measured = figures(appends)
  const lines = Lines.toOutput()
  await lines.print(values.json ? JSON.stringify(measured) : figuresText(measured))
  await lines.end()
}
