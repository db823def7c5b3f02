// Validation of work directories.

import fs, { readdirSync } from 'node:fs'
import os from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { UserError } from '../../../src/base/errors.ts'
import { checkDirectory, makeDirectory, quote } from '../../../src/cli/servers/work-dir.ts'
import { replaceBuiltin } from '../daemons.ts'

function refusal(run: () => void): UserError {
  try {
    run()
  } catch (error) {
    if (error instanceof UserError) return error
    throw error
  }
  throw new Error('it was not refused')
}

t.test('an unusable directory is rejected with a fix', async t => {
  const top = t.testdir({ file: 'x' })
  checkDirectory('work_dir', top)
  const missing = refusal(() => checkDirectory('work_dir', join(top, 'no', 'such dir')))
  t.equal(missing.code, 'path_missing')
  t.match(missing.message, /^Flag '--work_dir': .*such dir does not exist\.$/)
  t.equal(
    missing.hint,
    `Create it: mkdir -p '${join(top, 'no', 'such dir')}'\nIf its disk is not mounted, mount that instead: a new directory has none of the data.`,
  )
  t.equal(refusal(() => checkDirectory('work_dir', join(top, 'file'))).code, 'not_a_directory')
  t.equal(
    refusal(() => checkDirectory('work_dir', join(top, 'file', 'in'))).code,
    'not_a_directory',
  )
  t.equal(refusal(() => checkDirectory('work_dir', '/proc/self')).code, 'not_permitted')
  for (const path of ['/proc', '/proc/none/here', '/sys']) {
    t.equal(
      refusal(() => makeDirectory('runtime_dir', path)).code,
      path === '/proc/none/here' ? 'path_missing' : 'not_permitted',
      path,
    )
  }
  makeDirectory('work_dir', join(top, 'made', 'here'))
  checkDirectory('work_dir', join(top, 'made', 'here'))
  t.equal(refusal(() => makeDirectory('work_dir', join(top, 'file', 'in'))).code, 'not_a_directory')
})

t.test('paths in hints are shell-quoted', async t => {
  t.equal(quote('/var/lib/mesos'), '/var/lib/mesos')
  t.equal(quote("/a b/it's"), String.raw`'/a b/it'\''s'`)
})

t.test("the hint depends on the system's error", async t => {
  const top = t.testdir({ mount: { work: {} }, file: '' })
  const work = join(top, 'mount', 'work')
  let refusals: Record<string, string> = {}
  const { statSync } = fs
  for (const name of ['statSync', 'accessSync', 'writeFileSync'] as const) {
    const real = fs[name] as (...args: unknown[]) => unknown
    replaceBuiltin(t, fs, name, (path: string, ...rest: unknown[]) => {
      const code = refusals[`${name} ${path.replace(/\/\.mesos-probe-\d+$/, '')}`]
      if (code) throw Object.assign(new Error(code), { code })
      if (name !== 'statSync' || !path.startsWith(join(top, 'mount'))) return real(path, ...rest)
      return Object.assign(statSync(path), { dev: -1 })
    })
  }
  let user: string | undefined = 'ann'
  replaceBuiltin(t, os, 'userInfo', () => {
    if (user === undefined) throw new Error('no such user')
    return { username: user }
  })
  const advice = (refused: typeof refusals, path = work): unknown => {
    refusals = refused
    try {
      return checkDirectory('work_dir', path)
    } catch (error) {
      const { message, hint } = error as { message: string; hint: string }
      return `${message.replace(`Flag '--work_dir': ${path} `, '')} ${hint}`
    } finally {
      refusals = {}
    }
  }
  const chown = (name: unknown) => `Change its owner: sudo chown -R ${String(name)} ${work}`
  t.equal(advice({ [`statSync ${work}`]: 'EACCES' }), `is not accessible (EACCES). ${chown('ann')}`)
  t.equal(
    advice({ [`accessSync ${work}`]: 'EACCES' }),
    `is not writable by user ann. ${chown('ann')}`,
  )
  t.equal(
    advice({ [`accessSync ${work}`]: 'EROFS' }),
    `is on a file system that is mounted read-only. Choose another directory, or remount it: sudo mount -o remount,rw ${top}/mount`,
  )
  t.equal(
    advice({ [`writeFileSync ${work}`]: 'EIO' }),
    'cannot hold files (EIO). Choose a directory on a disk.',
  )
  for (const code of ['ENOSPC', 'EDQUOT'])
    t.equal(advice({ [`writeFileSync ${work}`]: code }), undefined, 'there may be room again')
  t.equal(
    advice({ [`accessSync ${work}`]: 'EACCES' }, `${work}/a/b`),
    `does not exist. Create it: sudo mkdir -p ${work}/a/b\nIf its disk is not mounted, mount that instead: a new directory has none of the data.`,
  )
  t.equal(
    advice({}, `${top}/file`),
    'is not a directory. Choose a directory, or move the file away.',
  )
  t.equal(
    advice({}, `${top}/file/in`),
    'does not exist: a component of the path is a file. Choose another directory.',
  )
  user = undefined
  t.equal(
    advice({ [`statSync ${work}`]: 'EACCES' }),
    `is not accessible (EACCES). ${chown(process.getuid!())}`,
  )
  t.strictSame(readdirSync(work), [], 'no probe stays')
})
