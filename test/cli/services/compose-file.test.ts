// Locating the Compose file, its variables and its stack name.

import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import t, { type Test } from 'tap'
import { composeFile, overrideText } from '../../../src/cli/services/compose-file.ts'
import { rollbackCommand } from '../../../src/cli/services/rollback.ts'
import { listen } from '../../agent/web-servers.ts'
import { inProcessCommands, replace } from '../in-process.ts'
import { failureOf } from '../scripted.ts'

const FILE = 'name: My_Shop\nservices:\n  web: {command: serve}\n'

function inDirectory(t: Test, files: Parameters<Test['testdir']>[0]): void {
  const before = process.cwd()
  const directory = t.testdir(files)
  process.chdir(directory)
  t.teardown(() => process.chdir(before))
}

async function withoutServices(t: Test) {
  const server = createServer((_, response) => response.writeHead(404).end())
  return inProcessCommands(t, `--marathon=127.0.0.1:${await listen(t, server)}`)
}

t.test('.env may name the file', async t => {
  inDirectory(t, { 'compose.yaml': FILE, 'live.yaml': FILE, '.env': 'COMPOSE_FILE=live.yaml\n' })
  t.equal((await composeFile({}, {})).path, 'live.yaml')
  const refusal = await composeFile({}, { COMPOSE_FILE: 'a.yaml:b.yaml' }).catch(
    (error: unknown) => error,
  )
  t.match(refusal, { hint: /compose config/ })
})

const SERVES = 'services:\n  web: {command: "serve $A $B $C"}\n'

t.test('the .env that names the file takes precedence over the one next to it', async t => {
  inDirectory(t, {
    '.env': 'COMPOSE_FILE=shop/live.yaml\nA=here\nB=here\n',
    shop: { 'live.yaml': SERVES, '.env': 'A=beside\nB=beside\nC=beside-$B\n' },
  })
  const appOf = async (chosen: object) =>
    JSON.stringify((await composeFile(chosen, { A: 'shell' })).convert().group?.apps)
  t.match(await appOf({}), /shell\W+here\W+beside-here/)
  t.match(await appOf({ path: 'shop/live.yaml' }), /shell\W+beside\W+beside-beside/)
})

t.test('a dash reads the file from standard input, with the .env of this directory', async t => {
  inDirectory(t, { 'compose.yaml': FILE, '.env': 'A=one\nB=two\n' })
  const bytes = Buffer.from(`\ufeffname: piped\n${SERVES}`, 'utf16le')
  replace(t, process, 'stdin', Readable.from([bytes.subarray(0, 7), bytes.subarray(7)]))
  const file = await composeFile({ path: '-' }, {})
  const { group, notes } = file.convert()
  t.strictSame([file.path, group?.id], ['stdin', '/piped'])
  t.match(JSON.stringify(group?.apps), /one\W+two/)
  t.match(notes, [{ line: 3, message: /variable C is not set/ }])
})

t.test('rollback does not derive the stack from a partially expanded name', async t => {
  for (const [name, env] of [
    ['shop-$NO_SUCH_STAGE', ''],
    ['shop-$\u007bNO_SUCH_STAGE:?}', ''],
    ['shop', 'COMPOSE_PROJECT_NAME=shop-$NO_SUCH_STAGE'],
    ['$\u007bWHOLE:-shop}', 'PART=$NO_SUCH_STAGE\nWHOLE=shop-$PART'],
  ] as const) {
    await t.test(`${name} ${JSON.stringify(env)}`, async t => {
      inDirectory(t, { 'compose.yaml': FILE.replace('My_Shop', name), '.env': env })
      const { outcome } = await withoutServices(t)
      await t.rejects(outcome(rollbackCommand), { message: /variable that is not set/ })
      t.equal((await composeFile({}, { NO_SUCH_STAGE: 'x' })).groupId(), '/shop-x')
      t.equal((await composeFile({}, { COMPOSE_PROJECT_NAME: 'p' })).groupId(), '/p')
    })
  }
})

t.test('an unset variable outside the name does not affect the stack name', async t => {
  const file = { name: 'shop', services: { web: { command: 'serve $TAG $OTHER' } } }
  inDirectory(t, { 'compose.yaml': JSON.stringify(file), '.env': 'OTHER=$TAG' })
  t.equal((await composeFile({}, {})).groupId(), '/shop')
})

