// Which Compose file and which group the commands mean.

import { createServer } from 'node:http'
import t, { type Test } from 'tap'
import { composeFile, overrideText } from '../../src/cli/services/compose-file.ts'
import { rollbackCommand } from '../../src/cli/services/rollback.ts'
import { listen } from '../agent/web-servers.ts'
import { commandsHere } from './here.ts'

const FILE = 'name: My_Shop\nservices:\n  web: {command: serve}\n'

function inDirectory(t: Test, files: Parameters<Test['testdir']>[0]): void {
  const before = process.cwd()
  const directory = t.testdir(files)
  process.chdir(directory)
  t.teardown(() => process.chdir(before))
}

t.test('.env may name the file', async t => {
  inDirectory(t, { 'compose.yaml': FILE, 'live.yaml': FILE, '.env': 'COMPOSE_FILE=live.yaml\n' })
  t.equal((await composeFile({}, {})).path, 'live.yaml')
  const refusal = await composeFile({}, { COMPOSE_FILE: 'a.yaml:b.yaml' }).catch(
    (error: unknown) => error,
  )
  t.match(refusal, { hint: /compose config/ })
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
  const server = createServer((_, response) => response.writeHead(404).end())
  const { outcome } = commandsHere(t, `--marathon=127.0.0.1:${await listen(t, server)}`)
  const message = 'There are no services in /my-shop.'
  await t.rejects(outcome(rollbackCommand), { message })
  await t.rejects(outcome(rollbackCommand, 'My_Shop'), { message })
})
