// How docker/runtime merges an image's configuration with a command; image names; image flags.

import t from 'tap'
import * as v from 'valibot'
import { imageErrors } from '../../../../src/agent/containers/images/flags.ts'
import { dockerRuntimeIsolator } from '../../../../src/agent/containers/images/isolator.ts'
import {
  ImageConfig,
  mergeRuntime,
  type RuntimeConfig,
  runtimeConfig,
} from '../../../../src/agent/containers/spec/image-config.ts'
import {
  parseReference,
  referenceText,
} from '../../../../src/agent/containers/spec/image-reference.ts'
import { emptyPlan, type LaunchPlan } from '../../../../src/agent/containers/spec/launch-plan.ts'
import { agentFlags } from '../../../../src/agent/flags.ts'
import { parseFlags } from '../../../../src/base/flags.ts'
import type { CommandInfo } from '../../../../src/messages/command.ts'

const made = (entrypoint: string[], cmd: string[]): RuntimeConfig => ({
  entrypoint,
  cmd,
  env: [],
  workingDir: '',
  user: '',
})

const IMAGES = {
  nothing: made([], []),
  cmd: made([], ['/c', 'c1']),
  entrypoint: made(['/e', 'e1'], []),
  both: made(['/e', 'e1'], ['/c', 'c1']),
}

type Row = [CommandInfo, { readonly [image in keyof typeof IMAGES]: string | RegExp }]

const NONE = /the image has no Entrypoint or Cmd/
const all = (line: string): Row[1] => ({ nothing: line, cmd: line, entrypoint: line, both: line })

const TABLE: readonly Row[] = [
  [{ value: 'v w' }, all('/bin/sh -c [v w]')],
  [{ shell: true, value: 'v', arguments: ['a'] }, all('/bin/sh -c v')],
  [{ shell: false, value: 'v' }, all('v')],
  [{ shell: false, value: 'v', arguments: ['a', 'b'] }, all('a=v b')],
  [{ shell: false }, { nothing: NONE, cmd: '/c c1', entrypoint: '/e e1', both: '/e e1 /c c1' }],
  [
    { shell: false, arguments: ['a', 'b'] },
    { nothing: NONE, cmd: '/c a b', entrypoint: '/e e1 a b', both: '/e e1 a b' },
  ],
]

const line = (image: RuntimeConfig, command: CommandInfo): string => {
  const { argv, argv0 } = mergeRuntime(image, command)
  const words = argv.map(word => (word.includes(' ') ? `[${word}]` : word)).join(' ')
  return argv0 === undefined ? words : `${argv0}=${words}`
}

t.test("merges the command with the image's Entrypoint and Cmd", t => {
  for (const [command, row] of TABLE) {
    for (const [name, expected] of Object.entries(row) as [
      keyof typeof IMAGES,
      string | RegExp,
    ][]) {
      const what = `${JSON.stringify(command)}, ${name}`
      if (typeof expected === 'string') t.equal(line(IMAGES[name], command), expected, what)
      else t.throws(() => mergeRuntime(IMAGES[name], command), expected, what)
    }
  }
  t.throws(() => mergeRuntime(IMAGES.both, {}), /the shell command has no value/)
  t.end()
})

t.test('--docker_ignore_runtime uses only the files of an image', async t => {
  const image = { ...IMAGES.both, env: ['A=1'], workingDir: '/srv' }
  const planned = (ignores: boolean, command: CommandInfo): LaunchPlan => {
    const plan = emptyPlan()
    const toolbox = { directory: '/dev', networkFiles: [], command: () => [], inTerminal: () => [] }
    plan.root = { path: '/root', sandbox: '/box', toolbox }
    void dockerRuntimeIsolator(ignores).prepare(
      { containerId: 'c', resources, limits: {}, info: undefined, sandbox: '/s', image, command },
      plan,
    )
    return plan
  }
  const resources = { cpus: 1, memMb: 32 }
  const usual = planned(false, { shell: false })
  t.strictSame([usual.env, usual.root?.workingDirectory], [{ A: '1' }, '/srv'])
  const ignored = planned(true, { value: 'id' })
  t.strictSame([ignored.env, ignored.root?.workingDirectory], [{}, undefined])
  t.strictSame(ignored.program, { argv: ['/bin/sh', '-c', 'id'] })
  t.throws(() => planned(true, { shell: false }), /the image has no Entrypoint or Cmd/)
})

