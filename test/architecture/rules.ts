// The architecture rules: pure functions from a project's files to violations. Each violation starts with its location.

import { dirname, join } from 'node:path/posix'
import * as config from './config.ts'
import { codeOf, type Import, importsOf } from './source.ts'

/** The input of the rules. `files` maps paths from the repository root to contents. */
export interface Project {
  readonly files: ReadonlyMap<string, string>
  readonly manifest: Manifest
  readonly lock: Lock
  readonly readme: string
}

export interface Manifest {
  readonly bin?: Readonly<Record<string, string>>
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
}

export interface Lock {
  readonly packages: Readonly<
    Record<
      string,
      Partial<Record<'dependencies' | 'optionalDependencies', Readonly<Record<string, string>>>>
    >
  >
}

export type Rule = (project: Project) => string[]

/** A folder imports only from itself and from lower layers. Only `SIMULATOR_USERS` import the simulator. */
export const layers: Rule = project =>
  importEdges(project).flatMap(({ from, to, line }) => {
    const target = componentOf(to)
    const source = componentOf(from)
    if (within(to, config.SIMULATOR)) {
      const allowed = config.SIMULATOR_USERS.some(user => from.startsWith(user))
      return allowed ? [] : [`${from}:${line}: the simulator (${to}) is for tests only`]
    }
    if (!source) return []
    if (!target) return [`${from}:${line}: product code imports ${to}, which is in no layer`]
    const allowed =
      source === target ||
      target.layer < source.layer ||
      (source.alsoImports?.includes(target.folder) ?? false)
    if (allowed) return []
    const where = source.layer === target.layer ? 'the same layer' : `layer ${target.layer}`
    return [`${from}:${line}: layer ${source.layer} may not import ${to} of ${where}`]
  })

/** Files do not import each other in a cycle. Outside of tests, type imports count too, because a reader follows them. */
export const fileCycles: Rule = project => {
  const next = new Map<string, Map<string, Edge>>()
  for (const edge of importEdges(project)) {
    if (edge.typeOnly && within(edge.from, 'test')) continue
    next.set(edge.from, (next.get(edge.from) ?? new Map<string, Edge>()).set(edge.to, edge))
  }
  return cyclesAmong(next).map(cycle => `${[...cycle, cycle[0]].join(' → ')}: an import cycle`)
}

/**
 * The children of a folder (files and whole subfolders) do not import each other in a cycle. Type imports count. Cycles without a subfolder are left to `fileCycles`.
 */
export const folderCycles: Rule = project => {
  const imports = importEdges(project).filter(
    ({ from, to }) => from.startsWith('src/') && to.startsWith('src/'),
  )
  const folders = new Set(imports.flatMap(({ from }) => parentFolders(from)))
  return [...folders].sort().flatMap(folder => {
    /** Per child: the children that it imports, each with the import that shows it. */
    const next = new Map<string, Map<string, Edge>>()
    for (const edge of imports) {
      const [from, to] = [childOf(folder, edge.from), childOf(folder, edge.to)]
      if (from === undefined || to === undefined || from === to) continue
      const targets = next.get(from) ?? new Map<string, Edge>()
      next.set(from, targets.set(to, targets.get(to) ?? edge))
    }
    return cyclesAmong(next)
      .filter(cycle => cycle.some(child => child.endsWith('/')))
      .map(cycle => {
        const steps = cycle.map((child, i) => {
          const { from, line, to } = next.get(child)!.get(cycle[(i + 1) % cycle.length]!)!
          return `${from}:${line} imports ${to}`
        })
        return `${folder}/: ${[...cycle, cycle[0]].join(' → ')} is a cycle: ${steps.join('; ')}`
      })
  })
}

/** The shortest cycle through each node that is on one, without duplicates. */
function cyclesAmong(next: ReadonlyMap<string, ReadonlyMap<string, unknown>>): string[][] {
  const found: string[][] = []
  const covered = new Set<string>()
  for (const start of [...next.keys()].sort()) {
    if (covered.has(start)) continue
    const before = new Map<string, string>()
    const queue = [start]
    for (let at = queue.shift(); at !== undefined; at = queue.shift()) {
      for (const to of next.get(at)?.keys() ?? []) {
        if (before.has(to)) continue
        before.set(to, at)
        queue.push(to)
      }
    }
    if (!before.has(start)) continue
    const cycle = [start]
    for (let at = before.get(start)!; at !== start; at = before.get(at)!) cycle.splice(1, 0, at)
    for (const child of cycle) covered.add(child)
    found.push(cycle)
  }
  return found
}

