// Definitions of any kind are read, or refused with reasons; and what is read can be shown and read
// again.

import t from 'tap'
import { changeApp } from '../../../src/services/definition/change.ts'
import { RequestError } from '../../../src/services/definition/request-error.ts'
import type { ReadOptions } from '../../../src/services/definition/options.ts'
import { type ParsedApp, readApp } from '../../../src/services/definition/read.ts'
import { showApp } from '../../../src/services/definition/show.ts'
import type { App } from '../../../src/services/model/app.ts'
import fc from '../../properties.ts'
import { SAMPLES } from './samples.ts'

const OPTIONS: ReadOptions = {
  role: 'data',
  network: 'usual',
  features: new Set(['external_volumes', 'gpu_resources', 'secrets']),
}

/** Undefined if the definition is refused. Anything but `Invalid` is a mistake of ours. */
function attempt(read: () => ParsedApp | { readonly rollbackTo: string }): App | undefined {
  try {
    const found = read()
    return 'app' in found
      ? { ...found.app, version: 'v', versionInfo: { lastScalingAt: 'v', lastConfigChangeAt: 'v' } }
      : undefined
  } catch (error) {
    if (!(error instanceof RequestError)) throw error
    if (error.status === 422 && (error.details ?? []).length === 0) {
      throw new Error('refused without a reason', { cause: error })
    }
    return undefined
  }
}

const stored = (app: App): unknown => JSON.parse(JSON.stringify(showApp(app)))

/** All values in the samples, by the names of their fields. */
const known = new Map<string, unknown[]>()
function collect(value: unknown): void {
  if (typeof value !== 'object' || value === null) return
  for (const [name, field] of Object.entries(value)) {
    if (!Array.isArray(value)) known.set(name, [...(known.get(name) ?? []), field])
    collect(field)
  }
}
for (const { json } of Object.values(SAMPLES)) collect(json)
const names = [...known.keys()]

/**
 * Definitions out of parts of the samples, here and there with something else in the place of a
 * value.
 */
const mixed = fc
  .array(
    fc
      .constantFrom(...names)
      .chain(name =>
        fc.tuple(
          fc.constant(name),
          fc.oneof(
            { weight: 12, arbitrary: fc.constantFrom(...known.get(name)!) },
            { weight: 1, arbitrary: fc.jsonValue({ maxDepth: 3 }) },
          ),
        ),
      ),
    { maxLength: 12 },
  )
  .map(fields => ({ id: '/shop/web', cmd: 'x', ...Object.fromEntries(fields) }))

t.test('definitions out of parts of others', async t => {
  let count = 0
  fc.assert(
    fc.property(mixed, mixed, (json, change) => {
      const app = attempt(() => readApp(json, OPTIONS))
      if (!app) return
      count++
      const again = attempt(() => readApp(stored(app), { ...OPTIONS, strict: true }))
      t.strictSame(again, app)
      const same = attempt(() => changeApp(app, {}, { ...OPTIONS, partial: true }))
      t.strictSame(same, app, 'a change of nothing changes nothing')
      const { id: _, ...some } = change
      const changed = attempt(() => changeApp(app, some, { ...OPTIONS, partial: true }))
      if (changed)
        t.strictSame(
          attempt(() => readApp(stored(changed), OPTIONS)),
          changed,
        )
    }),
    { numRuns: 400 },
  )
  t.ok(count > 100, `only ${count} definitions were read`)
})

t.test('any JSON', async t => {
  fc.assert(
    fc.property(fc.jsonValue(), json => void attempt(() => readApp(json, OPTIONS))),
    { numRuns: 500 },
  )
  t.pass('was read or refused')
})

const patterns = (regex: string): unknown => ({
  id: 'a',
  cmd: 'x',
  constraints: Array.from({ length: 100 }, () => ['a', 'LIKE', regex]),
})

/** Each would take minutes, or all of the stack, if it were read carelessly. */
const HOSTILE: Readonly<Record<string, unknown>> = {
  'many unknown fields': Object.fromEntries(
    Array.from({ length: 50_000 }, (_, i) => [`unknown${i}`, i]),
  ),
  'a long unknown field': { ['a'.repeat(1_000_000)]: 1 },
  'a long id': { id: 'a-'.repeat(500_000), cmd: 'x' },
  'a long path': { id: '/a'.repeat(500_000), cmd: 'x' },
  'deep lists': JSON.parse(`{"args":${'['.repeat(5000)}${']'.repeat(5000)}}`),
  'deep unknown objects': JSON.parse(`${'{"a":'.repeat(5000)}1${'}'.repeat(5000)}`),
  'patterns with many steps': patterns('((a{99}){99}b){99}'),
  'patterns that open braces': patterns(`a${'{'.repeat(9000)}`),
  'patterns that open braces and close one': patterns(`a${'{'.repeat(9000)}}`),
  'patterns that open classes': patterns('[[:'.repeat(3000)),
  'a long executor': { cmd: 'x', executor: `${'a/'.repeat(100_000)}/` },
  'many ports': { cmd: 'x', ports: Array.from({ length: 60_000 }, (_, i) => i) },
}

for (const [name, json] of Object.entries(HOSTILE)) {
  t.test(`hostile: ${name}`, { timeout: 20_000 }, async t => {
    attempt(() => readApp(json, OPTIONS))
    t.pass('came to an end')
  })
}
