// Two builds by esbuild. `build` makes dist/: the commands, the package's entry points, and the dashboard's page. `prebuild` makes
// build/: one output a module, for tests and benchmarks, so that coverage and stack traces map to the sources. `declare` adds the
// type declarations of the entry points to dist/, which takes longer than both builds.

import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { userInfo } from 'node:os'
import { basename, extname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { fewFiles } from './few-files.js'
import { Failure, filesBelow, root } from './run.js'
import { smallPackages, usedParts } from './small-packages.js'

const STAMP = 'dist/.sources'
const DECLARATIONS_STAMP = 'dist/package/.declared'

/** Runs in a clone only. It has a file of its own, since what it shares with commands would otherwise be parted from them in the package. */
const DEMO = 'examples/demo/main.ts'

/** @satisfies {import('esbuild').BuildOptions} */
const FOR_NODE = {
  platform: 'node',
  format: 'esm',
  target: 'node20',
  bundle: true,
  sourcemap: true,
  jsx: 'automatic',
  jsxImportSource: 'preact',
}

const startedAtMs = Date.now()

/** Entry points are found, not listed: a new command needs a new file and nothing here. */
export function binaries() {
  /** @type {Record<string, string>} from the output's path in dist/, without `.js`, to the source */
  const entries = {}
  for (const file of filesBelow('src/cli')) {
    if (/^src\/cli\/bin\/[^/]+\.ts$/.test(file)) entries[basename(file, '.ts')] = file
    if (file === 'src/cli/start.ts') entries['start'] = file
  }
  for (const file of filesBelow('examples')) {
    if (file !== DEMO && /^examples\/[^/]+\/(main|executor)\.ts$/.test(file))
      entries[file.slice(0, -'.ts'.length)] = file
  }
  return entries
}

/** Modules that other programs import: `package/NAME` for each `src/package/NAME.ts`. package.json gives them their names. */
function entryPoints() {
  const sources = filesBelow('src/package')
  return Object.fromEntries(sources.map(file => [`package/${basename(file, '.ts')}`, file]))
}

/** Whether dist/ was built from the sources as they are now. */
export function isCurrent() {
  return isStamped(STAMP, fingerprint())
}

/**
 * @param {string} file
 * @param {string} stamp
 */
function isStamped(file, stamp) {
  try {
    return readFileSync(join(root, file), 'utf8') === stamp
  } catch {
    return false
  }
}

/** Builds dist/. Outputs of an earlier build that have no source any more are removed. */
export async function build() {
  const started = performance.now()
  const stamp = fingerprint()
  const outputs = await bundling(async () => [...(await buildPrograms()), ...(await buildPage())])
  const keep = new Set([...outputs, writeLicences()])
  for (const file of filesBelow('dist')) if (!keep.has(file)) rmSync(join(root, file))
  mkdirSync(join(root, 'dist'), { recursive: true })
  writeFileSync(join(root, STAMP), stamp)
  const ms = Math.round(performance.now() - started)
  process.stderr.write(`Built dist/ in ${ms} ms\n`)
}

/** Makes dist/demo.js, beside the commands that it starts. */
export async function buildDemo() {
  const entryPoints = { demo: DEMO }
  await bundling(() => bundle({ ...FOR_NODE, entryPoints, outdir: 'dist', packages: 'external' }))
}

/** Adds the type declarations of the entry points to dist/, unless those of these sources are there. */
export async function declare() {
  const stamp = fingerprint(['scripts/dev/declarations.js', 'scripts/dev/schema-types.js'])
  if (isStamped(DECLARATIONS_STAMP, stamp)) return
  const { buildDeclarations } = await import('./declarations.js')
  await buildDeclarations(entryPoints())
  writeFileSync(join(root, DECLARATIONS_STAMP), stamp)
}

/**
 * The licences of the packages that are bundled into dist/ want to be where their code is. Many have the same wording: it stands there
 * once, below the copyright notices of all these packages.
 */
function writeLicences() {
  /** @type {Map<string, { readonly wording: string, readonly notices: string[] }>} */
  const licences = new Map()
  for (const name of [...bundled].sort()) {
    const folder = `node_modules/${name}`
    const { version } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'))
    const file = readdirSync(join(root, folder)).find(it => /^licen[cs]e/i.test(it))
    if (!file)
      throw new Failure(`${folder} has no licence: dist/ cannot be given to others with it.`)
    const text = readFileSync(join(root, folder, file), 'utf8').trim()
    const start = Math.max(0, text.indexOf('Permission is hereby granted'))
    const wording = text.slice(start)
    const key = wording.replaceAll(/\s+/g, ' ')
    const licence = licences.get(key) ?? { wording, notices: [] }
    licence.notices.push(`${name} ${version}\n\n${text.slice(0, start)}`.trim())
    licences.set(key, licence)
  }
  const texts = [...licences.values()].map(
    ({ wording, notices }) => `${notices.join('\n\n')}\n\n${wording}\n`,
  )
  writeFileSync(join(root, 'dist/LICENCES'), texts.join(`\n${'-'.repeat(80)}\n\n`))
  return 'dist/LICENCES'
}

/** The commands, and what other programs import, with what they share in common files beside the commands. */
async function buildPrograms() {
  const commands = binaries()
  /** @satisfies {import('esbuild').BuildOptions} */
  const options = {
    entryPoints: { ...commands, ...entryPoints() },
    outdir: 'dist',
    ...FOR_NODE,
    // What a command imports later stays in files of its own, which `--help` or a refusal never reads. They lie beside
    // the commands, because modules look for other parts of dist/ relative to their own place.
    splitting: true,
    chunkNames: '[name]-[hash]',
    minifySyntax: true,
    // msgpackr's native helper is an optional add-on: found in node_modules it is used, otherwise done without. protobufjs does
    // without `long` too, whose objects nobody uses here.
    external: ['msgpackr-extract', 'long'],
  }
  const { inputs } = await bundle({
    ...options,
    write: false,
    sourcemap: false,
    packages: 'external',
  })
  const { outputs } = await bundle({
    ...options,
    plugins: [smallPackages, usedParts, fewFiles(inputs)],
  })
  await Promise.all(
    Object.keys(outputs)
      .filter(it => extname(it) === '.js')
      .map(shorten),
  )
  for (const name of Object.keys(commands)) chmodSync(join(root, `dist/${name}.js`), 0o755)
  return Object.keys(outputs)
}

const SHEBANG = '#!/usr/bin/env node\n'
/** pino and ws are CommonJS; inside an ES module they still need a `require` for Node's own modules. */
const REQUIRE =
  "import { createRequire as __createRequire } from 'node:module'\n" +
  'const require = __createRequire(import.meta.url)\n'

/**
 * Makes a file small, and puts `require` in front of it if it is used there.
 * @param {string} output
 */
async function shorten(output) {
  const file = join(root, output)
  const { shortNames } = await import('./short-names.js')
  const small = await shortNames(readFileSync(file, 'utf8'), readFileSync(`${file}.map`, 'utf8'))
  const head = SHEBANG + (/\brequire\b/.test(small.code) ? REQUIRE : '')
  const url = `//# sourceMappingURL=${basename(file)}.map\n`
  writeFileSync(file, head + small.code + url)
  const map = JSON.parse(small.map)
  const above = ';'.repeat(head.split('\n').length - 1)
  writeFileSync(`${file}.map`, JSON.stringify({ ...map, mappings: above + map.mappings }))
}

/**
 * The source map of xterm.js would be three times as large as all else of the page. A map without any line takes its place.
 * @type {import('esbuild').Plugin}
 */
const withoutMap = {
  name: 'without-map',
  setup: on =>
    on.onLoad({ filter: /[/]@xterm[/].*\.m?js$/ }, ({ path }) => {
      const map = Buffer.from(
        '{"version":3,"sources":[""],"sourcesContent":[""],"mappings":"A"}',
      ).toString('base64')
      const url = `//# sourceMappingURL=data:application/json;base64,${map}`
      return { contents: `${readFileSync(path, 'utf8')}\n${url}`, loader: 'js' }
    }),
}

async function buildPage() {
  const files = filesBelow('src/web/page')
  if (!files.includes('src/web/page/main.tsx')) return []
  const styles = files.filter(file => extname(file) === '.css')
  const { outputs } = await bundle({
    // Terminals have a page of their own.
    entryPoints: [
      { in: 'src/web/page/main.tsx', out: 'page' },
      { in: 'src/web/page/terminal/main.ts', out: 'terminal' },
      { in: 'src/web/page/schedulers/services/main.tsx', out: 'services' },
      { in: 'src/web/page/schedulers/jobs/main.tsx', out: 'jobs' },
      ...styles.map(file => ({ in: file, out: basename(file, '.css') })),
    ],
    outdir: 'dist/web',
    platform: 'browser',
    format: 'esm',
    // The pages have their components in common.
    splitting: true,
    target: 'es2022',
    bundle: true,
    minify: true,
    sourcemap: true,
    jsx: 'automatic',
    jsxImportSource: 'preact',
    plugins: [withoutMap],
  })
  // Browsers take these files as they are, and the package is smaller by a tenth.
  const packed = Object.keys(outputs).map(output => {
    if (extname(output) === '.map') return output
    const file = join(root, output)
    writeFileSync(`${file}.gz`, gzipSync(readFileSync(file), { level: 9 }))
    return `${output}.gz`
  })
  const copies = files
    .filter(file => ['.html', '.svg'].includes(extname(file)))
    .map(file => {
      const copy = join('dist/web', basename(file))
      copyFileSync(join(root, file), join(root, copy))
      return copy
    })
  return [...packed, ...copies]
}

/** Builds every module of src, test, bench and examples into build/, each on its own. */
export async function prebuild() {
  const entryPoints = ['src', 'test', 'bench', 'examples']
    .flatMap(filesBelow)
    .filter(
      file => /\.tsx?$/.test(file) && !file.endsWith('.d.ts') && !file.startsWith('test/types/'),
    )
  const { outputs } = await bundling(() =>
    bundle({
      entryPoints,
      outdir: 'build',
      outbase: '.',
      ...FOR_NODE,
      packages: 'external',
      plugins: [
        {
          // esbuild keeps the specifiers of what it does not bundle, and the outputs are named .js
          name: 'ts-to-js',
          setup: on =>
            on.onResolve({ filter: /^\.{1,2}\/.*\.tsx?$/ }, args =>
              args.kind === 'entry-point'
                ? undefined
                : { path: args.path.replace(/\.tsx?$/, '.js'), external: true },
            ),
        },
      ],
    }),
  )
  // A test whose source is gone must not go on passing.
  for (const folder of ['src', 'test', 'bench', 'examples']) {
    for (const file of filesBelow(`build/${folder}`))
      if (!Object.hasOwn(outputs, file)) rmSync(join(root, file))
  }
}

/**
 * Runs `bundle` as often as `work` does, with one service that ends with it: it would keep this process' children alive.
 * @template T
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
async function bundling(work) {
  try {
    return await work()
  } finally {
    await (await import('esbuild')).stop()
  }
}

/** Packages that are in what was bundled. @type {Set<string>} */
const bundled = new Set()

/**
 * When, by whom and from which commit this is built, as `src/base/version.ts` has it. Outside of a git clone the commit is unknown.
 */
function provenance() {
  const now = new Date(startedAtMs)
  const head = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' })
  return {
    build_date: now.toISOString().slice(0, 19).replace('T', ' '),
    build_time: Math.floor(now.getTime() / 1000),
    build_user: userInfo().username,
    ...(head.status === 0 && { git_sha: head.stdout.trim() }),
  }
}

/**
 * Runs esbuild and gives what it read and wrote, by paths relative to the top.
 * @param {import('esbuild').BuildOptions} options
 */
async function bundle(options) {
  const esbuild = await import('esbuild')
  try {
    const { metafile } = await esbuild.build({
      ...options,
      define: { BUILD: JSON.stringify(JSON.stringify(provenance())) },
      absWorkingDir: root,
      metafile: true,
      logLevel: 'warning',
    })
    for (const input of Object.keys(metafile.inputs)) {
      const name = /.*node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(input)?.[1]
      if (name) bundled.add(name)
    }
    return metafile
  } catch (error) {
    if (error instanceof Error && 'errors' in error)
      throw new Failure('esbuild found errors, see above')
    throw error
  }
}

/**
 * A hash over path, size and time of change of everything that dist/ is made from.
 * @param {readonly string[]} [more] files
 */
function fingerprint(more = []) {
  const hash = createHash('sha256')
  const files = [
    ...more,
    ...filesBelow('src'),
    ...filesBelow('examples'),
    'package.json',
    'package-lock.json',
    'scripts/dev/build.js',
    'scripts/dev/few-files.js',
    'scripts/dev/short-names.js',
    'scripts/dev/small-packages.js',
  ]
  for (const file of files) {
    const { size, mtimeMs } = statSync(join(root, file))
    hash.update(`${file} ${size} ${mtimeMs}\n`)
  }
  return hash.digest('hex')
}