/** Time, randomness, files, sockets and processes are injected, except in `IO_FOLDERS`. */
export const injectedIo: Rule = ({ files }) =>
  [...files]
    .filter(([path]) => path.startsWith('src/') && !mayDoIo(path))
    .flatMap(([path, text]) => [
      ...codeOf(text)
        .split('\n')
        .flatMap((line, index) =>
          config.FORBIDDEN_GLOBALS.filter(({ pattern }) => pattern.test(line)).map(
            ({ name, instead }) => `${path}:${index + 1}: ${name} is forbidden here: ${instead}`,
          ),
        ),
      ...importsOf(text)
        .filter(it => !it.typeOnly)
        .flatMap(({ specifier, line }) => {
          const name = specifier.replace(/^node:/, '').replace(/\/.*$/, '')
          const instead = Object.hasOwn(config.FORBIDDEN_MODULES, name)
            ? config.FORBIDDEN_MODULES[name]
            : undefined
          return instead
            ? [`${path}:${line}: importing ${specifier} is forbidden here: ${instead}`]
            : []
        }),
    ])

/** Each entry of `IO_FOLDERS` is an existing folder. Single files get no exception. */
export const ioFoldersExist: Rule = ({ files }) =>
  Object.keys(config.IO_FOLDERS)
    .filter(
      place => !place.endsWith('/') || ![...files.keys()].some(file => file.startsWith(place)),
    )
    .map(
      place =>
        `test/architecture/config.ts: ${place} is in IO_FOLDERS, but is not a folder of the project`,
    )

/** Examples import only the package and their own files, so that they can be copied into another project. */
export const examplesAreSelfContained: Rule = project =>
  importEdges(project)
    .filter(({ from }) => within(from, 'examples'))
    .filter(({ from }) => !config.EXAMPLES_WITH_INTERNALS.some(path => from.startsWith(path)))
    .filter(({ specifier }) => specifier.startsWith('.'))
    .filter(({ from, to }) => childOf('examples', from) !== childOf('examples', to))
    .map(({ from, to, line }) => `${from}:${line}: import mesos-ts instead of ${to}`)

/** Every relative import leads to a file, so that the other rules see every edge. */
export const importsResolve: Rule = ({ files }) =>
  [...files].flatMap(([path, text]) =>
    importsOf(text)
      .filter(it => it.specifier.startsWith('.'))
      .filter(it => !files.has(join(dirname(path), it.specifier)))
      .map(it => `${path}:${it.line}: ${it.specifier} does not exist`),
  )

/** Every imported package is declared; those of `src` and `examples` as `dependencies`, where `npm audit` sees them. */
export const declared: Rule = ({ files, manifest }) =>
  [...files].flatMap(([path, text]) => {
    const atRunTime = /^(src|examples)\//.test(path)
    const names = { ...manifest.dependencies, ...(!atRunTime && manifest.devDependencies) }
    const where = atRunTime ? 'the dependencies of package.json' : 'package.json'
    return packagesOf(text)
      .filter(({ name }) => !names[name])
      .map(({ name, line }) => `${path}:${line}: ${name} is not declared in ${where}`)
  })

/** Each of `dependencies` is used at run time, and each of `devDependencies` is imported or listed in `TOOLS`. */
export const used: Rule = ({ files, manifest, lock }) => {
  const importedBelow = (prefix: string): string[] =>
    [...files]
      .filter(([path]) => path.startsWith(prefix))
      .flatMap(([, text]) => packagesOf(text).map(it => it.name))
  // The build requires that bundled packages are pinned, indirect ones too.
  const atRunTime = new Set(importedBelow('src/'))
  for (const name of atRunTime) {
    const { dependencies = {} } = lock.packages[`node_modules/${name}`] ?? {}
    for (const indirect of Object.keys(dependencies)) atRunTime.add(indirect)
  }
  const inDevelopment = new Set([...importedBelow(''), ...config.TOOLS])
  return [
    ...Object.keys(manifest.dependencies ?? {})
      .filter(name => !atRunTime.has(name))
      .map(name => `package.json: ${name} is in dependencies, but src does not use it`),
    ...Object.keys(manifest.devDependencies ?? {})
      .filter(name => !inDevelopment.has(name))
      .map(name => `package.json: ${name} is imported nowhere: remove it`),
  ]
}

