// HTTP requests to a master, with responses in a compact form for assertions.

import { bodyText, type HttpRequest } from '../../src/actors/http.ts'
import { type Cluster, request } from './cluster.ts'

/** The status and the text of the answer. A request with a body is a POST, unless `more` says otherwise. */
export async function responseText(
  c: Cluster,
  path: string,
  body?: string | Uint8Array,
  more: Partial<HttpRequest> = {},
): Promise<string> {
  const asked = request(path, {}, body === undefined ? 'GET' : 'POST')
  const response = await c.request({ ...asked, body: Buffer.from(body ?? ''), ...more })
  await c.settle()
  return `${response.status} ${bodyText(response)}`.trim()
}

/** The same for a call of the operator API. */
export async function called(c: Cluster, type: string, body?: object): Promise<string> {
  const response = await c.call(type, body)
  await c.settle()
  return `${response.status} ${bodyText(response)}`.trim()
}

/** What a call of the operator API answers under its own name. */
// oxlint-disable-next-line typescript/no-explicit-any -- a test reads what it expects
export async function answerTo(c: Cluster, type: string, body?: object): Promise<any> {
  return JSON.parse(bodyText(await c.call(type, body)))[type.toLowerCase()]
}