t.test("applies the image's environment and working directory", t => {
  const image = { ...IMAGES.cmd, env: ['A=1', 'B=x=y', 'C=', 'MESOS_SANDBOX=/x'] }
  const merged = mergeRuntime({ ...image, workingDir: '/srv' }, { shell: false })
  t.strictSame(merged.env, { A: '1', B: 'x=y', C: '' })
  t.equal(merged.workingDirectory, '/srv')
  t.notOk('workingDirectory' in mergeRuntime(image, { shell: false }))
  for (const env of ['A', '=x', '']) {
    t.throws(() => mergeRuntime({ ...image, env: [env] }, { value: 'x' }), /is not NAME=VALUE/)
  }
  t.throws(
    () => mergeRuntime({ ...image, workingDir: 'srv' }, { value: 'x' }),
    /'srv' is not absolute/,
  )
  t.end()
})

t.test('accepts missing and null fields in a configuration', t => {
  const rootfs = { type: 'layers', diff_ids: [] }
  const of = (config: unknown) => runtimeConfig(v.parse(ImageConfig, { config, rootfs }))
  t.strictSame(of({ Cmd: ['x'], Entrypoint: null, User: 'me' }), { ...made([], ['x']), user: 'me' })
  t.strictSame(of(null), made([], []))
  t.throws(() => of({ Cmd: ['a\0b'] }))
  t.throws(() => of({ Cmd: 'sh' }))
  t.end()
})

t.test('parses image names', t => {
  const digest = `sha256:${'ab'.repeat(32)}`
  const good: [string, string][] = [
    ['busybox', 'busybox:latest'],
    ['busybox:1.36', 'busybox:1.36'],
    ['org/team_x/app-y:v1.2_3', 'org/team_x/app-y:v1.2_3'],
    ['host.example:5000/app', 'host.example:5000/app:latest'],
    ['host:5000/app:2', 'host:5000/app:2'],
    [`app@${digest}`, `app@${digest}`],
    [`app:1@${digest}`, `app@${digest}`],
  ]
  for (const [name, text] of good) t.equal(referenceText(parseReference(name)), text)
  const bad = [
    '',
    ':1',
    '/app',
    'app/',
    'a//b',
    '../app',
    'a/../b',
    'a/./b',
    '.app',
    'app:..',
    'app:',
    'app:a/b',
    'app: ',
    'app:1 2',
    `app:${'1'.repeat(129)}`,
    'a\0b',
    'a\nb',
    'app@sha256:12',
    `app@${digest}@${digest}`,
    `app@md5:${'ab'.repeat(16)}`,
    'x'.repeat(256),
  ]
  for (const name of bad) {
    t.throws(() => parseReference(name), { code: 'invalid_value' }, name)
  }
  t.end()
})

