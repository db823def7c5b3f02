// The house rules: pure functions from a project's files to complaints, one sentence each, beginning with the place.

import { dirname, join } from 'node:path/posix'
import * as house from './config.ts'
import { codeOf, type Import, importsOf } from './source.ts'

/** What the rules read: every file's text by its path from the top, and the files that make promises. */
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
    Record<string, { readonly optionalDependencies?: Readonly<Record<string, string>> }>
  >
}

export type Rule = (project: Project) => string[]

/** Imports go down: to lower floors and the own room, and to `src/sim` only from its users. */
export const floors: Rule = project =>
  edges(project).flatMap(({ from, to, line }) => {
    const target = roomOf(to)
    const source = roomOf(from)
    if (within(to, house.SIMULATOR)) {
      const allowed = house.SIMULATOR_USERS.some(user => from.startsWith(user))
      return allowed ? [] : [`${from}:${line}: the simulator (${to}) is for tests only`]
    }
    if (!source) return []
    if (!target) return [`${from}:${line}: product code imports ${to}, which is on no floor`]
    const allowed =
      source === target ||
      target.floor < source.floor ||
      (source.alsoImports?.includes(target.folder) ?? false)
    if (allowed) return []
    const why = source.floor === target.floor ? 'the same floor' : `floor ${target.floor}`
    return [`${from}:${line}: floor ${source.floor} may not import ${to} of ${why}`]
  })

/** No module waits for itself to load. Imports of types are erased and do not count. */
export const cycles: Rule = project => {
  const next = new Map<string, string[]>()
  for (const { from, to, typeOnly } of edges(project)) {
    if (!typeOnly) next.set(from, [...(next.get(from) ?? []), to])
  }
  const done = new Set<string>()
  const complaints: string[] = []
  const visit = (file: string, path: readonly string[]): void => {
    const at = path.indexOf(file)
    if (at >= 0) complaints.push(`${[...path.slice(at), file].join(' → ')}: an import cycle`)
    if (at >= 0 || done.has(file)) return
    for (const target of next.get(file) ?? []) visit(target, [...path, file])
    done.add(file)
  }
  for (const file of next.keys()) visit(file, [])
  return complaints
}

/**
 * Whoever opens a folder can read its children in one direction. A child is a file or a whole subfolder; imports of types
 * count, since a reader follows them too. Files of one folder may name each other's types: `cycles` looks at these.
 */
export const circles: Rule = project => {
  const arrows = edges(project).filter(
    ({ from, to }) => from.startsWith('src/') && to.startsWith('src/'),
  )
  const folders = new Set(arrows.flatMap(({ from }) => foldersAbove(from)))
  return [...folders].sort().flatMap(folder => {
    /** Per child: the children that it imports, each with the import that shows it. */
    const next = new Map<string, Map<string, Edge>>()
    for (const edge of arrows) {
      const [from, to] = [childOf(folder, edge.from), childOf(folder, edge.to)]
      if (from === undefined || to === undefined || from === to) continue
      const targets = next.get(from) ?? new Map<string, Edge>()
      next.set(from, targets.set(to, targets.get(to) ?? edge))
    }
    return circlesAmong(next)
      .filter(circle => circle.some(child => child.endsWith('/')))
      .map(circle => {
        const steps = circle.map((child, i) => {
          const { from, line, to } = next.get(child)!.get(circle[(i + 1) % circle.length]!)!
          return `${from}:${line} imports ${to}`
        })
        return `${folder}/: ${[...circle, circle[0]].join(' → ')} is a circle: ${steps.join('; ')}`
      })
  })
}

/** One shortest way round for each child that can be left and reached again, without repeating a circle. */
function circlesAmong(next: ReadonlyMap<string, ReadonlyMap<string, unknown>>): string[][] {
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
    const circle = [start]
    for (let at = before.get(start)!; at !== start; at = before.get(at)!) circle.splice(1, 0, at)
    for (const child of circle) covered.add(child)
    found.push(circle)
  }
  return found
}

/** Time, chance, files, sockets and processes come in by argument, except in the folders that make them. */
export const world: Rule = ({ files }) =>
  [...files]
    .filter(([path]) => path.startsWith('src/') && !touchesWorld(path))
    .flatMap(([path, text]) => [
      ...codeOf(text)
        .split('\n')
        .flatMap((line, index) =>
          house.FORBIDDEN_GLOBALS.filter(({ pattern }) => pattern.test(line)).map(
            ({ name, instead }) => `${path}:${index + 1}: ${name} is forbidden here: ${instead}`,
          ),
        ),
      ...importsOf(text)
        .filter(it => !it.typeOnly)
        .flatMap(({ specifier, line }) => {
          const name = specifier.replace(/^node:/, '').replace(/\/.*$/, '')
          const instead = Object.hasOwn(house.FORBIDDEN_MODULES, name)
            ? house.FORBIDDEN_MODULES[name]
            : undefined
          return instead
            ? [`${path}:${line}: importing ${specifier} is forbidden here: ${instead}`]
            : []
        }),
    ])

