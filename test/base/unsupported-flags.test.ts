// Unsupported Mesos flags: ignored with a warning, rejected with a reason, or accepted silently.

import t from 'tap'
import { unsupportedFlags, parseUnsupported } from '../../src/base/unsupported-flags.ts'
import { defineFlags, flag, parseFlags } from '../../src/base/flags.ts'

const foreign = unsupportedFlags([
  ['acls', 'refused', 'Nobody checks them.'],
  ['authenticate_agents authenticate_slaves', 'refused', 'Use a secret.', 'false'],
  ['webui_dir', 'ignored', 'It is built in.'],
])
const flags = defineFlags({ port: flag.integer({ default: 1, help: 'Port.' }) })
const parse = (argv: readonly string[], env = {}) =>
  parseFlags(flags, { argv, env, readFile: () => '', foreign })

t.test('an ignored flag causes a warning, however its value is written', async t => {
  for (const argv of [
    ['--webui_dir=/x'],
    ['--webui_dir', '/x'],
    ['--webui_dir'],
    ['--no-webui_dir'],
  ]) {
    const parsed = parse([...argv, '--port=2'])
    t.match(parsed, { ok: true, values: { port: 2 }, positional: { length: 0 } }, argv.join(' '))
    t.match(parsed, {
      warnings: [/^Flag '--(no-)?webui_dir' has no effect here\. It is built in\.$/],
    })
  }
  t.match(parse([], { MESOS_WEBUI_DIR: '/x' }), {
    warnings: [/^Environment variable 'MESOS_WEBUI_DIR' has no effect/],
  })
})

t.test('a rejected flag is an error on the command line and in the environment', async t => {
  const errors = ["Flag '--acls': Nobody checks them."]
  t.strictSame(parse(['--acls={}']), { ok: false, errors })
  t.match(parse([], { MESOS_ACLS: '{}' }), { ok: false, errors: [/'MESOS_ACLS': Nobody/] })
  t.match(parse(['--authenticate_slaves']), { ok: false, errors: [/Use a secret/] })
})

t.test('a value that matches the built-in behaviour is accepted silently', async t => {
  for (const argv of [['--no-authenticate_agents'], ['--authenticate_slaves=false']]) {
    t.match(parse(argv), { ok: true, warnings: { length: 0 } })
  }
  t.match(parse(['--acl=1']), { ok: false, errors: [/^Unknown flag '--acl'/] })
})

t.test('the next word is the value unless it cannot be', async t => {
  const word = (...words: string[]) => parseUnsupported(foreign, words[0]!, words[1])
  const origin = "Flag '--acls'"
  t.strictSame(word('--acls', '{}'), { name: 'acls', text: '{}', origin, isNext: true })
  for (const next of [[], [''], ['-x'], ['--port=1']]) {
    t.strictSame(word('--acls', ...next), { name: 'acls', text: 'true', origin, isNext: false })
  }
  t.strictSame(word('--acls=', 'x'), { name: 'acls', text: '', origin, isNext: false })
  t.strictSame(word('--acls=a\n=b'), { name: 'acls', text: 'a\n=b', origin, isNext: false })
  t.strictSame(word('--no-acls', 'x'), {
    name: 'acls',
    text: 'false',
    origin: "Flag '--no-acls'",
    isNext: false,
  })
  for (const other of ['--port=1', '--', '--no-', 'acls', '-acls', '--acl']) {
    t.equal(word(other), undefined, other)
  }
})
