// Typical Compose files, and the apps that they become.

import t, { type Test } from 'tap'
import { readApp } from '../../src/services/definition/read.ts'
import { type Converted, readCompose, type ComposeOptions } from '../../src/compose/compose.ts'

const read = (source: string, more: Partial<ComposeOptions> = {}): Converted =>
  readCompose(source, { variables: () => undefined, directory: 'shop', ...more })

/** Notes in short: line, `!` if the file is refused, path. */
const notesOf = ({ notes }: Converted): string[] =>
  notes.map(({ line, path, isError }) => `${line}${isError ? '!' : ''} ${path}`)

/** The one app of a service with these lines. */
function app(t: Test, lines: string, more?: Partial<ComposeOptions>) {
  const indented = lines.split('\n').map(line => `    ${line}`)
  const found = read(`services:\n  web:\n${indented.join('\n')}`, more)
  t.ok(found.group, JSON.stringify(found.notes))
  return found.group!.apps[0]!
}

t.test('a blog with its database', async t => {
  const found = read(
    `
services:
  db:
    image: mariadb:11
    restart: always
    volumes: [db_data:/var/lib/mysql]
    environment:
      - MARIADB_DATABASE=blog
      - MARIADB_PASSWORD=\${PASSWORD:?needed}
    expose: [3306]
  blog:
    image: wordpress:6
    depends_on: [db]
    ports: ["8080:80"]
    environment:
      DB_HOST: 10.0.0.9:3306
    healthcheck:
      test: [CMD, curl, -f, 'http://localhost/?a b']
      interval: 10s
    deploy:
      replicas: 4
      resources: {limits: {cpus: '0.5', memory: 256M}}
      update_config: {parallelism: 2}
volumes:
  db_data: {driver_opts: {size: 5g}}
`,
    { variables: name => (name === 'PASSWORD' ? 'geheim' : undefined) },
  )
  t.strictSame(notesOf(found), [])
  const { id, apps } = found.group!
  t.equal(id, '/shop')
  t.match(apps, [
    {
      id: '/shop/db',
      env: { MARIADB_DATABASE: 'blog', MARIADB_PASSWORD: 'geheim' },
      container: {
        docker: { image: 'mariadb:11' },
        portMappings: [{ containerPort: 3306, hostPort: 0, servicePort: 0 }],
        volumes: [
          { containerPath: 'db_data', persistent: { size: 5_120 } },
          { containerPath: '/var/lib/mysql', hostPath: 'db_data', mode: 'RW' },
        ],
      },
    },
    {
      id: '/shop/blog',
      instances: 4,
      cpus: 0.5,
      mem: 256,
      dependencies: ['/shop/db'],
      upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 0.5 },
      healthChecks: [
        {
          protocol: 'COMMAND',
          command: { value: "curl -f 'http://localhost/?a b'" },
          intervalSeconds: 10,
        },
      ],
      container: { portMappings: [{ containerPort: 80, hostPort: 0, servicePort: 8080 }] },
    },
  ])
  for (const each of apps) t.match(readApp(each, { role: 'web' }), { app: { id: each.id } })
})

t.test('unsupported keys are reported with their line', async t => {
  const found = read(`services:
  web:
    build: .
    container_name: web
    volumes:
      - ./src:/app
      - /srv/data:/data
    secrets: [key]
    environment:
      REDIS_URL: redis://cache:6379/0
      POSTGRES_DB: cache
    restart: "no"
    imagee: web
  cache:
    image: redis
    depends_on: [web, nobody]
    network_mode: service:web
`)
  t.equal(found.group, undefined)
  t.strictSame(notesOf(found), [
    '3! services.web.build',
    '4 services.web.container_name',
    '6! services.web.volumes[0]',
    '7 services.web.volumes[1]',
    '8! services.web.secrets',
    '10 services.web.environment.REDIS_URL',
    '12! services.web.restart',
    '13! services.web.imagee',
    '16! services.cache.depends_on[1]',
    '17! services.cache.network_mode',
  ])
  t.match(
    found.notes.find(({ line }) => line === 13),
    { message: /did you mean 'image'/ },
  )
})

t.test('ports in all forms', async t => {
  const mappings = (ports: string) => {
    const { portMappings = [] } = app(t, `image: x\nports: ${ports}`).container!
    return portMappings.map(
      ({ containerPort, servicePort, hostPort, protocol }) =>
        `${servicePort}:${containerPort}/${protocol} ${hostPort}`,
    )
  }
  t.strictSame(mappings('[80]'), ['0:80/tcp 0'])
  t.strictSame(mappings('["53:53", "53:53/udp"]'), ['53:53/udp,tcp 0'])
  t.strictSame(mappings('["8000-8001:80-81"]'), ['8000:80/tcp 0', '8001:81/tcp 0'])
  t.strictSame(mappings('["127.0.0.1:8080:80"]'), ['8080:80/tcp 0'])
  t.strictSame(mappings('[{target: 80, published: "8080", mode: host}]'), ['8080:80/tcp 8080'])
  for (const wrong of ['a', '70000', '1:2:3', '80:', '5-1', '1-5:1-3']) {
    t.strictSame(
      notesOf(read(`services: {web: {image: x, ports: ["${wrong}"]}}`)),
      ['1! services.web.ports[0]'],
      wrong,
    )
  }
})

