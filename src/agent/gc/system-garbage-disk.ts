// Old sandboxes on the real disk.

import { execFile } from 'node:child_process'
import {
  lstat,
  readdir,
  readlink,
  realpath,
  rm,
  rmdir,
  statfs,
  unlink,
  writeFile,
} from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { promisify } from 'node:util'
import { metaAgentsDir, metaLatestLink } from '../machine/disk/meta-paths.ts'
import { JOINED } from '../containers/spec/processes.ts'
import { mountPoints } from '../machine/disk/mount-table.ts'
import { agentsDir, standaloneDir, trialDir } from '../machine/disk/paths.ts'
import type { Garbage, GarbageDisk } from './garbage-disk.ts'

const run = promisify(execFile)

const LATEST = /^latest(\.\d+\.new)?$/
/** The longest output of rm(1), which names each file that it cannot remove. */
const MAX_OUTPUT_BYTES = 64 * 1024

export class SystemGarbageDisk implements GarbageDisk {
  readonly #workDir: string

  constructor(workDir: string) {
    this.#workDir = workDir
  }

  async find(): Promise<readonly Garbage[]> {
    const found: Garbage[] = []
    const now = await this.#now()
    const agents = agentsDir(this.#workDir)
    const own = await this.#ownId()
    for (const agent of await namesIn(agents)) {
      if (agent !== own) found.push(...(await garbageAt(now, trialDir(this.#workDir, agent))))
      for (const framework of await namesIn(`${agents}/${agent}/frameworks`)) {
        const executors = `${agents}/${agent}/frameworks/${framework}/executors`
        const names = await namesIn(executors)
        if (names.length === 0) await this.#removeEmpty(executors)
        for (const executor of names) {
          const runs = `${executors}/${executor}/runs`
          const ids = await namesIn(runs)
          if (ids.length === 0) await this.#removeEmpty(runs)
          for (const id of ids) found.push(...(await garbageAt(now, `${runs}/${id}`)))
        }
      }
    }
    // Sandboxes of standalone containers stay until somebody removes them. Containers that were nested in them ended with the agent.
    const standalone = standaloneDir(this.#workDir)
    for (const name of await namesIn(standalone)) {
      if (name.includes(JOINED)) found.push(...(await garbageAt(now, `${standalone}/${name}`)))
    }
    const meta = metaAgentsDir(this.#workDir)
    for (const agent of await namesIn(meta)) {
      if (agent !== own) found.push(...(await garbageAt(now, `${meta}/${agent}`)))
    }
    return found
  }

  /**
   * The present time by the clock of the file system. On a network file system that is another machine's clock. A full disk takes no new
   * file, and needs its old sandboxes removed more than any other: there the clock of this machine has to do.
   */
  async #now(): Promise<number> {
    const path = `${this.#workDir}/.now.${process.pid}`
    try {
      await writeFile(path, '')
      const { mtimeMs } = await lstat(path)
      await rm(path)
      return mtimeMs
    } catch {
      return Date.now()
    }
  }

  /** The id of the agent that runs here, whose files must stay. */
  async #ownId(): Promise<string | undefined> {
    try {
      return basename(await readlink(metaLatestLink(this.#workDir)))
    } catch {
      return undefined
    }
  }

  async used(): Promise<number> {
    const { blocks, bavail } = await statfs(this.#workDir)
    return blocks === 0 ? 0 : 1 - bavail / blocks
  }

  /**
   * Uses rm(1). It descends through directories that it holds open, so that nobody can lead it elsewhere by a link, and the agent's
   * threads do not wait for a disk with millions of files.
   */
  async remove(path: string): Promise<void> {
    await unmountBelow(path)
    await run('rm', ['-rf', '--one-file-system', '--', path], { maxBuffer: MAX_OUTPUT_BYTES })
    await this.#removeEmpty(dirname(path), basename(path))
  }

  /**
   * Removes `directory` and the directories above it, up to the agent's, as far as they are empty. `run`: the run that was removed from
   * `directory`; undefined if there was none, as after an agent that died while it made or removed a run.
   */
  async #removeEmpty(directory: string, run?: string): Promise<void> {
    await unlinkLatest(directory, run)
    const agents = `${agentsDir(this.#workDir)}/`
    for (let at = directory; at.startsWith(agents); at = dirname(at)) {
      if (!(await isGone(at))) return
    }
  }
}

/**
 * Somebody may have mounted a volume in a sandbox: a task that shares the machine's mounts, or an agent of Mesos. `--one-file-system` does
 * not stop rm(1) at a bind mount of the same file system. Rejects if unmounting fails.
 */
async function unmountBelow(path: string): Promise<void> {
  const at = await realpath(path).catch(() => undefined)
  if (at === undefined) return
  const mounted = mountPoints().filter(point => point === at || point.startsWith(`${at}/`))
  for (const point of mounted.toReversed()) await run('umount', ['--', point])
}

/** Names of the directories in a directory, without links. None if the directory does not exist. */
async function namesIn(directory: string): Promise<string[]> {
  try {
    const entries = await readdir(directory, { withFileTypes: true })
    return entries.filter(entry => entry.isDirectory()).map(({ name }) => name)
  } catch {
    return []
  }
}

async function garbageAt(now: number, path: string): Promise<Garbage[]> {
  try {
    return [{ path, ageMs: now - (await lstat(path)).mtimeMs }]
  } catch {
    return []
  }
}

/**
 * Removes `latest` if it leads to the run that is gone, or if no run is left; likewise a temporary `latest` link that an agent had not yet
 * renamed when it died.
 */
async function unlinkLatest(directory: string, run: string | undefined): Promise<void> {
  try {
    const names = await readdir(directory)
    const links = names.filter(name => LATEST.test(name))
    for (const link of links) {
      const path = `${directory}/${link}`
      const isLast = links.length === names.length
      if (isLast || basename(await readlink(path)) === run) await unlink(path)
    }
  } catch {
    // The directory is gone.
  }
}

async function isGone(directory: string): Promise<boolean> {
  try {
    await rmdir(directory)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}
