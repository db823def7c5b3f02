// Validation by schema, with errors that name the invalid field.

import t from 'tap'
import * as v from 'valibot'
import { checked, describeIssue } from '../../src/base/checked.ts'

const schema = v.object({
  name: v.string('it is no text'),
  ports: v.optional(v.array(v.number('it is no number')), []),
})

t.test('a valid value is returned as parsed', async t => {
  t.strictSame(checked(schema, { name: 'a', other: 1 }), { name: 'a', ports: [] })
})

t.test('the first issue is described after the name of its field', async t => {
  const refused = (value: unknown, message: string) =>
    t.throws(() => checked(schema, value), { code: 'invalid_value', message })
  refused({ name: 1, ports: ['x'] }, 'name: it is no text')
  refused({ name: 'a', ports: [1, 'x'] }, 'ports.1: it is no number')
  t.throws(() => checked(v.string('it is no text'), 1), { message: 'it is no text' })
})

t.test('the field can be quoted', async t => {
  const { issues } = v.safeParse(schema, { name: 1 })
  t.equal(describeIssue(issues!, "'"), "'name': it is no text")
  t.equal(describeIssue(v.safeParse(v.string('it is no text'), 1).issues!, "'"), 'it is no text')
})
