// No input makes the Compose parser throw or run for long.

import t from 'tap'
import { readCompose } from '../../src/compose/compose.ts'
import fc from '../properties.ts'

const WORDS = `services: |volumes: |networks: |image: |build: |ports: |environment: |deploy: |resources: |limits: |healthcheck: |test: |
|  |    |- |* |& |&a |*a |<<: |{|}|[|]|: |, |"|'|\${|}|:-|$|x|80:80|/a:/b|~|null|5|__proto__: |constructor: |--- |# |? |! |\\|\t|command: |a:`
const words = fc.array(fc.constantFrom(...WORDS.split('|')), { maxLength: 200 })
const texts = fc.oneof(
  fc.string({ maxLength: 300 }),
  words.map(parts => parts.join('')),
)

/** A file that is right but for one value. */
const KEYS =
  'image command entrypoint ports expose volumes environment env_file healthcheck deploy depends_on networks labels links user x-marathon ulimits sysctls profiles restart'.split(
    ' ',
  )
const values = fc.oneof(texts, fc.json({ maxDepth: 4 }))
const files = fc
  .tuple(fc.constantFrom(...KEYS), values)
  .map(([key, value]) => `services: {web: {image: x, "${key}": ${value}\n}}`)

t.test('any input results in apps or errors', async t => {
  const check = (source: string): void => {
    const { group, notes } = readCompose(source, { variables: () => 'x', readFile: () => 'A="b' })
    const isError = notes.some(note => note.isError)
    if (isError === (group !== undefined)) throw new Error('neither apps nor a refusal')
    if (notes.some(note => note.line < 1 || note.message === ''))
      throw new Error('a note says nothing')
  }
  fc.assert(fc.property(fc.oneof(texts, files), check), { numRuns: 3_000 })
  t.pass()
})

t.test('large files are parsed only once', async t => {
  const many = (line: (i: number) => string, count = 20_000): string =>
    Array.from({ length: count }, (_, i) => line(i)).join('\n')
  const sources = [
    `services:\n${many(i => `  s${i}: {image: x, ports: [${i % 60_000}]}`, 5_000)}`,
    `services: {web: {image: x,\n${many(i => `unknown${i}: 1,`)}}}`,
    `services: {web: {image: x, command: "${'\\\\"a '.repeat(50_000)}"}}`,
    `services: {web: {image: "${'${A:-'.repeat(50_000)}"}}`,
    '['.repeat(500_000),
    `a: &a {${'x: 1, '.replace('x', 'k')}}\n${many(i => `b${i}: {<<: [*a, *a, *a]}`)}`,
  ]
  for (const source of sources) {
    const { notes } = readCompose(source, { variables: () => undefined })
    t.ok(notes.length <= 200)
  }
})
