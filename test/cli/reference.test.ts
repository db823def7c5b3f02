// The generated reference pages match the definitions. With UPDATE_REFERENCE=1 they are rewritten.

import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { REGENERATE, referencePages } from './reference.ts'

for (const [path, text] of Object.entries(await referencePages())) {
  t.test(`${path} is up to date`, async t => {
    // Tests run in the repository root.
    if (process.env['UPDATE_REFERENCE']) writeFileSync(path, text)
    t.ok(readFileSync(path, 'utf8') === text, `${path} is stale: run '${REGENERATE}'`)
  })
}
