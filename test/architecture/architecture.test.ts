// Each architecture rule is run on the repository, and on an example that it must reject.

import t from 'tap'
import { IO_FOLDERS } from './config.ts'
import { readProject, fakeProject } from './project.ts'
import * as rules from './rules.ts'
import { codeOf, importsOf } from './source.ts'

// Tests run in the repository root.
const project = readProject(process.cwd())

t.test('imports point to lower layers', async t => {
  t.strictSame(rules.layers(project), [])
  const violations = rules.layers(
    fakeProject({
      'src/base/a.ts': "import { b } from '../actors/b.ts'",
      'src/actors/b.ts': "import type { c } from '../base/c.ts'\nimport { a } from './d.ts'",
      'src/actors/d.ts': '',
      'src/base/c.ts': '',
      'src/master/m.ts': "import { a } from '../agent/a.ts'\nimport { w } from '../sim/world.ts'",
      'src/agent/a.ts': "import type { m } from '../master/m.ts'",
      'src/sim/world.ts': "import { m } from '../master/m.ts'",
      'src/cli/serve.ts': "export { page } from '../web/page.ts'",
      'src/web/page.ts': "const serve = await import('../cli/serve.ts')",
      'test/master/m.test.ts': "import { w } from '../../src/sim/world.ts'",
      'src/log/log.ts': "import { help } from '../../test/help.ts'",
      'test/help.ts': '',
    }),
  )
  t.strictSame(violations, [
    'src/base/a.ts:1: layer 0 may not import src/actors/b.ts of layer 1',
    'src/master/m.ts:1: layer 5 may not import src/agent/a.ts of the same layer',
    'src/master/m.ts:2: the simulator (src/sim/world.ts) is for tests only',
    'src/agent/a.ts:1: layer 5 may not import src/master/m.ts of the same layer',
    'src/web/page.ts:1: layer 6 may not import src/cli/serve.ts of the same layer',
    'src/log/log.ts:1: product code imports test/help.ts, which is in no layer',
  ])
})

t.test('no import cycles among files', async t => {
  t.strictSame(rules.fileCycles(project), [])
  const violations = rules.fileCycles(
    fakeProject({
      'src/base/a.ts': "import { b } from './b.ts'",
      'src/base/b.ts': "import { c } from './c.ts'",
      'src/base/c.ts': "import type { b } from './b.ts'",
    }),
  )
  t.strictSame(violations, ['src/base/b.ts → src/base/c.ts → src/base/b.ts: an import cycle'])
})

t.test('no import cycles among folders, at any depth', async t => {
  t.strictSame(rules.folderCycles(project), [])
  const violations = rules.folderCycles(
    fakeProject({
      'src/agent/agent.ts': "import { run } from './tasks/run.ts'",
      'src/agent/tasks/run.ts': "import { launch } from '../containers/launch.ts'",
      'src/agent/containers/launch.ts': "import type { Task } from '../state/task.ts'",
      'src/agent/state/task.ts': "import type { Run } from '../tasks/run.ts'",
      'src/agent/state/a.ts': "import type { B } from './b.ts'",
      'src/agent/state/b.ts': "import type { A } from './a.ts'",
      'src/log/log.ts': "import { disk } from './disk/deep/disk.ts'",
      'src/log/disk/deep/disk.ts': "import type { Log } from '../../log.ts'",
    }),
  )
  t.strictSame(violations, [
    'src/agent/: containers/ → state/ → tasks/ → containers/ is a cycle: ' +
      'src/agent/containers/launch.ts:1 imports src/agent/state/task.ts; ' +
      'src/agent/state/task.ts:1 imports src/agent/tasks/run.ts; ' +
      'src/agent/tasks/run.ts:1 imports src/agent/containers/launch.ts',
    'src/log/: disk/ → log.ts → disk/ is a cycle: ' +
      'src/log/disk/deep/disk.ts:1 imports src/log/log.ts; ' +
      'src/log/log.ts:1 imports src/log/disk/deep/disk.ts',
  ])
})

t.test('clock, randomness and I/O are injected', async t => {
  t.strictSame(rules.injectedIo(project), [])
  const named = `${Object.keys(IO_FOLDERS)[0]}a.ts`
  const code = [
    'const at = Date.now() + performance.now() + process.hrtime()[0]',
    'const day = new Date() // and new Date(at) is fine',
    'const other = new Date',
    'const n = Math.random()',
    "import { randomUUID } from 'node:crypto'",
    'setTimeout(() => {}, 1); setInterval(f, 1); globalThis.x; setImmediate(f)',
    "import { readFile } from 'node:fs/promises'",
    "import { spawn } from 'child_process'",
    "import type { Socket } from 'node:net'",
    "const text = 'Date.now() in a text, and setTimeout'",
    '/* Math.random() in a comment */ const ok = clock.setTimeout(f) + new Date(at)',
    `const nested = \`Date.now() \${Math.random()}\``,
  ].join('\n')
  const violations = rules.injectedIo(
    fakeProject({ 'src/base/a.ts': code, [named]: code, 'test/a.ts': code }),
  )
  t.strictSame(
    violations.map(violation => violation.replace(/ is forbidden here: .+/, '')),
    [
      'src/base/a.ts:1: Date.now',
      'src/base/a.ts:1: performance',
      'src/base/a.ts:1: process.hrtime',
      'src/base/a.ts:2: new Date()',
      'src/base/a.ts:3: new Date()',
      'src/base/a.ts:4: Math.random',
      'src/base/a.ts:5: crypto.randomUUID',
      'src/base/a.ts:6: setTimeout',
      'src/base/a.ts:6: setInterval',
      'src/base/a.ts:6: setImmediate',
      'src/base/a.ts:12: Math.random',
      'src/base/a.ts:7: importing node:fs/promises',
      'src/base/a.ts:8: importing child_process',
    ],
  )
  t.match(violations[0], /take a Clock/, 'says what to use instead')
})

