// Which Compose file and which group the commands mean.

import { createServer } from 'node:http'
import { Readable } from 'node:stream'
import t, { type Test } from 'tap'
import { composeFile, overrideText } from '../../src/cli/services/compose-file.ts'
import { rollbackCommand } from '../../src/cli/services/rollback.ts'
import { listen } from '../agent/web-servers.ts'
import { commandsHere, replace } from './here.ts'

const FILE = 'name: My_Shop\nservices:\n  web: {command: serve}\n'

function inDirectory(t: Test, files: Parameters<Test['testdir']>[0]): void {
  const before = process.cwd()
  const directory = t.testdir(files)
  process.chdir(directory)
  t.teardown(() => process.chdir(before))
}

async function withoutServices(t: Test) {
  const server = createServer((_, response) => response.writeHead(404).end())
  return commandsHere(t, `--marathon=127.0.0.1:${await listen(t, server)}`)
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

t.test('the .env that names the file counts more than the one beside the file', async t => {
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

t.test('a rollback does not guess the group from half a name', async t => {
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

t.test('a variable that is not set beside the name leaves the group known', async t => {
  const file = { name: 'shop', services: { web: { command: 'serve $TAG $OTHER' } } }
  inDirectory(t, { 'compose.yaml': JSON.stringify(file), '.env': 'OTHER=$TAG' })
  t.equal((await composeFile({}, {})).groupId(), '/shop')
})

t.test('an empty setting is none, and a directory .env has no variables', async t => {
  inDirectory(t, { 'compose.yaml': FILE, '.env': {} })
  const file = await composeFile({}, { COMPOSE_FILE: '', COMPOSE_PROJECT_NAME: '' })
  t.equal(file.convert().group?.id, '/my-shop')
})

t.test('a note names the second file that Compose would read', async t => {
  inDirectory(t, { 'compose.yaml': FILE, 'compose.override.yml': FILE })
  t.match(overrideText(await composeFile({}, {})), /^compose\.override\.yml: note: is not read/)
  t.equal(overrideText(await composeFile({ path: 'compose.yaml' }, {})), '')
})

t.test("a rollback finds the group without the file's variables, and by its project", async t => {
  inDirectory(t, { 'compose.yaml': FILE.replace('serve}', '"serve $\u007bNO_SUCH_TAG:?}"}') })
  const { outcome } = await withoutServices(t)
  const message = 'There are no services in /my-shop.'
  await t.rejects(outcome(rollbackCommand), { message })
  await t.rejects(outcome(rollbackCommand, 'My_Shop'), { message })
})
