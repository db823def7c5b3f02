import t from 'tap'
import { portTable } from '../../../src/services/definition/port-table.ts'
import { readApp } from '../../../src/services/definition/read.ts'

const table = (json: object): readonly unknown[] =>
  portTable(readApp({ id: 'a', cmd: 'x', ...json }, { role: '*', network: 'n' }).app)

t.test('the port table has container, host and service ports', async t => {
  const facts = { protocol: 'tcp', containerPort: 'as hostPort' }
  t.strictSame(table({ ports: [8080] }), [
    { ...facts, variable: 'PORT0', hostPort: 'random', servicePort: 8080 },
  ])
  t.strictSame(table({ portDefinitions: [{ port: 8080, name: 'http' }], requirePorts: true }), [
    { ...facts, variable: 'PORT0', name: 'http', hostPort: 8080, servicePort: 8080 },
  ])
  const portMappings = [{ containerPort: 80, hostPort: 8000, servicePort: 10_000, name: 'web' }, {}]
  const container = { type: 'MESOS', portMappings }
  t.strictSame(table({ container, networks: [{ mode: 'container/bridge' }] }), [
    {
      variable: 'PORT0',
      name: 'web',
      protocol: 'tcp',
      containerPort: 80,
      hostPort: 8000,
      servicePort: 10_000,
    },
    { ...facts, variable: 'PORT1', hostPort: 'random', servicePort: 0 },
  ])
  t.match(table({ container, networks: [{ mode: 'container' }] })[1], { hostPort: 'none' })
})