t.test('the folders that may do I/O exist', async t => {
  t.strictSame(rules.ioFoldersExist(project), [])
  t.equal(rules.ioFoldersExist(fakeProject({})).length, Object.keys(IO_FOLDERS).length)
})

t.test('examples can be copied out', async t => {
  t.strictSame(rules.examplesAreSelfContained(project), [])
  const example = fakeProject({
    'examples/a/main.ts': "import 'mesos-ts'\nimport './b.ts'\nimport '../../src/base/a.ts'",
    'examples/a/b.ts': '',
    'examples/demo/main.ts': "import '../../src/base/a.ts'",
    'src/base/a.ts': '',
    'src/package/index.ts': '',
  })
  t.strictSame(rules.examplesAreSelfContained(example), [
    'examples/a/main.ts:3: import mesos-ts instead of src/base/a.ts',
  ])
})

t.test('relative imports resolve', async t => {
  t.strictSame(rules.importsResolve(project), [])
  t.strictSame(rules.importsResolve(fakeProject({ 'src/base/a.ts': "\nimport './gone.ts'" })), [
    'src/base/a.ts:2: ./gone.ts does not exist',
  ])
})

t.test('every import is declared, every dependency used', async t => {
  t.strictSame(rules.declared(project), [])
  t.strictSame(rules.used(project), [])
  const example = fakeProject(
    {
      'src/base/a.ts': "import ws from 'ws'\nimport { h } from 'preact/hooks'\nimport '@scope/x/y'",
      'test/a.ts': "import 'preact'\nimport 'pino'\nimport 'tap'",
    },
    {
      manifest: {
        dependencies: { ws: '1', indirect: '1', pino: '1' },
        devDependencies: { preact: '1', unused: '1' },
      },
      lock: { packages: { 'node_modules/ws': { dependencies: { indirect: '1' } } } },
    },
  )
  t.strictSame(rules.declared(example), [
    'src/base/a.ts:2: preact is not declared in the dependencies of package.json',
    'src/base/a.ts:3: @scope/x is not declared in the dependencies of package.json',
    'test/a.ts:3: tap is not declared in package.json',
  ])
  t.strictSame(rules.used(example), [
    'package.json: pino is in dependencies, but src does not use it',
    'package.json: unused is imported nowhere: remove it',
  ])
})

t.test('every file is imported by something', async t => {
  t.strictSame(rules.noDeadFiles(project), [])
  const example = fakeProject({
    'src/cli/bin/mesos-log.ts': "import { a } from '../../base/a.ts'",
    'src/base/a.ts': '',
    'src/base/b.ts': '',
    'src/sim/world.ts': '',
    'test/base/b.test.ts': "import '../../src/base/b.ts'\nimport '../../src/sim/world.ts'",
    'test/support/old.ts': '',
  })
  t.strictSame(rules.noDeadFiles(example), [
    'src/base/b.ts: nothing imports it but tests',
    'test/support/old.ts: nothing imports it',
  ])
})

t.test('commands exist', async t => {
  t.strictSame(rules.commands(project), [])
  const example = fakeProject(
    { 'src/cli/bin/mesos-log.ts': '' },
    {
      manifest: { bin: { 'mesos-log': 'dist/mesos-log.js', frame: 'dist/examples/f/main.js' } },
      readme: 'mesos-log replay\nmesos-logs replay',
    },
  )
  t.strictSame(rules.commands(example), [
    'package.json: frame is dist/examples/f/main.js, but examples/f/main.ts does not exist',
    'README.md: mesos-logs is not a bin of package.json',
  ])
})

t.test('the lock file names the packages of every platform', async t => {
  t.strictSame(rules.lockIsComplete(project), [])
  const example = fakeProject(
    {},
    {
      lock: {
        packages: {
          'node_modules/esbuild': {
            optionalDependencies: { '@esbuild/a': '1', '@esbuild/b': '1' },
          },
          'node_modules/@esbuild/a': {},
        },
      },
    },
  )
  t.strictSame(rules.lockIsComplete(example), [
    'package-lock.json: @esbuild/b of node_modules/esbuild is missing: node scripts/dev.js lock',
  ])
})

t.test('the source scanner separates code from comments and strings', async t => {
  const source = 'a // b\n"c\\"d" `e${f("g")}h${{ i: `j` }}` + /k"\\/[/]/.test(l) / m /* n\n*/ o'
  t.equal(
    codeOf(source),
    'a     \n"    " ` ${f(" ")} ${{ i: ` ` }}` + /       /.test(l) / m     \n   o',
  )
  t.strictSame(
    importsOf(
      "import 'a'\nimport type { b,\n c } from 'b'\nexport * from \"c\"; import('d')\n'import e'",
    ),
    [
      { specifier: 'a', line: 1, typeOnly: false },
      { specifier: 'b', line: 3, typeOnly: true },
      { specifier: 'c', line: 4, typeOnly: false },
      { specifier: 'd', line: 4, typeOnly: false },
    ],
  )
})
