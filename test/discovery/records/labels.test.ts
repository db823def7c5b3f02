// Conversion of names to DNS labels, which must match Mesos-DNS.

import t from 'tap'
import {
  agentSuffix,
  domainOf,
  hashOf,
  labelOf,
  longLabel,
} from '../../../src/discovery/records/labels.ts'
import fc from '../../properties.ts'

t.test('a name becomes a label', async t => {
  const long = 'a'.repeat(60)
  for (const [name, label, strict = label] of [
    ['web', 'web'],
    ['Web_Shop.prod', 'web-shop-prod'],
    ['-web-', 'web'],
    ['wéb shop/2', 'wbshop2'],
    ['4ever', '4ever', 'ever'],
    ['', ''],
    ['---', ''],
    [`${long}bcdef`, `${long}bcd`, 'a'.repeat(24)],
    [`${long}----x`, `${long}x`, 'a'.repeat(24)],
  ] as const) {
    t.equal(labelOf(name), label, name)
    t.equal(labelOf(name, 'rfc952'), strict, `${name}, strictly`)
  }
})

t.test('every name gives a label that DNS allows', async t => {
  const name = fc.oneof(fc.string(), fc.stringMatching(/^[a-z.\-_]{50,90}$/))
  fc.assert(
    fc.property(name, text => {
      t.match(labelOf(text), /^([a-z\d]([a-z\d-]{0,61}[a-z\d])?)?$/)
      t.match(labelOf(text, 'rfc952'), /^([a-z]([a-z\d-]{0,22}[a-z\d])?)?$/)
    }),
  )
})

t.test(
  'framework names keep their dots, and tasks with the same name get distinct labels',
  async t => {
    t.equal(domainOf('marathon.prod'), 'marathon.prod')
    t.equal(domainOf('.Marathon..x y.'), 'marathon.xy')
    t.equal(hashOf('nginx.48dccce7-90bc-11e6-ae70-70b3d5800001'), 'jhy6r')
    t.equal(agentSuffix('4b9ad9ab-S12'), 's12')
    t.equal(longLabel('', 'a'.repeat(63), '-jhy6r-s1').length, 63)
  },
)
