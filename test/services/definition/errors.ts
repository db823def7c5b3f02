import { RequestError } from '../../../src/services/definition/request-error.ts'
import type { ReadOptions } from '../../../src/services/definition/options.ts'
import { readApp } from '../../../src/services/definition/read.ts'

/** Mistakes that `readApp` finds, by place. */
export function mistakes(
  json: unknown,
  options: Partial<ReadOptions> = {},
): Record<string, string> {
  try {
    readApp(json, { role: '*', ...options })
  } catch (error) {
    if (!(error instanceof RequestError)) throw error
    return Object.fromEntries((error.details ?? []).map(d => [d.path, d.errors.join('; ')]))
  }
  return {}
}
