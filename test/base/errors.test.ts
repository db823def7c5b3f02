import t from 'tap'
import { AssertionError } from '../../src/base/assert.ts'
import { codeOf, describeError, ERRORS, messageOf, UserError } from '../../src/base/errors.ts'

t.test('all codes have a valid status and a sentence', async t => {
  for (const [code, { status, sentence }] of Object.entries(ERRORS)) {
    t.match(code, /^[a-z]+(_[a-z]+)*$/)
    t.ok(status >= 300 && status < 600, `${code} has an error's status`)
    t.match(sentence, /^[A-Z].*\.$/, `${code} has a sentence`)
  }
})

t.test('errors after which the request may have had an effect are not definite', async t => {
  t.equal(new UserError('timeout').definite, false)
  t.equal(new UserError('connection_lost').definite, false)
  t.equal(new UserError('store_failed').definite, false)
  t.equal(new UserError('unavailable').definite, true)
})

t.test('an unknown code is refused', async t => {
  //@ts-expect-error a code that the table does not know
  const unknown = (): UserError => new UserError('no_such_code')
  t.throws(unknown)
})

t.test('a UserError shows its message and hint, any other error its stack', async t => {
  const cause = new Error('EACCES')
  const error = new UserError('not_permitted', "'/x' is not writable", {
    hint: 'Run chown on it.',
    cause,
  })
  t.equal(error.status, 500)
  t.equal(error.cause, cause)
  t.equal(describeError(error), "'/x' is not writable\nRun chown on it.")
  t.equal(describeError(new UserError('not_found')), 'The resource was not found.')
  t.match(describeError(new AssertionError('sum is right')), /AssertionError: sum is right\n +at /)
  t.equal(describeError('thrown text'), 'thrown text')
  t.equal(messageOf(error), "'/x' is not writable")
  t.equal(messageOf(3), '3')
})

t.test('codes keep their status, and whether a request may be repeated', async t => {
  const statuses: Record<number, string[]> = {}
  for (const [code, { status }] of Object.entries(ERRORS)) (statuses[status] ??= []).push(code)
  t.strictSame(statuses, {
    307: ['not_leading'],
    400: ['invalid_request', 'invalid_value', 'invalid_flags'],
    401: ['unauthenticated'],
    403: ['forbidden'],
    404: ['not_found'],
    405: ['method_not_allowed'],
    406: ['not_acceptable'],
    409: ['conflict'],
    413: ['too_large'],
    415: ['unsupported_media_type'],
    429: ['too_many_requests'],
    500: [
      'internal',
      'store_failed',
      'path_missing',
      'not_a_directory',
      'not_permitted',
      'path_in_use',
      'address_in_use',
      'data_damaged',
    ],
    501: ['not_implemented'],
    502: ['unreachable', 'connection_lost'],
    503: ['unavailable'],
    504: ['timeout'],
    507: ['disk_full'],
  })
  const unsure = Object.entries(ERRORS).flatMap(([code, { definite }]) => (definite ? [] : [code]))
  t.strictSame(unsure, ['internal', 'store_failed', 'connection_lost', 'timeout', 'disk_full'])
})

t.test('an error has a cause only if one was given', async t => {
  t.notOk('cause' in new UserError('timeout'))
  t.notOk('cause' in new UserError('timeout', 'late', { hint: 'Wait.' }))
  t.ok('cause' in new UserError('timeout', 'late', { cause: undefined }))
})

t.test('codeOf returns the string code of any thrown value', async t => {
  t.equal(codeOf(Object.assign(new Error('missing'), { code: 'ENOENT' })), 'ENOENT')
  for (const thrown of [new Error('plain'), { code: 1 }, 'text', null, undefined]) {
    t.equal(codeOf(thrown), undefined)
  }
})
