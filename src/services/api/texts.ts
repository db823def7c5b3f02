// Apps and tasks as JSON text. Pages ask for thousands of them every few seconds, and most are as they were before. So each text is cached for as
// long as its object lives: an app or an instance is never changed, but replaced.

import { type HttpResponse, jsonText, Pieces } from '../../actors/http.ts'
import type { ServiceContext } from '../state/context.ts'
import type { App } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import { showDefinition, showState, showTask, tasksOf } from './show.ts'

const encoder = new TextEncoder()
const definitions = new WeakMap<App, string>()
const tasks = new WeakMap<Instance, { readonly app: App; readonly text: string }>()

/** Answers are encoded in pieces of about this length: allocating memory for one long text takes ten times as long as all the rest. */
const PIECE_LENGTH = 65_536

/** The answer that consists of these texts. */
export function answerOf(texts: Iterable<string>): HttpResponse {
  const pieces: Uint8Array[] = []
  let piece = ''
  for (const text of texts) {
    piece += text
    if (piece.length < PIECE_LENGTH) continue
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

/** A list with these members, each of which is several texts. */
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
export function* wholeText(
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
  const known = tasks.get(instance)
  if (known?.app === app) return known.text
  const text = JSON.stringify(showTask(app, instance))
  tasks.set(instance, { app, text })
  return text
}

function definitionText(app: App): string {
  let text = definitions.get(app)
  if (text === undefined) definitions.set(app, (text = JSON.stringify(showDefinition(app))))
  return text
}
