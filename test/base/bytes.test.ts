import t from 'tap'
import * as b from '../../src/base/bytes.ts'
import fc from '../properties.ts'

/** Makes a pattern for `t.throws`, whose type has only the fields of `Error`. */
const expected = (message: RegExp, hint: RegExp): Error =>
  ({ name: 'UserError', code: 'invalid_value', message, hint }) as unknown as Error

const { formatBytes, parseBytes } = b

t.test('a text is read as bytes', async t => {
  const cases: Readonly<Record<string, number>> = {
    '0B': 0,
    '10B': 10,
    '4KB': 4_096,
    '10mb': 10_485_760,
    '2GB': 2_147_483_648,
    '1TB': 1_099_511_627_776,
  }
  for (const [text, sizeBytes] of Object.entries(cases)) t.equal(parseBytes(text), sizeBytes, text)
})

t.test('bytes are printed as text', async t => {
  const cases: readonly (readonly [number, string])[] = [
    [0, '0B'],
    [1_023, '1023B'],
    [b.kilobytes(1_025), '1025KB'],
    [b.megabytes(10), '10MB'],
    [b.gigabytes(2), '2GB'],
    [b.terabytes(3_000), '3000TB'],
  ]
  for (const [sizeBytes, text] of cases) t.equal(formatBytes(sizeBytes), text)
})

t.test('a printed size is read as the same size', async () => {
  fc.assert(fc.property(fc.maxSafeNat(), n => parseBytes(formatBytes(n)) === n))
})

t.test('errors say what is wrong and suggest what was meant', async t => {
  const hints: Readonly<Record<string, readonly [RegExp, RegExp]>> = {
    '10': [/'10' is not a size in bytes: missing unit/, /10MB; the units are B, KB, MB, GB, TB/],
    '10GiB': [/unknown unit 'GiB'/, /10GB/],
    '10k': [/unknown unit 'k'/, /10KB/],
    '10 GB': [/unknown unit ' GB'/, /10GB/],
    '10bytes': [/unknown unit 'bytes'/, /10B;/],
    '10 frogs': [/unknown unit ' frogs'/, /10MB/],
    '1.5GB': [/fractions are not supported/, /1536MB/],
    '9999999TB': [/too large/, /8191TB/],
    '-1MB': [/negative value/, /10MB/],
    MB: [/missing number/, /10MB/],
  }
  for (const [text, [message, hint]] of Object.entries(hints)) {
    t.throws(() => parseBytes(text), expected(message, hint), text)
  }
})
