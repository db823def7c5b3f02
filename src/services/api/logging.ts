// /logging: the log level. Marathon has a level for each logger; here there is only one.

import * as v from 'valibot'
import { type HttpRequest, type HttpResponse, json, methodNotAllowed } from '../../actors/http.ts'
import type { LogThreshold } from '../../base/log.ts'
import { amount, fields, text, word } from '../../base/lenient-json.ts'
import { parse } from '../definition/parse.ts'
import { validationError, Problems } from '../definition/problems.ts'
import type { ServiceContext } from '../state/context.ts'
import { bodyOf } from './responses.ts'

const LEVELS: Readonly<Record<string, LogThreshold>> = {
  all: 'debug',
  trace: 'debug',
  debug: 'debug',
  info: 'info',
  warn: 'warn',
  error: 'error',
  off: 'silent',
}

const LevelChange = fields({
  logger: text,
  level: word('all', 'trace', 'debug', 'info', 'warn', 'error', 'off'),
  durationSeconds: amount(1),
})

export function logging({ logControl: log }: ServiceContext, request: HttpRequest): HttpResponse {
  const { method } = request
  if (method === 'GET') return json({ ROOT: log.level.toUpperCase() })
  if (method !== 'POST') return methodNotAllowed(['GET', 'POST'], method)
  const problems = new Problems()
  const change: v.InferOutput<typeof LevelChange> = parse(LevelChange, bodyOf(request), problems)
  problems.throwIfInvalid()
  const level = LEVELS[change.level ?? '']
  if (!level) throw validationError([{ path: '/level', errors: ['must name the level'] }])
  log.setLevel(level, change.durationSeconds)
  return json(change)
}
