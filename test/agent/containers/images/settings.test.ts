// Validation of image flags, registry URLs and whiteout entries.

import fs from 'node:fs'
import t from 'tap'
import { imageErrors } from '../../../../src/agent/containers/images/flags.ts'
import { MergedTree } from '../../../../src/agent/containers/images/merged-tree.ts'
import { validateRegistryUrl } from '../../../../src/agent/containers/images/registry-url.ts'
import { flagsOf } from '../../flags.ts'
import { replace } from '../../fake-host.ts'

t.test('flags of images need each other, and their isolators', t => {
  const errors = (...argv: string[]) => imageErrors(flagsOf(...argv)).length
  const both = '--isolation=filesystem/linux,docker/runtime'
  t.strictSame([errors(), errors(both), errors('--docker_store_dir=/s')], [0, 1, 1])
  t.strictSame(
    [errors('--image_providers=docker'), errors('--image_providers=docker', both)],
    [2, 0],
  )
  t.strictSame(imageErrors({ ...flagsOf('--docker_store_dir=/s'), isolation: 'unknown' }), [])
  const defaults = { docker: 'docker', docker_kill_orphans: true, docker_remove_delay: 21_600_000 }
  t.match(flagsOf(), defaults)
  t.end()
})

t.test('the URL of a registry has nothing but a host and a path', t => {
  for (const url of ['http://u@a', 'http://:p@a', 'http://a?b', 'http://a#b', 'a']) {
    t.type(validateRegistryUrl(url), 'string', url)
  }
  t.end()
})

t.test('only a character device without numbers removes a file of the layers below', async t => {
  const top = t.testdir({ gone: '', device: '', plain: '' })
  const lstat = replace(t, fs.promises, 'lstat', async (path: Buffer) => {
    const name = String(path).slice(top.length + 1)
    const its = { isCharacterDevice: () => name !== 'plain', rdev: name === 'device' ? 259 : 0 }
    return Object.assign(await lstat(path), its)
  })
  const tree = new MergedTree([{ path: top, whiteouts: [], opaques: [] }])
  const found = await Promise.all(['gone', 'device', 'plain'].map(name => tree.find(name)))
  t.strictSame(found, [undefined, { kind: 'other' }, { kind: 'other' }])
})
