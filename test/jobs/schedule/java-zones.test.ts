// Java's time zone abbreviations, which old Chronos definitions use.

import t from 'tap'
import { canonicalZone } from '../../../src/jobs/schedule/zone.ts'

const NAMES =
  'ACT AET AGT ART AST BET BST CAT CNT CST CTT EAT ECT EST HST IET IST JST MIT MST NET NST PLT PNT PRT PST SST VST'

t.test('all Java abbreviations are accepted', async t => {
  t.strictSame(
    NAMES.split(' ').filter(name => canonicalZone(name) === undefined),
    [],
  )
  t.equal(canonicalZone('NST'), 'Pacific/Auckland')
})