/** Code that only tests import is dead code, except for the simulator. */
export const noDeadFiles: Rule = project => {
  const imported = new Set(
    importEdges(project)
      .filter(({ from, to }) => !from.startsWith('test/') || !isProductFile(to))
      .map(({ to }) => to),
  )
  return [...project.files.keys()]
    .filter(path => /\.tsx?$/.test(path) && !imported.has(path))
    .filter(path => !config.ENTRY_POINTS.some(pattern => pattern.test(path)))
    .map(path => `${path}: nothing imports it${isProductFile(path) ? ' but tests' : ''}`)
}

/** Each bin has a source file, and each command that the README runs is a bin. */
export const commands: Rule = ({ files, manifest, readme }) => {
  const bins = manifest.bin ?? {}
  const sourceless = Object.entries(bins)
    .filter(([, file]) => !files.has(sourceOf(file)))
    .map(([name, file]) => `package.json: ${name} is ${file}, but ${sourceOf(file)} does not exist`)
  const unknown = [...readme.matchAll(/(?:^|\bnpx )(mesos-(?!ts\b)[\w-]+) /gm)]
    .map(match => match[1]!)
    .filter(name => !Object.hasOwn(bins, name))
    .map(name => `README.md: ${name} is not a bin of package.json`)
  return [...sourceless, ...new Set(unknown)]
}

/**
 * `npm ci` refuses a lock file that leaves out a platform's optional package; npm writes such a file when its
 * registry does not have that package.
 */
export const lockIsComplete: Rule = ({ lock: { packages } }) =>
  Object.entries(packages).flatMap(([path, { optionalDependencies }]) =>
    Object.keys(optionalDependencies ?? {})
      .filter(
        name => !packages[`node_modules/${name}`] && !packages[`${path}/node_modules/${name}`],
      )
      .map(name => `package-lock.json: ${name} of ${path} is missing: node scripts/dev.js lock`),
  )

interface Edge extends Import {
  readonly from: string
  readonly to: string
}

/** The imports that resolve to a file of the project. */
function importEdges({ files }: Project): Edge[] {
  return [...files].flatMap(([from, text]) =>
    importsOf(text)
      .map(it => ({ ...it, from, to: resolve(from, it.specifier) }))
      .filter(({ to }) => files.has(to)),
  )
}

/** Examples import the package's entry points by name. */
function resolve(from: string, specifier: string): string {
  const [name, entry = 'index'] = specifier.split('/')
  return name === 'mesos-ts' ? `src/package/${entry}.ts` : join(dirname(from), specifier)
}

function packagesOf(text: string): { name: string; line: number }[] {
  return importsOf(text)
    .filter(({ specifier }) => !/^([./]|node:|mesos-ts(\/|$))/.test(specifier))
    .map(({ specifier, line }) => ({
      name: /^(@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? specifier,
      line,
    }))
}

/** `dist/mesos-log.js` comes from `src/cli/bin/mesos-log.ts`, `dist/examples/…` from `examples/…`. */
function sourceOf(output: string): string {
  const path = output.replace(/^dist\//, '').replace(/\.js$/, '.ts')
  return path.startsWith('examples/') ? path : `src/cli/bin/${path}`
}

function componentOf(path: string): config.Component | undefined {
  return config.COMPONENTS.find(({ folder }) => within(path, folder))
}

/** `src/a/b.ts` is in `src/a` and `src`. */
function parentFolders(path: string): string[] {
  const parts = path.split('/').slice(0, -1)
  return parts.map((_, i) => parts.slice(0, i + 1).join('/'))
}

/** The file or (ending in `/`) the subfolder of `folder` that `path` is or lies in. */
function childOf(folder: string, path: string): string | undefined {
  if (!within(path, folder)) return undefined
  const [first = '', ...more] = path.slice(folder.length + 1).split('/')
  return more.length > 0 ? `${first}/` : first
}

function within(path: string, folder: string): boolean {
  return path.startsWith(`${folder}/`)
}

function mayDoIo(path: string): boolean {
  return Object.keys(config.IO_FOLDERS).some(place => path.startsWith(place))
}

function isProductFile(path: string): boolean {
  return path.startsWith('src/') && !within(path, config.SIMULATOR)
}
