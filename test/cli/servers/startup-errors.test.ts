// Command lines with which a master or an agent does not start.

import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { listen } from '../../agent/web-servers.ts'
import { directory } from '../log/logs.ts'
import { OneProcess } from '../one-process.ts'

t.test('a master rejects unsupported flags of Mesos, and a missing whitelist', async t => {
  const master = new OneProcess('mesos-master')
  t.match(await master.run('--acls=x', '--rate_limits=y'), {
    status: 1,
    out: /^$/,
    err: /^mesos-master: Flag '--acls': ACLs are not supported[^\n]+\nTry 'mesos-master --help'\.\n$/,
  })
  t.match(
    await master.run(
      '--registry=in_memory',
      '--ip=127.0.0.1',
      '--port=0',
      `--whitelist=${directory(t)}/none`,
    ),
    {
      status: 1,
      err: /^mesos-master: Flag '--whitelist': ENOENT/,
    },
  )
  master.close()
})

t.test('an agent that fails to start releases its directory', async t => {
  const agent = new OneProcess('mesos-agent')
  const silent = createServer()
  const port = await listen(t, silent)
  const dir = directory(t)
  mkdirSync(join(dir, 'work'))
  const key = join(dir, 'key')
  const start = (...more: string[]) =>
    agent.run(
      ...more,
      ...[`--master=127.0.0.1:${port}`, '--ip=127.0.0.1', '--port=0', '--quiet'],
      ...[`--work_dir=${dir}/work`, `--runtime_dir=${dir}/run`, `--jwt_secret_key=${key}`],
    )
  const refused = (why: string) => ({
    status: 1,
    out: /^$/,
    err: `mesos-agent: Flag '--jwt_secret_key': ${why}`,
  })
  t.match(await start(), refused('ENOENT'))
  writeFileSync(key, '')
  t.match(await start(), refused(`the file ${key} is empty.`))
  const sockets = '--http_executor_domain_sockets'
  t.match(await start(sockets), refused(`the file ${key} is empty.`))
  t.match(await start(sockets, `--domain_socket_location=${dir}/key/s`), {
    status: 1,
    err: `${dir}/key/s`,
  })
  const elsewhere = (...more: string[]) =>
    agent.run(
      `--master=127.0.0.1:${port}`,
      '--ip=127.0.0.1',
      '--port=0',
      `--jwt_secret_key=${key}`,
      ...more,
    )
  const long = `--runtime_dir=${dir}/${'r'.repeat(100)}`
  t.match(await elsewhere(`--work_dir=${dir}/work`, long, sockets), {
    err: /^mesos-agent: Cannot use .*r\/agent\.sock for .*: it has \d+ bytes/,
  })
  t.match(await elsewhere(`--work_dir=${dir}/work`, long, '--quiet'), refused('the file'))
  t.match(await elsewhere(`--work_dir=${dir}/none`, long), { err: `${dir}/none does not exist.` })
  agent.close()
})
