// A fake master with canned responses, and commands that run against it in the test's process.

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { Test } from 'tap'
import { listen } from '../agent/web-servers.ts'
import { inProcessCommands } from './in-process.ts'

/** JSON by path, with or without its query; a function is given the query, and may take its time. All other paths are unknown. */
export type Responses = Record<string, unknown>

/** An answer of another status than 200. */
export class ErrorResponse {
  readonly status: number
  readonly text: string

  constructor(status: number, text = '') {
    this.status = status
    this.text = text
  }
}

/** `refusal`: the status and text of the answer to each call from now on. */
export async function fakeMaster(t: Test, answers: Responses) {
  const calls: unknown[] = []
  const made = { refusal: undefined as readonly [number, string] | undefined }
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const { pathname, searchParams } = new URL(request.url!, 'http://master')
    if (request.method === 'POST') {
      const text = (await request.setEncoding('utf8').toArray()).join('')
      const isForm = request.headers['content-type']?.includes('form')
      calls.push(isForm ? Object.fromEntries(new URLSearchParams(text)) : JSON.parse(text))
      const { refusal } = made
      if (refusal) return response.writeHead(refusal[0]).end(refusal[1])
    }
    let known = answers[request.url!] ?? answers[pathname]
    if (typeof known === 'function') known = await known(searchParams)
    if (known === undefined) return response.writeHead(request.method === 'POST' ? 200 : 404).end()
    if (known instanceof ErrorResponse) return response.writeHead(known.status).end(known.text)
    return response.end(typeof known === 'string' ? known : JSON.stringify(known))
  }
  const server = createServer((request, response) => void answer(request, response))
  const address = `127.0.0.1:${await listen(t, server)}`
  answers['/leader'] ??= { leading: true }

  const { outcome, run } = inProcessCommands(t, `--master=${address}`)
  return Object.assign(made, { address, calls, outcome, run })
}