/** Exceptions are given to folders: a list of single files says nothing about the house. */
export const worldExists: Rule = ({ files }) =>
  Object.keys(house.WORLD)
    .filter(
      place => !place.endsWith('/') || ![...files.keys()].some(file => file.startsWith(place)),
    )
    .map(
      place => `test/architecture/config.ts: ${place} may touch the world, but is no folder of the project`,
    )

/** Every relative import leads to a file, so that the other rules see every edge. */
export const resolved: Rule = ({ files }) =>
  [...files].flatMap(([path, text]) =>
    importsOf(text)
      .filter(it => it.specifier.startsWith('.'))
      .filter(it => !files.has(join(dirname(path), it.specifier)))
      .map(it => `${path}:${it.line}: ${it.specifier} is no file of the project`),
  )

/** What is imported is declared. The product's packages are bundled into dist/, so that most are devDependencies. */
export const declared: Rule = ({ files, manifest }) => {
  const names = { ...manifest.dependencies, ...manifest.devDependencies }
  return [...files].flatMap(([path, text]) =>
    packagesOf(text)
      .filter(({ name }) => !names[name])
      .map(({ name, line }) => `${path}:${line}: ${name} is not declared in package.json`),
  )
}

/** A dependency that nothing imports and no chore runs is weight. */
export const used: Rule = ({ files, manifest }) => {
  const imported = new Set([...files.values()].flatMap(text => packagesOf(text).map(it => it.name)))
  return Object.keys({ ...manifest.dependencies, ...manifest.devDependencies })
    .filter(name => !imported.has(name) && !house.TOOLS.includes(name))
    .map(name => `package.json: ${name} is imported nowhere: remove it`)
}

/** Code that no program reaches is dead, also when a test keeps it warm. Only the simulator lives for tests alone. */
export const reached: Rule = project => {
  const imported = new Set(
    edges(project)
      .filter(({ from, to }) => !from.startsWith('test/') || !isProductFile(to))
      .map(({ to }) => to),
  )
  return [...project.files.keys()]
    .filter(path => /\.tsx?$/.test(path) && !imported.has(path))
    .filter(path => !house.ENTRY_POINTS.some(pattern => pattern.test(path)))
    .map(path => `${path}: nothing imports it${isProductFile(path) ? ' but tests' : ''}`)
}

/** A command is promised once and kept: each bin has a source, and each command of the README is a bin. */
export const commands: Rule = ({ files, manifest, readme }) => {
  const bins = manifest.bin ?? {}
  const sourceless = Object.entries(bins)
    .filter(([, file]) => !files.has(sourceOf(file)))
    .map(([name, file]) => `package.json: ${name} is ${file}, but ${sourceOf(file)} does not exist`)
  const unknown = [...readme.matchAll(/\bnpx\s+([a-z][\w-]*)/g)]
    .map(match => match[1]!)
    .filter(name => !Object.hasOwn(bins, name))
    .map(name => `README.md: npx ${name} is no command of package.json`)
  return [...sourceless, ...new Set(unknown)]
}

/**
 * `npm ci` refuses a lock file that leaves out a platform's optional package; npm writes such a file when the registry
 * it asks does not have that package.
 */
export const locked: Rule = ({ lock: { packages } }) =>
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

/** The relative imports that lead to a file. */
function edges({ files }: Project): Edge[] {
  return [...files].flatMap(([from, text]) =>
    importsOf(text)
      .filter(it => it.specifier.startsWith('.'))
      .map(it => ({ ...it, from, to: join(dirname(from), it.specifier) }))
      .filter(({ to }) => files.has(to)),
  )
}

function packagesOf(text: string): { name: string; line: number }[] {
  return importsOf(text)
    .filter(({ specifier }) => !/^[./]|^node:/.test(specifier))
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

function roomOf(path: string): house.Room | undefined {
  return house.ROOMS.find(({ folder }) => within(path, folder))
}

/** `src/a/b.ts` is in `src/a` and `src`. */
function foldersAbove(path: string): string[] {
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

function touchesWorld(path: string): boolean {
  return Object.keys(house.WORLD).some(place => path.startsWith(place))
}

function isProductFile(path: string): boolean {
  return path.startsWith('src/') && !within(path, house.SIMULATOR)
}
