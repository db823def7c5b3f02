// Sums up a CPU profile by part of the program. Pure, except that it reads source maps.

import type { Profiler } from 'node:inspector'
import { existsSync, readFileSync } from 'node:fs'
import { findSourceMap, SourceMap } from 'node:module'
import { fileURLToPath } from 'node:url'

export interface Breakdown {
  readonly sampledMs: number
  /** The share of each part in the sampled time, largest first. */
  readonly parts: readonly { readonly part: string; readonly share: number }[]
  /** The functions with the largest self time, without idle time and garbage collection. */
  readonly functions: readonly {
    readonly name: string
    readonly place: string
    readonly share: number
  }[]
}

/** The work of the profiler itself, which is not counted. */
const SAMPLER = 'node:inspector'

/** The parts of the program. A function belongs to the first part whose text is in the path of its source. */
const PARTS: readonly (readonly [string, string])[] = [
  ['/src/actors/wire/', 'codec'],
  ['/node_modules/msgpackr', 'codec'],
  ['/node_modules/valibot/', 'schema validation'],
  ['/src/messages/', 'schema validation'],
  ['/src/actors/system/', 'ws and net'],
  ['/node_modules/ws/', 'ws and net'],
  ['/src/actors/', 'actor runtime'],
  ['/src/master/allocator/', 'allocator'],
  ['/src/resources/', 'resources'],
  ['/src/master/', 'master logic'],
  ['/src/log/', 'log'],
  ['/src/failover/', 'records'],
  ['/src/services/reconcile/', 'reconciliation'],
  ['/src/services/placement/', 'placement'],
  ['/src/services/', 'services'],
  ['/src/base/', 'base'],
  [SAMPLER, SAMPLER],
]

/** V8's names for time that belongs to no function. */
const META: ReadonlyMap<string, string> = new Map([
  ['(idle)', 'idle'],
  ['(garbage collector)', 'garbage collector'],
  ['(program)', 'native code and system calls'],
])

/** The part of functions that no code of this project has called, such as reading sockets and running timers. */
const FROM_THE_LOOP = 'ws and net'

/**
 * Sums the functions' own times by part. Functions of V8 and Node count for the part that called them: the time of `Map.get` in the
 * allocator belongs to the allocator.
 */
export function breakdown(profile: Profiler.Profile, top = 20): Breakdown {
  const nodes = new Map(profile.nodes.map(node => [node.id, node]))
  const parent = new Map<number, number>()
  for (const node of profile.nodes)
    for (const child of node.children ?? []) parent.set(child, node.id)
  const partOf = new Map<number, string>()
  const find = (id: number): string => {
    const known = partOf.get(id)
    if (known !== undefined) return known
    const { callFrame } = nodes.get(id)!
    const above = parent.get(id)
    const { file } = sourceOf(callFrame)
    const part =
      META.get(callFrame.functionName) ??
      PARTS.find(([path]) => file.includes(path))?.[1] ??
      (above === undefined ? FROM_THE_LOOP : find(above))
    partOf.set(id, part)
    return part
  }

  const byPart = new Map<string, number>()
  const byFunction = new Map<
    string,
    { name: string; frame: Profiler.ProfileNode['callFrame']; us: number }
  >()
  let sampled = 0
  for (const [index, id] of (profile.samples ?? []).entries()) {
    const us = Math.max(0, profile.timeDeltas?.[index] ?? 0)
    const part = find(id)
    if (part === SAMPLER) continue
    sampled += us
    byPart.set(part, (byPart.get(part) ?? 0) + us)
    const { callFrame: frame } = nodes.get(id)!
    if (META.has(frame.functionName) || frame.functionName === '(root)') continue
    const key = `${frame.functionName} ${frame.url}:${frame.lineNumber}:${frame.columnNumber}`
    const seen = byFunction.get(key)
    if (seen) seen.us += us
    else byFunction.set(key, { name: frame.functionName || '(anonymous)', frame, us })
  }
  const share = (us: number): number => us / Math.max(1, sampled)
  return {
    sampledMs: sampled / 1_000,
    parts: [...byPart]
      .map(([part, us]) => ({ part, share: share(us) }))
      .sort((a, b) => b.share - a.share),
    functions: [...byFunction.values()]
      .sort((a, b) => b.us - a.us)
      .slice(0, top)
      .map(({ name, frame, us }) => ({ name, place: placeOf(frame), share: share(us) })),
  }
}

/** The place of a function, `src/actors/wire/codec.ts:72`. */
function placeOf(frame: Profiler.ProfileNode['callFrame']): string {
  const { file, line } = sourceOf(frame)
  const short = file.replace(/^.*?\/(?=(src|bench|node_modules)\/)/, '')
  return short === '' ? 'V8' : `${short}:${line + 1}`
}

/** Place of a function in the sources: found through the source map, if the file has one. */
function sourceOf({ url, lineNumber, columnNumber }: Profiler.ProfileNode['callFrame']) {
  const path = url.startsWith('file:') ? fileURLToPath(url) : url
  const entry = mapOf(path)?.findEntry(lineNumber, columnNumber)
  const isMapped = entry && 'originalSource' in entry && entry.originalSource !== undefined
  return isMapped
    ? { file: entry.originalSource, line: entry.originalLine }
    : { file: path, line: lineNumber }
}

const maps = new Map<string, SourceMap | undefined>()

/** Node knows the source maps of this process's files. That of another program lies beside it. */
function mapOf(path: string): SourceMap | undefined {
  if (maps.has(path)) return maps.get(path)
  const file = `${path}.map`
  const map =
    findSourceMap(path) ??
    (existsSync(file) ? new SourceMap(JSON.parse(readFileSync(file, 'utf8'))) : undefined)
  maps.set(path, map)
  return map
}

/** The parts as lines of text, without those below half a per cent. */
export function breakdownText(it: Breakdown, functions = 0): string {
  const percent = (share: number): string => `${(share * 100).toFixed(1).padStart(5)} %`
  const parts = it.parts
    .filter(({ share }) => share >= 0.005)
    .map(({ part, share }) => `  ${percent(share)}  ${part}`)
  const top = it.functions
    .slice(0, functions)
    .map(({ name, place, share }) => `  ${percent(share)}  ${name}  ${place}`)
  return [...parts, ...(top.length > 0 ? ['  of which in single functions:', ...top] : [])].join(
    '\n',
  )
}
