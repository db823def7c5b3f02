// HTTP responses in Chronos' formats.

import { type HttpResponse, json } from '../../actors/http.ts'

const HEADERS = { 'access-control-allow-origin': '*' }

export const jsonResponse = (value: unknown): HttpResponse => json(value, HEADERS)

export const NO_CONTENT: HttpResponse = { status: 204, headers: HEADERS }

/** Clients limit the size of headers, some to 8 KiB. */
const MAX_WARNINGS = 25
const MAX_WARNING_LENGTH = 200

/** Chronos' clients expect 204, which has no body. So warnings are a header, as in Kubernetes. */
export function noContent(warnings: readonly string[]): HttpResponse {
  if (warnings.length === 0) return NO_CONTENT
  const warning = warnings
    .slice(0, MAX_WARNINGS)
    .map(text => `299 - "${text.slice(0, MAX_WARNING_LENGTH).replaceAll(/[^ -~]|["\\]/g, '?')}"`)
    .join(', ')
  return { ...NO_CONTENT, headers: { ...HEADERS, warning } }
}

export function textResponse(body: string, type = 'text/plain'): HttpResponse {
  return { status: 200, headers: { ...HEADERS, 'content-type': `${type}; charset=utf-8` }, body }
}

export function errorResponse(status: 400 | 404 | 405, message: string): HttpResponse {
  const names = { 400: 'Bad Request', 404: 'Not Found', 405: 'Method Not Allowed' } as const
  return { ...jsonResponse({ status: names[status], message }), status }
}