t.test('commands in all forms', async t => {
  const words = (lines: string) => {
    const { cmd, args, container } = app(t, lines)
    const entry = container?.docker?.parameters?.find(({ key }) => key === 'entrypoint')
    return [entry?.value, cmd, args]
  }
  t.strictSame(words(`image: x\ncommand: run --name "a b" 'c'\\ d`), [
    undefined,
    undefined,
    ['run', '--name', 'a b', 'c d'],
  ])
  t.strictSame(words('image: x\nentrypoint: /init -v\ncommand: [run]'), [
    '/init',
    undefined,
    ['-v', 'run'],
  ])
  t.strictSame(words('command: serve $$PORT | tee log'), [
    undefined,
    'serve $PORT | tee log',
    undefined,
  ])
  t.strictSame(words('image: x'), [undefined, undefined, undefined])
  t.strictSame(
    app(t, 'image: x\nentrypoint: [a, b c]\ncommand: d', { containerizer: 'mesos' }).cmd,
    "a 'b c' d",
  )
})

t.test('instances are replaced one by one, and the old first where both have no room', t => {
  const upgrade = (lines: string) => Object.values(app(t, lines).upgradeStrategy ?? {})
  t.strictSame(upgrade('image: x\nscale: 4'), [1, 0.25])
  t.strictSame(
    upgrade('image: x\nscale: 4\ndeploy: {update_config: {order: stop-first}}'),
    [0.75, 0],
  )
  t.strictSame(upgrade('image: x\nscale: 4\nports: [{target: 80, mode: host}]'), [0.75, 0])
  t.strictSame(upgrade('image: x\nnetwork_mode: host\nports: [80]'), [0, 0])
  t.strictSame(upgrade('command: x\nports: [80]'), [1, 1])
  t.match(app(t, 'command: x\nports: [{target: 80, published: 8080, mode: host}]'), {
    requirePorts: true,
    portDefinitions: [{ port: 8080 }],
  })
  t.end()
})

t.test('anchors, merge keys and fields for other programs', async t => {
  const found = read(`
x-common: &common
  image: app:1
  environment: &env {MODE: full}
services:
  a: {<<: *common, command: a}
  b:
    <<: *common
    image: app:2
    environment: {<<: *env, MORE: "1"}
    x-marathon: {constraints: [[rack, GROUP_BY]], mem: 64}
`)
  t.match(found.group?.apps, [
    { container: { docker: { image: 'app:1' } }, env: { MODE: 'full' } },
    {
      container: { docker: { image: 'app:2' } },
      env: { MODE: 'full', MORE: '1' },
      mem: 64,
      constraints: [['rack', 'GROUP_BY']],
    },
  ])
})

t.test('invalid files are rejected', async t => {
  const refusals: readonly (readonly [string, string])[] = [
    ['', "the file has no 'services' key"],
    ['services: {}', 'no service to deploy'],
    ['services:\n  a: [', 'invalid YAML'],
    ['a: 1\na: 2', "duplicate key 'a'"],
    ['a: &a [*a]', "anchor '&a'"],
    ['services: 5', 'must be a mapping'],
    ['services: {a: {image: "${x"}}', "expected '}'"],
    ['services: {a: {image: x}, A: {image: x}}', "maps to the id /shop/a, and so does 'a'"],
    [
      `a: &a [x, x, x, x, x, x, x, x, x, x]\n${'bcdefgh'
        .split('')
        .map((name, i) => `${name}: &${name} [${`*${'abcdefgh'[i]}, `.repeat(10)}]`)
        .join('\n')}`,
      'more than 100000 values',
    ],
  ]
  for (const [source, message] of refusals) {
    const found = read(source)
    t.equal(found.group, undefined, source.slice(0, 40))
    t.ok(
      found.notes.some(note => note.isError && note.message.includes(message)),
      JSON.stringify(found.notes),
    )
  }
})

t.test('the number of instances is unchanged if the file has no replicas', async t => {
  t.equal(app(t, 'image: x', { instancesOf: () => 7 }).instances, 7)
  t.equal(app(t, 'image: x\nscale: 2', { instancesOf: () => 7 }).instances, 2)
})

t.test('only active profiles are deployed', async t => {
  const source = 'services: {a: {image: x}, b: {image: x, profiles: [debug]}}'
  const ids = (profiles: string[]) => read(source, { profiles }).group?.apps.map(({ id }) => id)
  t.strictSame(ids([]), ['/shop/a'])
  t.strictSame(ids(['debug']), ['/shop/a', '/shop/b'])
})
