// The flags that all servers have, with the values that they take.

import t from 'tap'
import { defineFlags, parseFlags } from '../../src/base/flags.ts'
import { addressFlags, logFlags, validateIp } from '../../src/base/server-flags.ts'

const flags = defineFlags({
  ...addressFlags({ server: 'master', port: 5050, portHelp: 'Port.', hostnameHelp: 'Name.' }),
  ...logFlags,
})

function parse(...argv: string[]) {
  return parseFlags(flags, { argv, env: {}, readFile: () => '' })
}

/** The sentence up to the semicolon after which the error says what is expected. */
function problem(word: string): string | undefined {
  const parsed = parse(word)
  return parsed.ok ? undefined : parsed.errors.join('\n').replace(/^Flag '[^']+': |;.*/gs, '')
}

t.test('an address has four numbers up to 255', async t => {
  const good = ['0.0.0.0', '127.0.0.1', '255.255.255.255', '10.99.100.199', '200.249.250.9']
  for (const ip of good) {
    t.equal(validateIp(ip), undefined, ip)
    t.equal(problem(`--ip=${ip}`), undefined, ip)
  }
  const bad = ['', '1.2.3', '1.2.3.4.5', '256.1.1.1', '1.1.1.260', '1.1.300.1', '01.1.1.1', '::1']
  for (const ip of [...bad, '1.2.3.', 'a.b.c.d', '1.2.3.4x', 'x1.2.3.4', '1000.1.1.1']) {
    t.equal(validateIp(ip), `'${ip}' is not an IPv4 address`)
  }
  t.equal(problem('--ip=localhost'), "'localhost' is not an IPv4 address")
})

t.test('--advertise_ip must be a reachable address', async t => {
  t.equal(problem('--advertise_ip=203.0.113.5'), undefined)
  t.equal(problem('--advertise_ip=0.0.0.0'), 'nobody can be reached at 0.0.0.0')
  t.equal(problem('--advertise_ip=x'), "'x' is not an IPv4 address")
})

t.test('--port may be 0, but --advertise_port may not', async t => {
  t.equal(problem('--port=0'), undefined)
  t.equal(problem('--port=65535'), undefined)
  t.equal(problem('--port=65536'), "'65536' is too large")
  t.equal(problem('--port=-1'), "'-1' is too small")
  t.equal(problem('--advertise_port=1'), undefined)
  t.equal(problem('--advertise_port=65535'), undefined)
  t.equal(problem('--advertise_port=0'), "'0' is too small")
  t.equal(problem('--advertise_port=65536'), "'65536' is too large")
})

t.test('a host name has letters, digits, dots and dashes', async t => {
  for (const name of ['a', 'ab', 'master-1.example.org', '10.0.0.1', `a${'b'.repeat(252)}`]) {
    t.equal(problem(`--hostname=${name}`), undefined, name)
  }
  t.equal(problem('--hostname='), 'the value is empty')
  for (const name of ['a b', '-a', 'a-', '.a', 'a.', 'a/b', 'a:1', 'a\n', 'a'.repeat(254)]) {
    t.equal(problem(`--hostname=${name}`), `'${name}' is not a host name`)
  }
})

t.test('by default a server listens on all interfaces and logs at level info', async t => {
  t.match(parse(), {
    ok: true,
    values: {
      ip: undefined,
      port: 5050,
      hostname_lookup: false,
      logging_level: 'info',
      log_dir: undefined,
      log_dir_size: 2 ** 30,
      quiet: false,
      log_format: 'text',
    },
  })
})

t.test("levels may have Mesos' names", async t => {
  const level = (word: string) => {
    const parsed = parse(`--logging_level=${word}`)
    return parsed.ok && parsed.values.logging_level
  }
  t.strictSame(['INFO', 'WARNING', 'ERROR', 'debug', 'info', 'warn', 'error', 'FATAL'].map(level), [
    'info',
    'warn',
    'error',
    'debug',
    'info',
    'warn',
    'error',
    false,
  ])
  t.equal(problem('--log_dir_size=1MB'), undefined)
  t.equal(problem('--log_dir_size=1023KB'), "'1023KB' is too small")
})
