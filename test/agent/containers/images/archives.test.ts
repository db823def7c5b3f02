// Archives written by GNU tar and bsdtar, also in old formats, are extracted unchanged.

import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Readable } from 'node:stream'
import t, { type Test } from 'tap'
import { unpackLayer } from '../../../../src/agent/containers/images/unpack.ts'
import { programAt } from '../../../../src/agent/machine/programs.ts'
import { SeededRandom } from '../../../../src/base/random.ts'
import { listing, plant } from './random-tree.ts'

const asRoot = {
  skip: process.getuid?.() === 0 ? false : 'only root can unpack images: their files have owners',
}
const LIMITS = { entries: 10_000, bytes: 2 ** 28 }

function place(t: Test): string {
  const top = mkdtempSync(`${tmpdir()}/mesos-test-`)
  t.teardown(() => rmSync(top, { recursive: true }))
  return top
}

async function unpacked(top: string, archive: Buffer): Promise<string> {
  const directory = mkdtempSync(`${top}/to-`)
  const options = { tar: 'tar', directory, style: 'list' as const, limits: LIMITS }
  await unpackLayer(Readable.from([archive], { objectMode: false }), options)
  return directory
}

/** Programs that write archives, and their options. */
const WRITERS: readonly (readonly [string, readonly string[]])[] = [
  ['tar', ['--format=gnu']],
  ['tar', ['--format=gnu', '--sparse', '--gzip']],
  ['tar', ['--format=pax', '--sparse', '--sparse-version=0.0', '--xz']],
  ['tar', ['--format=pax', '--sparse', '--sparse-version=0.1', '--bzip2']],
  ['tar', ['--format=pax', '--sparse', '--sparse-version=1.0', '--zstd']],
  ['bsdtar', ['--format=pax']],
  ['bsdtar', ['--format=gnutar', '--gzip']],
]

for (const [index, [program, args]] of WRITERS.entries()) {
  const packers = args.map(arg => arg.slice(2)).filter(arg => /^(xz|bzip2|zstd)$/.test(arg))
  const missing = [program, ...packers].find(name => programAt(name) === undefined)
  const why = missing === undefined ? asRoot.skip : `there is no ${missing}(1) here`
  t.test(`a random tree by ${program} ${args.join(' ')}`, { skip: why }, async t => {
    const top = place(t)
    for (const name of ['from', 'to']) mkdirSync(`${top}/${name}`)
    plant(`${top}/from`, 40, new SeededRandom(index + 1))
    const env = { ...process.env, LC_ALL: 'C.UTF-8' }
    // The programs warn of strange times and names.
    const options = { env, maxBuffer: LIMITS.bytes, stdio: 'pipe' as const }
    const archive = execFileSync(program, [...args, '-C', `${top}/from`, '-cf', '-', '.'], options)
    const input = { ...options, input: archive }
    const [wanted, found] = [`${top}/to`, await unpacked(top, archive)]
    execFileSync(
      program,
      ['-C', wanted, ...args.slice(1).filter(a => !a.startsWith('--sparse')), '-xpf', '-'],
      input,
    )
    t.strictSame(differences(wanted, found), [])
  })
}

function differences(wanted: string, found: string): unknown[] {
  const [was, is] = [listing(wanted), listing(found)]
  const paths = [...new Set([...was.keys(), ...is.keys()])]
  return paths
    .map(path => [path, was.get(path), is.get(path)])
    .filter(([, before, after]) => before !== after)
}
