// The package installed as its users do it, out of a clone in which nothing was built: from the file that `npm pack` makes, and
// from git. Commands run, and a framework compiles and runs its tasks. Needs a package registry.

import { execFile, spawn } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { PROGRAMS } from './programs.ts'

const execute = promisify(execFile)
const folder = mkdtempSync(join(tmpdir(), 'installed-'))
t.teardown(() => rmSync(folder, { recursive: true }))
const clone = join(folder, 'clone')
const bins = Object.keys(JSON.parse(readFileSync('package.json', 'utf8')).bin)

async function run(cwd: string, program: string, ...args: string[]): Promise<string> {
  const { stdout } = await execute(program, args, { cwd, maxBuffer: 2 ** 26 })
  return stdout
}

const install = (cwd: string, ...args: string[]): Promise<string> =>
  run(cwd, 'npm', 'install', '--prefer-offline', '--no-audit', '--no-fund', ...args)

/** An empty project. */
function project(name: string): string {
  const made = join(folder, name)
  mkdirSync(made)
  writeFileSync(join(made, 'package.json'), '{ "type": "module" }')
  writeFileSync(join(made, 'framework.ts'), PROGRAMS['framework.ts'] ?? '')
  return made
}

t.before(async () => {
  // What is here, committed or not.
  const listed = await run(
    '.',
    'git',
    'ls-files',
    '--cached',
    '--others',
    '--exclude-standard',
    '-z',
  )
  for (const file of listed.split('\0'))
    if (file && existsSync(file)) cpSync(file, join(clone, file))
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost']
  await run(clone, 'git', 'init', '--quiet')
  await run(clone, 'git', 'add', '--all')
  await run(clone, 'git', ...author, 'commit', '--quiet', '--message=all')
})

/** All commands say what they are, and the framework runs on a cluster that one of them starts. */
async function works(t: Test, cwd: string): Promise<void> {
  for (const bin of bins) {
    t.match(await run(cwd, join(cwd, 'node_modules/.bin', bin), '--help'), /^Usage: /, bin)
  }
  const program = join(cwd, 'node_modules/mesos-ts/dist/mesos-local.js')
  const cluster = spawn(process.execPath, [program, '--port=0'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const ended = new Promise(resolve => cluster.once('exit', resolve))
  try {
    let said = ''
    for await (const text of cluster.stdout) {
      said += String(text)
      if (said.includes('Ctrl-C')) break
    }
    const master = /http:\/\/([\d.:]+)/.exec(said)?.[1] ?? 'no address'
    const printed = await run(cwd, process.execPath, 'framework.js', master)
    t.equal(printed.match(/TASK_FINISHED/g)?.length, 3)
  } finally {
    cluster.kill('SIGINT')
    await ended
  }
}

t.test('from the file of npm pack, without scripts', async t => {
  await run(clone, 'npm', 'pack', `--pack-destination=${folder}`)
  const [file] = readdirSync(folder).filter(it => it.endsWith('.tgz'))
  const cwd = project('from-file')
  await install(cwd, '--ignore-scripts', join(folder, file!))
  await install(
    cwd,
    '--ignore-scripts',
    '--save-dev',
    '@types/node@20',
    'typescript@6',
    'old@npm:typescript@5.4',
  )
  const tsc = (name: string, ...flags: string[]): Promise<string> =>
    run(cwd, process.execPath, `node_modules/${name}/bin/tsc`, '--strict', 'framework.ts', ...flags)
  t.equal(await tsc('old', '--noEmit'), '', 'the defaults of TypeScript 5')
  t.equal(await tsc('old', '--noEmit', '--module', 'nodenext'), '', 'by the rules of Node')
  t.equal(await tsc('typescript', '--noEmit', '--module', 'nodenext'), '', 'the same, today')
  t.equal(await tsc('typescript'), '', 'the defaults of today')
  await works(t, cwd)
})

t.test('from git, without packages for development', async t => {
  const cwd = project('from-git')
  cpSync(join(folder, 'from-file/framework.js'), join(cwd, 'framework.js'))
  await install(cwd, '--omit=dev', `git+file://${clone}`)
  t.same(
    readdirSync(join(cwd, 'node_modules')).filter(it => !it.startsWith('.')),
    ['mesos-ts', 'valibot'],
  )
  t.ok(existsSync(join(cwd, 'node_modules/mesos-ts/dist/package/types.d.ts')))
  await works(t, cwd)
})
