// An esbuild plugin that merges small chunks, like `manualChunks` in Rollup. esbuild makes one chunk for each set of
// entry points that share a module. A command would load some forty of them, and Node spends about a millisecond on
// each file.

import { readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { root } from './run.js'

/** @typedef {import('esbuild').Metafile['inputs']} ImportGraph */

/**
 * Each group becomes one chunk. It has the modules that at least `share` of its entry points load at start, except for
 * those of an earlier group.
 * @param {ImportGraph} graph
 * @returns {{ entries: string[], share: number }[]}
 */
function groups(graph) {
  const bins = Object.keys(graph).filter(module => module.startsWith('src/cli/bin/mesos-'))
  return [
    { entries: ['src/cli/bin/mesos.ts'], share: 1 },
    { entries: ['src/cli/bin/mesos-log.ts'], share: 1 },
    { entries: imports(graph, 'src/cli/commands.ts', 'dynamic-import'), share: 0.25 },
    { entries: bins, share: 0.25 },
    // The rest of each command's start, so that its `--help` does not load the large groups below.
    ...bins.map(bin => ({ entries: [bin], share: 1 })),
    { entries: ['src/package/actors.ts'], share: 1 },
    { entries: ['src/package/index.ts'], share: 1 },
  ]
}

/**
 * Makes each importer of a group's module import the whole group, so that esbuild has no reason to split it.
 * @param {ImportGraph} graph from a build without this plugin
 * @returns {import('esbuild').Plugin}
 */
export function mergeChunks(graph) {
  const groupOf = assignGroups(graph)
  return {
    name: 'merge-chunks',
    setup(on) {
      on.onResolve({ filter: /^group:/ }, ({ path }) => ({ path, namespace: 'chunk' }))
      on.onLoad({ filter: /./, namespace: 'chunk' }, ({ path }) => ({
        contents: [...groupOf]
          .filter(([, group]) => group === path)
          .map(([module]) => `import './${module}'`)
          .join('\n'),
        resolveDir: root,
      }))
      on.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const module = relative(root, path)
        const needed = imports(graph, module).flatMap(it => groupOf.get(it) ?? [])
        const others = new Set(needed.filter(group => group !== groupOf.get(module)))
        if (others.size === 0) return null
        // No line break, so that line numbers in the source map stay right.
        const prefix = [...others].map(group => `import '${group}'; `).join('')
        return { contents: prefix + readFileSync(join(root, module), 'utf8'), loader: 'ts' }
      })
    },
  }
}

/** @param {ImportGraph} graph */
function assignGroups(graph) {
  /** @type {Map<string, string>} */
  const groupOf = new Map()
  for (const [index, { entries, share }] of groups(graph).entries()) {
    const loaded = entries.map(entry => loadedAtStart(graph, entry))
    for (const module of new Set(loaded.flatMap(it => [...it]))) {
      const isShared = loaded.filter(it => it.has(module)).length >= share * entries.length
      if (isShared && !groupOf.has(module)) groupOf.set(module, `group:${index}`)
    }
  }
  return groupOf
}

/**
 * The modules that `entry` imports statically, directly or not. Packages end up with their importers anyway.
 * @param {ImportGraph} graph
 * @param {string} entry
 */
function loadedAtStart(graph, entry) {
  const modules = new Set(imports(graph, entry))
  for (const module of modules) for (const it of imports(graph, module)) modules.add(it)
  return modules
}

/**
 * @param {ImportGraph} graph
 * @param {string} module
 * @param {import('esbuild').ImportKind} [kind]
 */
function imports(graph, module, kind = 'import-statement') {
  const input = graph[module]
  if (!input) throw new Error(`${module} is not part of the build. Update scripts/dev/chunks.js.`)
  return input.imports.filter(it => it.kind === kind && !it.external).map(({ path }) => path)
}
