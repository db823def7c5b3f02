// Parses and validates the JSON body of an operator's request.

import * as v from 'valibot'
import { type HttpRequest, type HttpResponse, text } from '../../actors/http.ts'
import { describeIssue } from '../../base/checked.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { decodeText } from '../../base/text.ts'
import { syntaxError } from '../../messages/v1/json-syntax.ts'

/** The JSON document in a body, or what is wrong with it. `json` is the text of the body, empty if the body is no text. */
export function readJson(
  body: HttpRequest['body'],
): { readonly json: string } & ({ readonly value: unknown } | { readonly why: string }) {
  let json: string
  try {
    json = decodeText(body)
  } catch (error) {
    return { json: '', why: messageOf(error) }
  }
  try {
    return { json, value: JSON.parse(json) }
  } catch {
    return { json, why: syntaxError(json) }
  }
}

/**
 * The validated body, or an error response. `what` names the document in errors. The media type is
 * ignored.
 */
export function jsonBody<T>(
  { body }: Pick<HttpRequest, 'body'>,
  schema: v.GenericSchema<unknown, T>,
  what: string,
): { readonly value: T } | { readonly refusal: HttpResponse } {
  const refuse = (why: string) => ({ refusal: text(400, why) })
  const read = readJson(body)
  if ('why' in read) return refuse(read.why)
  try {
    const found = v.safeParse(schema, read.value)
    if (found.success) return { value: found.output }
    return refuse(`Failed to convert JSON into ${what}: ${describeIssue(found.issues, "'")}`)
  } catch (error) {
    if (error instanceof UserError) return refuse(error.message)
    throw error
  }
}
