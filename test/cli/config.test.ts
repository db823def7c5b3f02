// The configuration file of commands, in the form of Mesos' own.

import t from 'tap'
import { readConfig } from '../../src/cli/client/config.ts'

const PATH = '/home/me/.mesos/config.toml'
const read = (...lines: string[]) => readConfig(lines.join('\n'), PATH)

t.test('masters, credentials and the time limit are read', async t => {
  t.same(read(), {})
  t.same(read('plugins = ["/opt/x"]', '[master]', 'address = "http://10.0.0.1:5050/"'), {
    master: '10.0.0.1:5050',
  })
  t.same(read('[master]', 'address = "a:5050,b:5050"', 'principal = "ops"', 'secret = "s"'), {
    master: 'a:5050,b:5050',
    credentials: { principal: 'ops', secret: 's' },
  })
  const zooKeeper = ['[master.zookeeper]', 'addresses = [', '  "z1:2181", "z2:2181"', ']']
  t.same(read(...zooKeeper, 'path = "/mesos"', '[agent]', 'ssl = false', 'timeout = 2'), {
    master: 'zk://z1:2181,z2:2181/mesos',
    limitMs: 2_000,
  })
  t.same(read('[marathon]', 'address = "m:8080"', '[chronos]', 'address = "http://c:4400/"'), {
    marathon: 'm:8080',
    chronos: 'http://c:4400/',
  })
  t.same(read('[agent]', 'principal = "a"', 'secret = "b"'), {
    agentCredentials: { principal: 'a', secret: 'b' },
  })
})

t.test('a mistake is told with file, line and key', async t => {
  for (const [lines, message] of [
    [['', 'address = 10.0.0.1'], 'line 2: invalid TOML: '],
    [
      ['[master]', '', 'adress = "x:1"'],
      "line 3: 'master.adress' is not a key of [master]; did you mean 'address'?",
    ],
    [
      ['[master]', 'port = 1'],
      "line 2: 'master.port' is not a key of [master]; valid keys: address, ",
    ],
    [
      ['[master]', 'address = "a b"'],
      "line 2: 'master.address' is invalid: 'a b' is not the address",
    ],
    [['[master]', 'address = 5050'], "line 2: 'master.address' must be a string."],
    [['[master]', 'address = "https://x"'], "line 2: 'master.address' must be host:port: masters"],
    [['[marathon]', 'address = 1'], "line 2: 'marathon.address' must be a string."],
    [
      ['[chronos]', 'address = "a b"'],
      "line 2: 'chronos.address' is invalid: 'a b' is not host:port",
    ],
    [['# me', 'master = "x:5050"'], "line 2: 'master' must be a table: write [master] on"],
    [['[agent]', 'ssl = true'], "line 2: 'agent.ssl' must be false"],
    [['[agent]', 'ssl_verify = 1'], "line 2: 'agent.ssl_verify' must be true or false"],
    [['[agent]', 'timeout = "5s"'], "line 2: 'agent.timeout' must be a number"],
    [['[x]', '[master]', 'principal = "ops"'], "line 2: 'master.secret' is missing."],
    [['[master]', 'principal = "ops"', 'secret = 1'], "line 3: 'master.secret' must be a string."],
    [['secret = "x"'], "line 1: 'secret' belongs in [master]."],
    [['[master.zookeeper]', 'path = "/m"'], "line 1: 'master.zookeeper.addresses' must be a list"],
    [
      ['[master.zookeeper]', 'addresses = ["a:1"]', 'path = "/"'],
      "line 3: 'master.zookeeper.path' must be a path",
    ],
    [
      ['[master]', 'address = "a:1"', '[master.zookeeper]'],
      "line 2: 'master.address' and [master.zookeeper] are mutually exclusive.",
    ],
  ] as const) {
    try {
      read(...lines)
      t.fail(lines.join())
    } catch (error) {
      const said = (error as Error).message
      t.ok(said.startsWith(`${PATH}, ${message}`), said)
    }
  }
})
