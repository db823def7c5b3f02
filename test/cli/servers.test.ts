// The processes of masters and agents: combinations of flags, callers, addresses, and how a process ends.

import { chmodSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import { operatorToken } from '../../src/actors/trust/shared-secret.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { dashboard } from '../../src/cli/servers/dashboard.ts'
import { httpTrust } from '../../src/cli/servers/http-trust.ts'
import { masterCommand } from '../../src/cli/servers/master.ts'
import { hostAliases, allowedHostNames } from '../../src/cli/servers/host-names.ts'
import { addresses, serve, type Server } from '../../src/cli/servers/server.ts'
import { forgetSignals } from './here.ts'
import { httpRequest } from '../../src/cli/client/http.ts'

function flagsOf(...argv: readonly string[]) {
  const parsed = parseFlags(masterCommand.flags, { argv, env: {}, readFile: () => '' })
  if (!parsed.ok) throw new Error(parsed.errors.join('\n'))
  return parsed.values
}

t.test('which flags of a master go together', async t => {
  const errors = (...argv: readonly string[]) => masterCommand.check!(flagsOf(...argv), [])
  const disk = '--work_dir=/x'
  const three = '--masters=a:1,b:1,c:1'
  const zk = '--zk=zk://z:1/m'
  const quorum = (said: number, size: number, majority: number) =>
    `Flag '--quorum': ${said} is invalid for ${size} masters; it must be from ${majority} (the default) to ${size}.`
  const both = "Flags '--zk' and '--masters' are mutually exclusive."
  const needed =
    "Flag '--quorum' is required with '--zk': more than half of all masters, for example '--quorum=2' for three."
  for (const [argv, ...expected] of [
    [[disk]],
    [['--registry=in_memory']],
    [['--registry=in_memory', zk]],
    [[disk, '--quorum=1']],
    [[disk, '--quorum=2'], quorum(2, 1, 1)],
    [[disk, three, '--quorum=1'], quorum(1, 3, 2)],
    [[disk, three, '--quorum=2']],
    [[disk, three, '--quorum=3']],
    [[disk, three, '--quorum=4'], quorum(4, 3, 2)],
    [[disk, zk, '--quorum=7']],
    [[disk, zk], needed],
    [[disk, zk, three], both, needed],
  ] as const) {
    t.strictSame(errors(...argv), expected, argv.join(' '))
  }
  t.match(errors(), [/^Flag '--work_dir' is required/])
  t.match(errors('--registry=in_memory', three), [
    /'--masters' requires '--registry=replicated_log'/,
  ])
})

t.test('who may call, by the flags of a server', async t => {
  const path = join(t.testdir(), 'credentials')
  const keep = (text: string) => writeFileSync(path, text, { mode: 0o600 })
  const trust = (name: string, flags: object) => {
    const { credentials, closed, ...rest } = httpTrust(name, { ...flagsOf(), ...flags })
    const ann = credentials?.principalOf(`Basic ${btoa('ann:x')}`)
    return { ...rest, closed: [...closed], ann }
  }
  const open = { server: 'mesos-master', closed: [], ann: undefined, warnings: [] }
  t.strictSame(trust('master', {}), open)
  const readonly = { authenticate_http_readonly: true }
  const all = {
    ...readonly,
    authenticate_http_readwrite: true,
    authenticate_http_frameworks: true,
    cluster_secret: 'x',
  }
  const closed = ['readonly', 'readwrite', 'scheduler']
  t.strictSame(trust('master', all), { ...open, closed })
  keep('{"credentials":[{"principal":"ann","secret":"x"}]}')
  const withFile = { ...readonly, credentials: path }
  t.strictSame(trust('master', withFile), { ...open, closed: ['readonly'], ann: 'ann' })
  t.throws(() => trust('agent', withFile), {
    message:
      "Flag '--authenticate_http_readonly' would reject every request: no credentials are configured.",
    hint: /'--http_credentials'/,
  })
  chmodSync(path, 0o604)
  t.strictSame(trust('agent', { http_credentials: path }), {
    ...open,
    server: 'mesos-agent',
    ann: 'ann',
    warnings: [
      "Flag '--http_credentials': the file is accessible to other users; restrict it with chmod o=.",
    ],
  })
  keep('{}')
  t.throws(() => trust('master', withFile), { message: `Flag '--credentials': ${path}: ` })
  t.throws(() => trust('master', { credentials: `${path}/no` }), { message: /'--credentials': / })
})

t.test('where a server listens, and what it advertises', async t => {
  const of = (more: object) => addresses({ ...flagsOf(), ...more })
  const [ip, advertise_ip] = ['10.0.0.1', '10.0.0.2']
  t.strictSame(await of({ ip }), { listen: ip, advertise: ip })
  t.strictSame(await of({ ip, advertise_ip }), { listen: ip, advertise: advertise_ip })
  t.strictSame(await of({ advertise_ip }), { listen: '0.0.0.0', advertise: advertise_ip })
  const found = { ip_discovery_command: `echo ' ${ip}'` }
  t.strictSame(await of(found), { listen: ip, advertise: ip })
  await t.rejects(of({ ...found, ip }), { message: /mutually exclusive/ })
  await t.rejects(of({ ip_discovery_command: 'echo here' }), {
    message: /^'--ip_discovery_command' did not print an IP address: 'here'/,
  })
  await t.rejects(of({ ip_discovery_command: 'exit 3' }), {
    message: /did not print an IP address: Command/,
  })
})

t.test('names by which a browser may call a server', async t => {
  const hosts = `127.0.0.1 localhost # me
10.0.0.1  one one.example
10.0.0.2\ttwo.example two
::1 one six
`
  t.strictSame(hostAliases('one', hosts), ['one', 'one.example', 'six'])
  t.strictSame(hostAliases('me', hosts), ['me'])
  t.strictSame(hostAliases('10.0.0.1', hosts), ['10.0.0.1'])
  const names = allowedHostNames({ hostname: 'given', allowed_hosts: ['a', 'b'] })
  t.strictSame([names[0], ...names.slice(-2)], ['given', 'a', 'b'])
  t.strictSame(
    allowedHostNames({ hostname: undefined, allowed_hosts: undefined }),
    names.slice(1, -2),
  )
})

/** Serves until `use` is done, and returns the exit status with the events in their order. */
async function served(flags: object, use: (server: Server) => void) {
  const events: string[] = []
  const all = { ...flagsOf('--ip=127.0.0.1', '--port=0', '--quiet'), ...flags }
  const status = await serve('master', all, ['deprecated'], async server => {
    events.push(server.runtime.isStarting ? 'starts' : 'runs')
    setImmediate(use, server)
    return async () => void events.push('finished')
  })
  return [status, ...events]
}

t.test('a server ends in order, and its exit status says who wanted that', async t => {
  forgetSignals(t)
  for (const [why, status] of [
    ['done', 0],
    ['SIGTERM', 0],
    ['parent', 0],
    ['told', 1],
    ['failure', 1],
  ] as const) {
    t.strictSame(await served({}, ({ end }) => end(why)), [status, 'starts', 'finished'], why)
  }
  t.strictSame(await served({}, () => void process.emit('SIGTERM')), [0, 'starts', 'finished'])
  await t.rejects(
    served({ old_cluster_secret: 'x' }, () => {}),
    {
      message: /^Flag '--old_cluster_secret' requires the new secret/,
    },
  )
})

t.test('what a server says of itself, and to whom', async t => {
  forgetSignals(t)
  const [secret, old] = ['n', 'o'].map(letter => letter.repeat(32)) as [string, string]
  const flags = {
    hostname: 'host.example',
    authenticate_http_readonly: true,
    cluster_secret: secret,
    old_cluster_secret: old,
    external_log_file: 'x.log',
  }
  const seen: unknown[] = []
  const look = async ({ runtime, hostname, end, logFile }: Server) => {
    seen.push(hostname, logFile)
    const ask = async (authorization: string) => {
      const signal = AbortSignal.timeout(60_000)
      const url = `http://${runtime.address}/metrics/snapshot`
      const { status, text } = await httpRequest(url, { signal, headers: { authorization } })
      return status === 200 ? JSON.parse(text)['operators/by_old_secret'] : status
    }
    for (const said of [secret, old, 'x'.repeat(32)])
      seen.push(await ask(`Bearer ${operatorToken(said)}`))
    seen.push(await ask(''))
    end('done')
  }
  await served(flags, server => void look(server))
  t.strictSame(seen, ['host.example', resolve('x.log'), 0, 1, 401, 401])
  const advertised = { advertise_ip: '10.0.0.9', advertise_port: 99 }
  await served(advertised, ({ runtime, hostname, end, logTail, logFile }) => {
    const log = Buffer.from(logTail.read(0, 10_000).bytes).toString()
    seen.splice(
      0,
      Infinity,
      runtime.address,
      hostname,
      logFile,
      /deprecated[^]*listening/.test(log),
    )
    end('done')
  })
  t.strictSame(seen, ['10.0.0.9:99', '10.0.0.9', undefined, true])
})

t.test('a page that types into terminals is in no frame of others', async t => {
  const dir = t.testdir({ 'terminal.html': '', 'page.html': '', 'a.svg': '', 'a.map': '', no: '' })
  const headers = Object.fromEntries([...dashboard(dir)].map(([path, it]) => [path, it.headers]))
  const html = { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-cache' }
  t.strictSame(headers, {
    '/a.map': { ...html, 'content-type': 'application/json' },
    '/a.svg': { ...html, 'content-type': 'image/svg+xml' },
    '/page.html': html,
    '/terminal.html': { ...html, 'content-security-policy': "frame-ancestors 'none'" },
  })
})
