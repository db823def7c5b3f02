// `extends`, and files in other formats and encodings.

import t from 'tap'
import { decodeText } from '../../src/base/text.ts'
import { readCompose, type ComposeOptions } from '../../src/compose/compose.ts'

const COMMON = `
services:
  base:
    image: app:\${TAG}
    env_file: base.env
    environment: [MODE=full, A=1]
    ports: ["80", "81"]
    volumes: ["/srv:/data:ro", "/etc/x:/x:ro"]
    command: [serve, --all]
    deploy: {resources: {limits: {cpus: "2"}}}
  odd: {image: x, secrets: [key]}
  loop: {extends: {service: loop}}
`
const FILES: Readonly<Record<string, string>> = {
  'shared/common.yaml': COMMON,
  'shared/base.env': 'FROM_FILE=1\nB=file',
  'late.env': 'B=late\nC=late',
  'broken.yaml': 'services:\n  a: [',
}

const read = (source: string, more: Partial<ComposeOptions> = {}) => {
  const variables = (name: string) => (name === 'TAG' ? '7' : undefined)
  return readCompose(source, {
    variables,
    readFile: name => FILES[name],
    directory: 'shop',
    ...more,
  })
}

t.test('a service inherits the settings of another', async t => {
  const { group, notes } = read(`
services:
  web:
    extends: {file: shared/common.yaml, service: base}
    environment: {A: "2"}
    env_file: [late.env]
    ports: ["82", "80"]
    volumes: ["/mine:/data:ro"]
    command: [work]
    deploy: {resources: {limits: {memory: 1g}}}
  more:
    extends: web
    labels: {x: "y"}
`)
  t.strictSame(notes, [])
  const web = {
    env: { MODE: 'full', A: '2', FROM_FILE: '1', B: 'late', C: 'late' },
    args: ['work'],
    resourceLimits: undefined,
    cpus: 2,
    mem: 1024,
    container: {
      docker: { image: 'app:7' },
      portMappings: [{ containerPort: 81 }, { containerPort: 82 }, { containerPort: 80 }],
      volumes: [{ containerPath: '/x' }, { hostPath: '/mine' }],
    },
  }
  t.match(group?.apps, [web, { ...web, id: '/shop/more', labels: { x: 'y' } }])
  t.equal(group?.apps[0]?.container?.volumes?.length, 2)
})

t.test('errors in an extended file are reported at the line that refers to it', async t => {
  const { group, notes } = read(`services:
  a: {extends: {file: shared/common.yaml, service: odd}}
  b: {image: x, extends: {file: shared/common.yaml, service: loop}}
  c: {image: x, extends: nobody}
  d: {image: x, extends: {file: none.yaml, service: x}}
  e: {image: x, extends: {file: broken.yaml, service: x}}
  f: {extends: f, image: x}
`)
  t.equal(group, undefined)
  const found = notes.map(({ line, path, message }) => `${line} ${path} ${message}`)
  const expected = [
    /^2 services\.a\.secrets is not supported/,
    /^3 services\.b\.extends is circular/,
    /^4 services\.c\.extends refers to service 'nobody'/,
    /^5 services\.d\.extends refers to 'none\.yaml', which cannot be read/,
    /^6 services\.e\.extends refers to invalid YAML at broken\.yaml:\d/,
    /^7 services\.f\.extends is circular/,
  ]
  t.match(found, expected)
  t.equal(found.length, expected.length)
})

t.test('a few lines do not become billions of values', async t => {
  const ports = Array.from({ length: 5_000 }, (_, i) => i + 1).join()
  const services = Array.from({ length: 5_000 }, (_, i) => `  s${i}: {extends: s, ports: [1]}`)
  const { notes } = read(`services:\n  s: {image: x, ports: [${ports}]}\n${services.join('\n')}`)
  t.match(notes, [{ isError: true, message: /more than 100000 values/ }])
})

t.test('top-level services (Compose version 1) are rejected', async t => {
  const { notes } = read('web:\n  build: .\n  links: [db]\ndb:\n  image: redis\n')
  t.match(notes, [{ line: 1, message: /declared under 'services:'/ }])
  t.equal(notes.length, 1)
})

t.test('two services cannot share a local volume', async t => {
  const source = (volume: string) => `services:
  app: {image: x, volumes: ["data:/a", "data:/b"]}
  cron:
    image: x
    volumes: ["data:/a"]
volumes: {data: ${volume}}`
  const { notes } = read(source('{driver_opts: {size: 1g}}'))
  t.match(notes, [{ line: 5, path: 'services.cron.volumes[0]', message: /'data' with 'app'/ }])
  t.equal(notes.length, 1)
  t.strictSame(read(source('{driver: nfs}')).notes, [])
})

t.test('a service that has to be built is refused for that alone', async t => {
  const { notes } = read('services: {a: {build: ., stop_signal: SIGINT, hostname: a}}')
  t.match(notes, [{ path: 'services.a.build' }])
  t.equal(notes.length, 1)
})

