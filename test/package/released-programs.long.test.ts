// Programs that were written for earlier releases still compile and run, unchanged. They are read from the git history.

import { execFile, execFileSync, spawnSync } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import t, { type Test } from 'tap'
import { realCluster } from '../process/real-cluster.ts'

/** The released commits, each with those of its examples that run to completion on a cluster. */
const RELEASES = {
  '54a75f6': ['hello', 'test-framework'],
  '9aa2847f': ['hello', 'test-framework', 'batch'],
}

const fileAt = (commit: string, path: string): string =>
  execFileSync('git', ['show', `${commit}:${path}`], { encoding: 'utf8' })

/**
 * A project with the release's examples, which import `../../src/…`, and two more forms of `hello`: one that imports
 * `mesos-ts/src/…` of a linked clone, and the README's, if that imports `mesos-ts`.
 */
function createProject(t: Test, commit: string): string {
  const dir = mkdtempSync(join(tmpdir(), 'released-'))
  t.teardown(() => rmSync(dir, { recursive: true }))
  const archive = execFileSync('git', ['archive', commit, 'examples', 'tsconfig.json'])
  execFileSync('tar', ['-x', '-C', dir], { input: archive })
  writeFileSync(join(dir, 'package.json'), '{ "type": "module" }')
  symlinkSync(resolve('src'), join(dir, 'src'))
  mkdirSync(join(dir, 'node_modules'))
  for (const name of readdirSync('node_modules')) {
    symlinkSync(resolve('node_modules', name), join(dir, 'node_modules', name))
  }
  symlinkSync(resolve('.'), join(dir, 'node_modules/mesos-ts'))

  const add = (name: string, source: string): void => {
    mkdirSync(join(dir, 'examples', name))
    writeFileSync(join(dir, 'examples', name, 'main.ts'), source)
  }
  add('linked', fileAt(commit, 'examples/hello/main.ts').replaceAll("'../../", "'mesos-ts/"))
  const blocks = [...fileAt(commit, 'README.md').matchAll(/^```ts\n([^]*?)^```/gm)]
  const [program, imports] = blocks.map(([, code]) => code!)
  if (imports) add('readme', imports + program)
  return dir
}

/** Returns the compiler's errors. The demo is left out, because it imports a type that is internal to the master. */
async function typeCheck(dir: string): Promise<string> {
  // contents.long.test.ts checks the built declarations, which take long to generate.
  const compilerOptions = { rootDir: '/', paths: { 'mesos-ts': ['./src/package/index.ts'] } }
  const config = {
    extends: './tsconfig.json',
    compilerOptions,
    include: ['examples'],
    exclude: ['examples/demo'],
  }
  writeFileSync(join(dir, 'check.json'), JSON.stringify(config))
  return promisify(execFile)('node_modules/.bin/tsc', ['-p', join(dir, 'check.json')]).then(
    () => '',
    (error: Error & { stdout: string }) => error.stdout || error.message,
  )
}

/** Bundles the project's programs into its dist/. Returns their names. */
async function bundle(dir: string): Promise<string[]> {
  const names = readdirSync(join(dir, 'examples'))
  await build({
    absWorkingDir: dir,
    entryPoints: names
      .flatMap(name => [`examples/${name}/main.ts`, `examples/${name}/executor.ts`])
      .filter(file => existsSync(join(dir, file))),
    outbase: 'examples',
    // The README's program runs on the package in dist/.
    plugins: [
      {
        name: 'external',
        setup: on => on.onResolve({ filter: /^mesos-ts$/ }, () => ({ external: true })),
      },
    ],
    outdir: 'dist',
    bundle: true,
    platform: 'node',
    format: 'esm',
    banner: {
      js: "import * as nodeModule from 'node:module'; const require = nodeModule.createRequire(import.meta.url);",
    },
  })
  return names
}

for (const [commit, frameworks] of Object.entries(RELEASES)) {
  const hasCommit = spawnSync('git', ['cat-file', '-e', commit]).status === 0
  const skip = !hasCommit && `the commit ${commit} is not in this clone's history`

  t.test(`the programs of ${commit} compile and run`, { skip }, async t => {
    const dir = createProject(t, commit)
    t.equal(await typeCheck(dir), '', 'type check')
    const built = await bundle(dir)

    const cluster = realCluster(t)
    await cluster.startMaster()
    await cluster.startAgent()
    const pathOf = (name: string) => relative('dist', join(dir, 'dist', name, 'main'))
    for (const name of [...frameworks, ...built.filter(it => /^(linked|readme)$/.test(it))]) {
      const framework = cluster.command(pathOf(name), [cluster.address])
      await framework.exited
      t.match([framework.exit?.code, framework.output], [0, /TASK_FINISHED/], name)
    }

    const counter = cluster.command(pathOf('counter'), ['serve', '0'])
    const [, address] = await counter.says(/counting at (\S+)/)
    const adder = cluster.command(pathOf('counter'), ['add', address!], {}, 'pipe')
    adder.child.stdin!.end('40\n2\n')
    await adder.exited
    t.equal(adder.stdout, '40 makes 40\n2 makes 42\n', 'counter')
  })
}
