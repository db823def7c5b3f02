// The merged view of an image's layers, and the directories that are added to a root file system.

import {
  chmodSync,
  chownSync,
  lstatSync,
  mkdirSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import t, { type Test } from 'tap'
import {
  createDirectories,
  neededDirectories,
} from '../../../../src/agent/containers/images/image-directories.ts'
import {
  MergedTree,
  parentsOf,
  type TreeLayer,
} from '../../../../src/agent/containers/images/merged-tree.ts'

interface Given extends Partial<TreeLayer> {
  /** Directories end with a slash, and `name>target` is a link. */
  readonly files: readonly string[]
}

/** Makes layers on the disk, the lowest first. */
function layers(t: Test, ...given: readonly Given[]): TreeLayer[] {
  const top = t.testdir({})
  return given.map(({ files, ...marks }, index) => {
    const path = `${top}/${index}`
    mkdirSync(path)
    for (const file of files) {
      const [name = '', target] = file.split('>')
      const at = `${path}/${name}`
      mkdirSync(name.endsWith('/') ? at : dirname(at), { recursive: true })
      if (target !== undefined) symlinkSync(target, at)
      else if (!name.endsWith('/')) writeFileSync(at, '')
    }
    return { path, whiteouts: [], opaques: [], ...marks }
  })
}

t.test('lists the parents of a path from the top', async t => {
  t.strictSame(parentsOf('a/b/c'), ['a', 'a/b'])
  t.strictSame(parentsOf('a'), [])
})

t.test('the topmost layer with a path wins', async t => {
  const tree = new MergedTree(
    layers(
      t,
      { files: ['dir/low', 'gone/x', 'gone/deep/y', 'opaque/x', 'file/x', 'link>dir', 'was/x'] },
      {
        files: ['dir/', 'file', 'opaque/new', 'other>/etc'],
        whiteouts: ['gone', 'dir/none'],
        opaques: ['opaque'],
      },
      { files: ['dir/top', 'was/'], whiteouts: ['was'] },
    ),
  )
  const seen = async (path: string) => {
    const found = await tree.find(path)
    return found?.kind === 'link' ? `to ${found.target}` : found?.kind
  }
  const cases: [string, string | undefined][] = [
    ['dir', 'directory'],
    ['dir/low', 'other'],
    ['dir/top', 'other'],
    ['dir/none', undefined],
    ['gone', undefined],
    ['gone/x', undefined],
    ['gone/deep/y', undefined],
    ['opaque', 'directory'],
    ['opaque/x', undefined],
    ['opaque/new', 'other'],
    ['file', 'other'],
    ['file/x', undefined],
    ['link', 'to dir'],
    ['link/low', undefined],
    ['other', 'to /etc'],
    ['was', 'directory'],
    ['was/x', undefined],
    ['none/at/all', undefined],
  ]
  for (const [path, kind] of cases) t.equal(await seen(path), kind, path)
  const bare = new MergedTree(layers(t, { files: ['a', 'b/'] }, { files: ['c'], opaques: [''] }))
  t.strictSame([await bare.find('a'), await bare.find('b')], [undefined, undefined])
  t.match(await bare.find('c'), { kind: 'other' })
})

t.test('an implied directory inherits its attributes from lower layers', async t => {
  const all = layers(
    t,
    { files: ['known/', 'file', 'removed/'] },
    { files: ['known/a', 'file/a', 'removed/a', 'new/a'], whiteouts: ['removed'] },
  )
  const [low, above] = all as [TreeLayer, TreeLayer]
  const implied = ['known', 'file', 'removed', 'new']
  chmodSync(`${low.path}/known`, 0o700)
  const tree = new MergedTree([low, { ...above, implied }])
  const found = async (path: string) => {
    const file = await tree.find(path)
    return file?.kind === 'directory' && [(file.like.mode & 0o777).toString(8), file.isImplied]
  }
  t.strictSame(await found('known'), ['700', true])
  for (const path of ['file', 'removed', 'new'])
    t.strictSame(await found(path), ['755', false], path)
  const twice = new MergedTree([low, { ...above, implied }, { ...above, implied }])
  t.match(await twice.find('known'), { like: { ino: statSync(`${low.path}/known`).ino } })
})

t.test('computes the directories to create for an image', async t => {
  const all = layers(
    t,
    {
      files: ['known/deep/', 'usr/lib/', 'lib>usr/lib', 'away>/known', 'loop>loop', 'up>../../usr'],
    },
    { files: ['known/deep/a', 'new/a'], implied: ['known', 'known/deep', 'new'] },
  )
  const needed = async (workingDir: string, of = all) =>
    (await neededDirectories(of, workingDir)).map(({ path, like }) => (like ? path : `new ${path}`))
  const known = ['known', 'known/deep']
  t.strictSame(await needed(''), known)
  const cases: [string, string[]][] = [
    ['/known/deep', known],
    ['/file/x', ['new file', 'new file/x', ...known]],
    ['/lib/app', [...known, 'usr', 'usr/lib', 'new usr/lib/app']],
    ['lib/./app//x/', [...known, 'usr', 'usr/lib', 'new usr/lib/app', 'new usr/lib/app/x']],
    ['/away/more', [...known, 'new known/more']],
    ['/up/more', [...known, 'usr', 'new usr/more']],
    ['/none/../known', known],
    ['/none/../../other', [...known, 'new other']],
    ['/loop/x', known],
    ['/new/a/x', known],
  ]
  for (const [path, made] of cases) t.strictSame(await needed(path), made, path)
  t.strictSame(await needed('/ü', []), ['new \xc3\xbc'], 'one character a byte')
  t.strictSame(await needed('', all.slice(0, 1)), [])
})

const asRoot = { skip: process.geteuid?.() === 0 ? false : 'only root may give files away' }

t.test('created directories get the owner, mode and times from lower layers', asRoot, async t => {
  const top = t.testdir({
    like: { deep: {} },
    target: { like: {}, link: t.fixture('symlink', '/') },
  })
  for (const path of ['like/deep', 'like']) {
    chownSync(`${top}/${path}`, 7, 8)
    chmodSync(`${top}/${path}`, 0o1750)
    utimesSync(`${top}/${path}`, 100, 200)
  }
  const like = (path: string) => ({ path, like: statSync(`${top}/${path}`) })
  await createDirectories(`${top}/target`, [like('like'), like('like/deep'), { path: 'new' }])
  const of = (path: string) => {
    const { uid, gid, mode, mtimeMs } = lstatSync(`${top}/target/${path}`)
    return [uid, gid, (mode & 0o7777).toString(8), mtimeMs === 200_000]
  }
  t.strictSame(of('like'), [7, 8, '1750', true])
  t.strictSame(of('like/deep'), [7, 8, '1750', true])
  t.strictSame(of('new'), [0, 0, '755', false])
  await t.rejects(
    createDirectories(`${top}/target`, [{ path: 'link' }]),
    /link' is not a directory/,
  )
})
