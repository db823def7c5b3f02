// Random directories for tests of archives, and what is to be compared of two directories.

import { createHash } from 'node:crypto'
import {
  chmodSync,
  closeSync,
  ftruncateSync,
  lchownSync,
  linkSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  symlinkSync,
  writeSync,
} from 'node:fs'
import { execFileSync } from 'node:child_process'
import type { Random } from '../../../../src/base/random.ts'

/** Bytes, one character each. */
const NAMES = [
  'plain',
  '-dash',
  'with blank',
  'back\\slash',
  'line\nbreak',
  'quote\'s "here"',
  Buffer.from('ümläut ☃').toString('latin1'),
  '\xff\xfe not UTF-8',
  'n'.repeat(99),
  'm'.repeat(101),
  'o'.repeat(200),
]
const SIZES = [0, 1, 511, 512, 513, 10_000, 70_000]
const MODES = [0o644, 0o755, 0o600, 0o4755, 0o2750, 0o1777, 0o444, 0]
/** Seconds since 1970. */
const TIMES = [0, 1, 1_700_000_000, 1_700_000_000.123_456_7, -1, -86_400, 2 ** 31 + 7]
const OWNERS = [0, 1000, 65_534, 2 ** 21 + 5, 2 ** 31 + 9]
const HOLE = 2 ** 18

const at = (directory: string, name: string): Buffer =>
  Buffer.concat([Buffer.from(`${directory}/`), Buffer.from(name, 'latin1')])

/** Fills a directory with about `count` files of all kinds that an archive can have. */
export function plant(top: string, count: number, random: Random): void {
  const pick = <T>(all: readonly T[]): T => all[random.integer(all.length)]!
  const directories = ['']
  const others: string[] = []
  const paths: string[] = []
  for (let i = 0; i < count; i++) {
    const parent = pick(directories)
    const path = `${parent === '' ? '' : `${parent}/`}${i}${pick(NAMES)}`
    const kind = pick(['directory', 'file', 'file', 'holes', 'link', 'hard', 'fifo'])
    const file = at(top, path)
    if (kind === 'directory') {
      mkdirSync(file)
      if (path.length < 1500) directories.push(path)
    } else if (kind === 'link')
      symlinkSync(pick(['/etc', '../up', 'l'.repeat(150), 'ümläut']), file)
    else if (kind === 'fifo') {
      // Arguments of programs are UTF-8, and the name need not be.
      execFileSync('mkfifo', [`${top}/new`])
      renameSync(`${top}/new`, file)
    } else if (kind === 'hard' && others.length > 0) linkSync(at(top, pick(others)), file)
    else write(file, pick(SIZES), kind === 'holes' ? random.integer(4) : 0)
    // GNU tar stores a pipe with two names as two pipes.
    if (kind !== 'directory' && kind !== 'fifo') others.push(path)
    paths.push(path)
  }
  // Children change the times of their directories.
  for (const path of paths.toReversed()) {
    const file = at(top, path)
    lchownSync(file, pick(OWNERS), pick(OWNERS))
    if (!lstatSync(file).isSymbolicLink()) chmodSync(file, pick(MODES))
    // A negative number would mean now.
    const time = new Date(pick(TIMES) * 1000)
    lutimesSync(file, time, time)
  }
}

function write(file: Buffer, size: number, holes: number): void {
  const opened = openSync(file, 'w')
  for (let i = 0; i <= holes; i++) writeSync(opened, Buffer.alloc(size, 'data'), 0, size, i * HOLE)
  if (holes > 0) ftruncateSync(opened, (holes + 1) * HOLE)
  closeSync(opened)
}

/** A line for each file by its path, with all that an archive should keep. */
export function listing(top: string): Map<string, string> {
  const first = new Map<bigint, string>()
  const lines = new Map<string, string>()
  const visit = (directory: string): void => {
    const names = readdirSync(at(top, directory), { encoding: 'buffer' })
    for (const name of names.map(bytes => bytes.toString('latin1')).toSorted()) {
      const path = directory === '' ? name : `${directory}/${name}`
      const file = at(top, path)
      const { mode, uid, gid, mtimeNs, ino, size, blocks } = lstatSync(file, { bigint: true })
      const isDirectory = (mode & 0o170000n) === 0o040000n
      const fields = [mode.toString(8), uid, gid, mtimeNs]
      if (!isDirectory) fields.push(`same as ${first.get(ino) ?? 'none'}`)
      if ((mode & 0o170000n) === 0o120000n) fields.push(readlinkSync(file, 'latin1'))
      if ((mode & 0o170000n) === 0o100000n) {
        const data = createHash('sha1').update(readFileSync(file)).digest('hex')
        fields.push(size, data, size > HOLE && blocks * 512n < size ? 'has holes' : 'is full')
      }
      if (!first.has(ino)) first.set(ino, path)
      lines.set(path, fields.join(' '))
      if (isDirectory) visit(path)
    }
  }
  visit('')
  return lines
}
