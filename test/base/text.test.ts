// Text as editors, shells and spreadsheets save it.

import t from 'tap'
import { decodeLines, decodeText, plainLines } from '../../src/base/text.ts'

const TEXT = '{\n  "name": "Zoë, 東京 😀"\n}\n'
const bytes = (text: string, encoding: BufferEncoding) => Buffer.from(text, encoding)
const bigEndian = (text: string) => bytes(text, 'utf16le').swap16()

t.test('UTF-8 and UTF-16 are decoded, with or without a byte-order mark', async t => {
  for (const [how, saved] of [
    ['UTF-8', bytes(TEXT, 'utf8')],
    ['UTF-8 with a mark', bytes(`\uFEFF${TEXT}`, 'utf8')],
    ['UTF-16', bytes(`\uFEFF${TEXT}`, 'utf16le')],
    ['UTF-16, big end first', bigEndian(`\uFEFF${TEXT}`)],
    ['UTF-16 without a mark', bytes(TEXT, 'utf16le')],
    ['UTF-16 without a mark, big end first', bigEndian(TEXT)],
  ] as const) {
    t.equal(decodeText(saved), TEXT, how)
  }
  t.equal(decodeText(new Uint8Array()), '')
  t.equal(decodeText(bytes('5', 'utf8')), '5')
  t.equal(decodeText(bytes('5', 'utf16le')), '5')
  t.equal(decodeText(bytes('\uFEFF', 'utf16le')), '')
})

t.test('other encodings are refused, with their names and the first wrong byte', async t => {
  const latin = bytes('{\n  "name": "Zoë"\n}\n', 'latin1')
  for (const [saved, why] of [
    [latin, /not in UTF-8 but in Latin-1 .*: byte 0xEB in line 2, column 14\. Save it as UTF-8/],
    [
      bytes('a“b', 'utf8').fill(0x93, 1, 2).subarray(0, 2),
      /in Windows-1252: byte 0x93 in line 1, column 2/,
    ],
    [
      Buffer.concat([bytes('Zoë ', 'utf8'), bytes('ë!', 'latin1')]),
      /byte 0xEB in line 1, column 5/,
    ],
    [bytes('Zoë', 'latin1'), /byte 0xEB in line 1, column 3/],
    [
      Buffer.from([0xcf, 0xf0, 0xe8, 0xe2, 0xe5, 0xf2]),
      /Windows-1251 or GBK: byte 0xCF in line 1, column 1/,
    ],
    [Buffer.from([0xff, 0xfe, 0, 0, 0x35, 0, 0, 0]), /in UTF-32/],
    [Buffer.from([0, 0, 0, 0x35]), /in UTF-32/],
    [Buffer.from([0x35, 0, 0, 0]), /in UTF-32/],
    [Buffer.from([0, 0, 0xfe, 0xff]), /in UTF-32/],
    [Buffer.from([0, 0, 0]), /NUL byte in line 1, column 1/],
    [Buffer.from([0, 0, 0, 0]), /NUL byte in line 1, column 1/],
    [Buffer.from([0, 0, 0x35, 0x35]), /NUL byte in line 1, column 1/],
    [bytes('ÿa!', 'latin1'), /in Latin-1 .*: byte 0xFF in line 1, column 1/],
    [bytes('þa!', 'latin1'), /in Latin-1 .*: byte 0xFE in line 1, column 1/],
    [bytes('aþ!', 'latin1'), /in Latin-1 .*: byte 0xFE in line 1, column 2/],
    [bytes('aÿ!', 'latin1'), /in Latin-1 .*: byte 0xFF in line 1, column 2/],
    [bytes('aï¿!', 'latin1'), /in Latin-1 .*: byte 0xEF in line 1, column 2/],
    [bytes('aï¿', 'latin1'), /in Latin-1 .*: byte 0xEF in line 1, column 2/],
    [bytes('one\ntwo\0', 'utf8'), /NUL byte in line 2, column 4/],
    [Buffer.from([0xff, 0xfe, 0x35]), /UTF-16 \(LE\), but has an odd number of bytes/],
    [bytes('\uFEFFa\0', 'utf16le'), /UTF-16 \(LE\), and has a NUL character in line 1, column 2/],
    [Buffer.from([0xff, 0xfe, 0, 0xd8]), /half a character/],
    [Buffer.from([0xfe, 0xff, 0xd8, 0]), /half a character/],
  ] as const) {
    t.throws(() => decodeText(saved), { name: 'UserError', message: why })
  }
})

t.test('decodeLines converts CRLF and trims trailing whitespace', async t => {
  t.equal(decodeLines(bytes('a\r\nb \r\n\r\n', 'utf8')), 'a\nb')
})

t.test('Windows-1252 is distinguished from Latin-1', async t => {
  const why = (...saved: number[]) => {
    try {
      return decodeText(Buffer.from(saved))
    } catch (error) {
      return (error as Error).message
    }
  }
  t.match(why(0x61, 0x9f), 'it is not in UTF-8 but in Windows-1252: byte 0x9F in line 1, column 2')
  t.match(
    why(0x61, 0xa0),
    'it is not in UTF-8 but in Latin-1 (ISO 8859-1, Windows-1252): byte 0xA0',
  )
  t.match(why(0xe0, 0xe1, 0x61), 'in Latin-1')
  t.match(why(0xe0, 0xe1, 0xe2), 'in a national encoding, such as Windows-1251 or GBK: byte 0xE0')
})

t.test('plainLines converts CRLF and trims trailing whitespace', async t => {
  t.equal(plainLines('a\r\n b \r\n\r\n'), 'a\n b')
  t.equal(plainLines(' a\rb'), ' a\rb')
  t.equal(plainLines('\r\n'), '')
})
