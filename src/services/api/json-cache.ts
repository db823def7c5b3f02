// Serializes apps and tasks to JSON. Dashboards poll thousands of them, mostly unchanged, so the
// JSON is cached for the lifetime of each (immutable) app or instance.

import { type HttpResponse, jsonText, Pieces } from '../../actors/http.ts'
import type { ServiceContext } from '../state/context.ts'
import type { App } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import { showDefinition, showState, showTask, tasksOf } from './show.ts'

const encoder = new TextEncoder()
const definitions = new WeakMap<App, string>()
const tasks = new WeakMap<Instance, { readonly app: App; readonly text: string }>()

/**
 * Responses are encoded in chunks: allocating one long string takes ten times as long as the rest.
 */
const CHUNK_LENGTH = 65_536

/** A JSON response that consists of these fragments. */
export function streamJson(texts: Iterable<string>): HttpResponse {
  const pieces: Uint8Array[] = []
  let piece = ''
  for (const text of texts) {
    piece += text
    if (piece.length < CHUNK_LENGTH) continue
    pieces.push(encoder.encode(piece))
    piece = ''
  }
  pieces.push(encoder.encode(piece))
  return jsonText(new Pieces(pieces))
}

/** An object with one field. */
export function* objectText(name: string, value: Iterable<string>): Generator<string> {
  yield `{"${name}":`
  yield* value
  yield '}'
}

/** An array of these members, each of which is several fragments. */
export function* listText(members: Iterable<Iterable<string>>): Generator<string> {
  let before = '['
  for (const member of members) {
    yield before
    yield* member
    before = ','
  }
  yield before === '[' ? '[]' : ']'
}

/** The JSON of `showWhole`. */
export function* appText(
  service: ServiceContext,
  app: App,
  embed: ReadonlySet<string>,
): Generator<string> {
  yield definitionText(service.globalApps.sized(app, service.reconciledAtMs)).slice(0, -1)
  yield `,${JSON.stringify(showState(service, app, embed)).slice(1, -1)}`
  if (embed.has('tasks')) {
    yield ',"tasks":'
    yield* tasksText(service, app)
  }
  yield '}'
}

/** All tasks of an app. */
export const tasksText = (service: ServiceContext, app: App): Generator<string> =>
  listText(tasksOf(service, app.id).map(instance => [taskText(app, instance)]))

/** The JSON of `showTask`. */
export function taskText(app: App, instance: Instance): string {
  const cached = tasks.get(instance)
  if (cached?.app === app) return cached.text
  const text = JSON.stringify(showTask(app, instance))
  tasks.set(instance, { app, text })
  return text
}

function definitionText(app: App): string {
  let text = definitions.get(app)
  if (text === undefined) definitions.set(app, (text = JSON.stringify(showDefinition(app))))
  return text
}
