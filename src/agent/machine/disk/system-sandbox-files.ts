// The sandboxes' files on this host's disk.

import { execFile } from 'node:child_process'
import { constants } from 'node:fs'
import {
  chmod,
  type FileHandle,
  lstat,
  mkdir,
  open,
  readdir,
  readFile,
  readlink,
  realpath,
  rename,
  rm,
  stat,
  symlink,
} from 'node:fs/promises'
import { promisify } from 'node:util'
import type { FileStatus, SandboxFiles } from './sandbox-files.ts'

const run = promisify(execFile)

const MAX_TRIES = 5

export class SystemFiles implements SandboxFiles {
  readonly #users = new Names('/etc/passwd')
  readonly #groups = new Names('/etc/group')

  async makeDirectory(path: string, mode: number): Promise<void> {
    const first = await makeAll(path)
    // The process' umask has removed bits from mkdir's own mode.
    if (first !== undefined) await chmod(path, mode)
  }

  async linkLatest(path: string, target: string): Promise<void> {
    // Nearly always there is no link yet.
    if (await isLinked(path, target)) return
    const temporary = `${path}.${process.pid}.new`
    await rm(temporary, { force: true })
    await symlink(target, temporary)
    await rename(temporary, path)
  }

  resolve(path: string): Promise<string | undefined> {
    return unlessMissing(realpath(path))
  }

  async status(path: string): Promise<FileStatus | undefined> {
    const found = (await unlessMissing(stat(path))) ?? (await unlessMissing(lstat(path)))
    if (!found) return undefined
    return {
      kind: found.isFile() ? 'file' : found.isDirectory() ? 'directory' : 'other',
      sizeBytes: found.size,
      mode: found.mode,
      nlink: found.nlink,
      mtimeMs: found.mtimeMs,
      user: await this.#users.name(found.uid),
      group: await this.#groups.name(found.gid),
    }
  }

  async list(path: string): Promise<string[]> {
    return (await readdir(path)).sort()
  }

  async read(path: string, offset: number, length: number): Promise<Uint8Array> {
    // Without O_NONBLOCK, to open a FIFO would wait for a writer, which may never come.
    const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK)
    try {
      // A task may have replaced a part of the path by a link since the path was resolved, and the agent may be root.
      if (((await pathOf(file)) ?? path) !== path) throw new MovedError()
      if (!(await file.stat()).isFile()) return new Uint8Array()
      const buffer = new Uint8Array(length)
      let filled = 0
      while (filled < length) {
        const { bytesRead } = await file.read(buffer, filled, length - filled, offset + filled)
        if (bytesRead === 0) break
        filled += bytesRead
      }
      return buffer.subarray(0, filled)
    } finally {
      await file.close()
    }
  }
}

/** Makes a symbolic link. False: something with that name exists already. */
async function isLinked(path: string, target: string): Promise<boolean> {
  try {
    await symlink(target, path)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') return false
    throw error
  }
}

/** The opened file is not the one that the path meant. */
class MovedError extends Error {
  readonly code = 'ENOENT'
}

/** The kernel's path of an open file; undefined if this is not Linux. */
function pathOf({ fd }: FileHandle): Promise<string | undefined> {
  return readlink(`/proc/self/fd/${fd}`).catch(() => undefined)
}

/** Names of users or groups by their numbers: from the file, which is read once, or else from the system's name service. */
class Names {
  readonly #path: string
  #names: Promise<Map<number, string>> | undefined

  constructor(path: string) {
    this.#path = path
  }

  async name(id: number): Promise<string> {
    this.#names ??= this.#read()
    const names = await this.#names
    let name = names.get(id)
    if (name === undefined) {
      name = await this.#ask(id)
      names.set(id, name)
    }
    return name
  }

  async #read(): Promise<Map<number, string>> {
    const names = new Map<number, string>()
    const text = await readFile(this.#path, 'utf8').catch(() => '')
    for (const line of text.split('\n')) {
      const [name, , id] = line.split(':')
      if (name && id !== undefined && !names.has(Number(id))) names.set(Number(id), name)
    }
    return names
  }

  async #ask(id: number): Promise<string> {
    const database = this.#path.endsWith('group') ? 'group' : 'passwd'
    try {
      const { stdout } = await run('getent', [database, String(id)], { timeout: 2_000 })
      return stdout.split(':')[0] || String(id)
    } catch {
      return String(id)
    }
  }
}

/** Creates a directory and those above it. Retries if somebody removes one of the still empty directories meanwhile. */
async function makeAll(path: string): Promise<string | undefined> {
  for (let tries = 1; ; tries++) {
    try {
      return await mkdir(path, { recursive: true })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT' || tries === MAX_TRIES) throw error
    }
  }
}

async function unlessMissing<T>(looking: Promise<T>): Promise<T | undefined> {
  try {
    return await looking
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENOTDIR' || code === 'ELOOP') return undefined
    throw error
  }
}