t.test('empty settings are ignored, as is a directory named .env', async t => {
  inDirectory(t, { 'compose.yaml': FILE, '.env': {} })
  const file = await composeFile({}, { COMPOSE_FILE: '', COMPOSE_PROJECT_NAME: '' })
  t.equal(file.convert().group?.id, '/my-shop')
})

t.test('a note names the override file that Compose would read', async t => {
  inDirectory(t, { 'compose.yaml': FILE, 'compose.override.yml': FILE })
  t.match(overrideText(await composeFile({}, {})), /^compose\.override\.yml: note: is not read/)
  t.equal(overrideText(await composeFile({ path: 'compose.yaml' }, {})), '')
})

t.test("rollback finds the stack without the file's variables, and by project name", async t => {
  inDirectory(t, { 'compose.yaml': FILE.replace('serve}', '"serve $\u007bNO_SUCH_TAG:?}"}') })
  const { outcome } = await withoutServices(t)
  const message = 'There are no services in /my-shop.'
  await t.rejects(outcome(rollbackCommand), { message })
  await t.rejects(outcome(rollbackCommand, 'My_Shop'), { message })
})

const COMPOSE = 'name: shop\nservices:\n  web: {command: serve}\n'

/** Makes a directory with these files the present one, in an empty environment. */
function within(t: Test, files: Record<string, string>): string {
  const [before, directory] = [process.cwd(), t.testdir(files)]
  process.chdir(directory)
  t.teardown(() => process.chdir(before))
  replace(t, process, 'env', {})
  return directory
}

t.test('the Compose file is the given one, or the first of the default names', async t => {
  within(t, { 'mine.yaml': COMPOSE, 'env.yaml': COMPOSE })
  const found = (chosen = {}, env = {}) =>
    composeFile(chosen, env).then(({ path }) => path, failureOf)
  t.equal(await found(), 'path_missing: There is no compose.yaml in this directory.')
  for (const name of ['docker-compose.yml', 'docker-compose.yaml', 'compose.yml', 'compose.yaml']) {
    writeFileSync(name, COMPOSE)
    t.equal(await found(), name)
  }
  t.equal(await found({}, { COMPOSE_FILE: 'env.yaml' }), 'env.yaml')
  t.equal(await found({ path: 'mine.yaml' }, { COMPOSE_FILE: 'env.yaml' }), 'mine.yaml')
  t.equal(await found({ env_file: 'none' }), "path_missing: Cannot read the env file 'none'.")
})

t.test('flags take precedence over the environment, and that over env files', async t => {
  const directory = t.testdir({
    store: {
      'compose.yaml': `services:
  web: {image: "web:\${TAG:-none}", env_file: web.env}
  debug: {image: debug, profiles: [debug]}
  tools: {image: tools, profiles: [tools]}
`,
      'web.env': 'MODE=fast\n',
      '.env': 'TAG=${BASE:-dot}\n',
    },
    'other.env': 'TAG=other\nCOMPOSE_PROJECT_NAME=named\nCOMPOSE_PROFILES=debug,tools\n',
  })
  const read = async (chosen: object, env = {}) => {
    const file = await composeFile({ path: join(directory, 'store/compose.yaml'), ...chosen }, env)
    const text = JSON.stringify(file.convert().group)
    t.match(text, '"MODE":"fast"')
    return [
      file.convert().group?.id,
      /"type":"(DOCKER|MESOS)"/.exec(text)?.[1],
      ...[...text.matchAll(/"image":"(.*?)"/g)].map(([, image]) => image),
    ].join(' ')
  }
  const env_file = join(directory, 'other.env')
  t.equal(await read({}), '/store DOCKER web:dot')
  t.equal(await read({}, { BASE: 'base' }), '/store DOCKER web:base')
  t.equal(await read({ containerizer: 'mesos' }, { TAG: 'shell' }), '/store MESOS web:shell')
  t.equal(await read({ env_file }), '/named DOCKER web:other debug tools')
  t.equal(
    await read({ env_file, project_name: 'given', profile: ['tools'] }),
    '/given DOCKER web:other tools',
  )
})