t.test('validates image flags and their combinations', t => {
  const errors = (...argv: string[]): string[] => {
    const input = { argv: ['--master=127.0.0.1:1', ...argv], env: {}, readFile: () => '' }
    const parsed = parseFlags(agentFlags, input)
    return parsed.ok ? imageErrors(parsed.values) : [...parsed.errors]
  }
  const isolation = '--isolation=filesystem/linux,docker/runtime'
  const good = ['--launcher=linux', isolation, '--image_providers=docker', '--docker_registry=/x']
  t.strictSame(errors(...good), [])
  t.strictSame(errors(), [])
  t.match(errors('--image_providers=docker,appc'), [/'docker,appc' is not supported/])
  t.match(errors('--image_providers=docker'), [/filesystem\/linux/, /docker\/runtime/])
  t.match(errors('--docker_registry=/x'), [/requires '--image_providers'/])
  const registry = (text: string) => errors(...good.slice(0, 3), `--docker_registry=${text}`)
  t.strictSame(registry('https://registry.example:5000/mirror'), [])
  t.match(registry('ftp://registry.example'), [/is not an http or https URL/])
  t.match(registry('https://me:secret@registry.example'), [/--docker_config/])
  t.match(registry('images'), [/neither a URL nor an absolute path/])
  t.match(errors('--launcher=linux', isolation), [/docker\/runtime' needs '--image_providers'/])
  t.match(errors(...good, '--image_gc_config={"image_disk_headroom":2}'), [/image_disk_headroom/])
  t.match(errors(...good, '--image_gc_config={"what":2}'), [/image_gc_config/])
  t.strictSame(
    errors(
      ...good,
      '--image_gc_config={"excluded_images":[{"type":"DOCKER","docker":{"name":"a"}}]}',
    ),
    [],
  )
  t.end()
})

t.test("docker/runtime applies the image's configuration unless it is ignored", async t => {
  const image = { entrypoint: ['/e'], cmd: ['c'], env: ['A=b'], workingDir: '/w', user: '' }
  const planned = async (ignores: boolean, config: object, root: object | undefined = {}) => {
    const plan = { ...emptyPlan(), root } as never as ReturnType<typeof emptyPlan>
    await dockerRuntimeIsolator(ignores).prepare(config as never, plan)
    return [plan.program?.argv, plan.env, plan.root]
  }
  const command = { shell: false }
  t.strictSame(await planned(false, { image, command }), [
    ['/e', 'c'],
    { A: 'b' },
    { workingDirectory: '/w' },
  ])
  t.strictSame(await planned(true, { image, command: { ...command, value: '/own' } }), [
    ['/own'],
    {},
    {},
  ])
  await t.rejects(planned(true, { image, command }), 'nothing says what runs')
  t.strictSame(await planned(false, { command }), [undefined, {}, {}])
  t.strictSame(await planned(false, { image, command }, null as never), [undefined, {}, null])
})

t.test('validates the parts of an image name', t => {
  const good = ['ab..cd__ef', 'ab-_cd.ef:12345/gh', 'ab.cd/ef', 'x'.repeat(255)]
  for (const name of good) t.strictSame(parseReference(name), { name, tag: 'latest' })
  t.equal(parseReference(`a:_${'.'.repeat(127)}`).tag?.length, 128)
  const digest = `sha256:${'0'.repeat(64)}`
  const bad = ['-a', 'a-', '-a/b', 'a-/b', 'a:123456/b', 'a:x/b', 'a/b:1/c', 'x'.repeat(256)]
  const more = ['a:.b', 'a:b+', `a:${'b'.repeat(129)}`, `a@x${digest}`, `a@${digest}0`]
  for (const text of [...bad, ...more, `a@${digest}@`]) {
    t.throws(() => parseReference(text), { code: 'invalid_value' }, text)
  }
  t.throws(() => parseReference('x'.repeat(999)), { message: /'x{255}'/ })
  t.end()
})

t.test("validates strings in an image's configuration", t => {
  const rootfs = { type: 'layers', diff_ids: [] }
  for (const User of ['\0a', 'a\0']) t.notOk(v.is(ImageConfig, { rootfs, config: { User } }))
  const image = { entrypoint: [''], cmd: ['c', 'd'], env: [], workingDir: '', user: '' }
  const run = (more: object) => mergeRuntime({ ...image, ...more }, { shell: false })
  t.strictSame(run({ env: ['A=', 'MY_MESOS_A=b=c', 'MESOS_A=b'] }), {
    argv: ['c', 'd'],
    env: { A: '', MY_MESOS_A: 'b=c' },
  })
  t.throws(() => run({ cmd: [''] }), { message: /no Entrypoint or Cmd/ })
  t.throws(() => run({ env: [`=${'x'.repeat(200)}`] }), {
    message: /entry '=x{1,100}' is not NAME=VALUE/,
  })
  t.end()
})