t.test("files of Windows' editors", async t => {
  const lines = [
    'services:',
    '  web:',
    '    image: x',
    '    env_file: .env',
    '    labels:',
    '      - a=b',
  ]
  const env = decodeText(Buffer.from('\ufeffA=b\r\nC="d e"\r\n'))
  const source = decodeText(Buffer.from(`\ufeff${lines.join('\r\n')}\r\n`))
  const { group } = read(source, { readFile: () => env })
  t.match(group?.apps, [{ env: { A: 'b', C: 'd e' }, labels: { a: 'b' } }])
  const { notes } = read('services:\n\tweb:\n\t\timage: x\n')
  t.match(notes, [{ line: 2, message: /tab characters/ }])
})

t.test('each type of value has its own merge rule', async t => {
  const files: Readonly<Record<string, string>> = { one: 'A=1', two: 'B=2' }
  const app = (keys: string, base = '') =>
    read(
      `services: {web: {extends: x-base, ${keys}}, x-base: {image: x, ${base}}, a: {image: x}, b: {image: x}}`,
      { readFile: name => files[name] },
    ).group?.apps[0]
  const cases: readonly (readonly [base: string, own: string, whole: string])[] = [
    ['user: a', 'user: b', 'user: b'],
    ['user: a', 'user: ~', 'user: a'],
    ['labels: ~', 'labels: [a=b]', 'labels: [a=b]'],
    ['entrypoint: [a, b]', 'entrypoint: [c]', 'entrypoint: [c]'],
    [
      'healthcheck: {test: [CMD, a], retries: 9}',
      'healthcheck: {test: [CMD, b]}',
      'healthcheck: {test: [CMD, b], retries: 9}',
    ],
    ['labels: [a=1, b=2=3, c]', 'labels: [a=4, b]', 'labels: {a: 4, b: 2=3, c: ""}'],
    ['depends_on: [a]', 'depends_on: {b: ~}', 'depends_on: [a, b]'],
    ['dns: a', 'dns: b', 'dns: [a, b]'],
    ['dns: [a, b]', 'dns: a', 'dns: [b, a]'],
    ['env_file: one', 'env_file: two', 'environment: {A: 1, B: 2}'],
    ['cap_add: [a]', 'cap_add: b', 'cap_add: b'],
    ['cap_add: a', 'cap_add: [b]', 'cap_add: b'],
    ['ulimits: {a: {soft: 1}}', 'ulimits: {a: 2}', 'ulimits: {a: 2}'],
    ['ulimits: {a: 2}', 'ulimits: {a: {soft: 1}}', 'ulimits: {a: {soft: 1}}'],
    ['ports: ["1:80"]', 'ports: ["2:80"]', 'ports: ["1:80", "2:80"]'],
    ['volumes: [{source: /a, target: /x}]', 'volumes: ["/b:/x"]', 'volumes: ["/b:/x"]'],
    ['volumes: ["/a:/x", "/a:/y"]', 'volumes: [/x]', 'volumes: ["/a:/y"]'],
  ]
  for (const [base, own, whole] of cases) {
    t.ok(app(whole), whole)
    t.strictSame(app(own, base), app(whole), `${own} over ${base}`)
  }
})

t.test('paths in an extended file are relative to it, and it is read once', async t => {
  const files: Readonly<Record<string, string>> = {
    'a/one.yaml': 'services: {s: {extends: {file: b/two.yaml, service: s}, env_file: [x, /y]}}',
    'a/b/two.yaml': 'services: {s: {image: x, env_file: [{path: z}, {required: false}]}}',
  }
  const asked: string[] = []
  const readFile = (name: string) => {
    asked.push(name)
    return files[name] ?? ''
  }
  const service = '{extends: {file: a/one.yaml, service: s}}'
  const { notes } = read(`services: {a: ${service}, b: ${service}}`, { readFile })
  t.strictSame(notes, [])
  const variables = ['/y', 'a/x', 'a/b/z']
  t.strictSame(asked, ['a/one.yaml', 'a/b/two.yaml', ...variables, ...variables])
})

t.test('a note has the line of the value, or of the place that names its file', async t => {
  const readFile = () => '\n\n\n\n\n\n\n\nservices: {s: {image: x, ports: [a, {target: 1, b: c}]}}'
  const lines = (source: string) => read(source, { readFile }).notes.map(({ line }) => line)
  t.strictSame(lines('services:\n  a:\n    extends: {file: f, service: s}'), [3, 3])
  t.strictSame(lines('services:\n  x-s: {image: x, ports: [a]}\n  a:\n    extends: x-s'), [2])
})

t.test('a service may extend through twenty others', async t => {
  const chain = (length: number) => {
    const links = Array.from({ length }, (_, i) => `x-${i + 1}: {extends: x-${i}}`)
    return read(`services: {x-0: {image: x}, ${links.join()}, web: {extends: x-${length}}}`)
  }
  t.strictSame(chain(19).notes, [])
  t.match(chain(20).notes[0], { path: 'services.web.extends', message: /more than 20 services/ })
})
