// The master and agents accept the tasks of services, whatever a Compose file asks for.

import t from 'tap'
import { readCompose } from '../../src/compose/compose.ts'
import { acceptance } from '../services/placement/acceptance.ts'

const SERVICES = `
  plain: {image: nginx}
  words: {image: nginx, command: [nginx, -g, daemon off;], entrypoint: /init -v}
  bare: {command: serve $$PORT, ports: [80], healthcheck: {test: "true"}}
  data:
    image: postgres:17
    user: "999"
    stop_grace_period: 1m
    volumes: [pg:/var/lib/postgresql/data, "pg:/backup:ro", "/etc/ssl:/etc/ssl:ro"]
    healthcheck: {test: [CMD, pg_isready, -U, postgres], interval: 5s, start_period: 30s}
  ports:
    image: dns
    ports: ["53:53", "53:53/udp", {target: 80, published: 31080, mode: host}]
    deploy: {resources: {limits: {cpus: "2", memory: 1g, pids: 100}, reservations: {cpus: "0.5"}}}
  host: {image: nginx, network_mode: host, ports: [80]}
  joined: {image: nginx, networks: [backbone]}
  options:
    image: nginx
    privileged: true
    pull_policy: always
    cap_add: [NET_ADMIN]
    dns: 10.0.0.1
    extra_hosts: {db: 10.0.0.2, "cache": "10.0.0.3"}
    hostname: web
    init: true
    read_only: true
    shm_size: 64m
    sysctls: [net.core.somaxconn=1024]
    tmpfs: /run
    ulimits: {nofile: {soft: 1000, hard: 2000}, nproc: 100}
    working_dir: /srv
`
const SOURCE = `services:${SERVICES}
volumes: {pg: {driver_opts: {size: 1g}}}
networks: {backbone: {external: true, name: net-1}}
`

t.test('tasks for the Docker containerizer are accepted', async t => {
  const { group, notes } = readCompose(SOURCE, { variables: () => undefined, directory: 'x' })
  t.strictSame(notes, [])
  for (const app of group?.apps ?? []) {
    const { verdict, refusal } = acceptance(app, { role: 'web' })
    t.match(verdict, { ok: true }, app.id ?? '')
    t.equal(refusal, undefined, app.id ?? '')
  }
})

t.test('tasks for the Mesos containerizer are accepted', async t => {
  const found = readCompose(
    SOURCE.replace(/ {2}options:[^]*?(?=\nvolumes)/, '').replace(', pids: 100', ''),
    {
      variables: () => undefined,
      directory: 'x',
      containerizer: 'mesos',
    },
  )
  t.strictSame(found.notes, [])
  for (const app of found.group?.apps ?? []) {
    const { verdict, refusal } = acceptance(app, { role: 'web' })
    t.match(verdict, { ok: true }, app.id ?? '')
    t.equal(refusal, undefined, app.id ?? '')
  }
})
