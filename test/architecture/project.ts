// The project that the rules check: the real one from disk, or a fake one that a rule must reject.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Lock, Manifest, Project } from './rules.ts'

const FOLDERS = ['src', 'test', 'bench', 'examples', 'scripts']

/** Reads the repository at `root`. */
export function readProject(root: string): Project {
  const files = new Map<string, string>()
  for (const folder of FOLDERS) {
    for (const entry of readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })) {
      if (!/\.(tsx?|js|css)$/.test(entry)) continue
      files.set(`${folder}/${entry}`, readFileSync(join(root, folder, entry), 'utf8'))
    }
  }
  const read = (file: string): string => readFileSync(join(root, file), 'utf8')
  const manifest: Manifest = JSON.parse(read('package.json'))
  const lock: Lock = JSON.parse(read('package-lock.json'))
  return { files, manifest, lock, readme: read('README.md') }
}

/** A project that has only the given files. */
export function fakeProject(
  files: Record<string, string>,
  options: { manifest?: Manifest; lock?: Lock; readme?: string } = {},
): Project {
  return {
    files: new Map(Object.entries(files)),
    manifest: options.manifest ?? {},
    lock: options.lock ?? { packages: {} },
    readme: options.readme ?? '',
  }
}
