// The files of sandboxes: the agent makes directories, and shows files to users. A real disk is in system-sandbox-files.ts, one in memory
// in the simulator. All paths are absolute.

export type FileKind = 'file' | 'directory' | 'other'

/** The result of stat(2); for a symbolic link that leads nowhere, that of lstat(2). */
export interface FileStatus {
  readonly kind: FileKind
  readonly sizeBytes: number
  /** `st_mode`: bits for type and permissions. */
  readonly mode: number
  readonly nlink: number
  readonly mtimeMs: number
  /** Names, or numbers as text if the host has no name for them. */
  readonly user: string
  readonly group: string
}

/** Unless its comment says otherwise, a method rejects with the system's error (`code` is `EACCES`, `ENOSPC` …). */
export interface SandboxFiles {
  /** Creates a directory and all missing ones above it. The last one gets exactly `mode`, unless it exists already. */
  makeDirectory(path: string, mode: number): Promise<void>
  /** Creates the symbolic link `path`, or repoints it to `target`, atomically. */
  linkLatest(path: string, target: string): Promise<void>
  /** The path with all symbolic links followed; undefined if nothing is there. */
  resolve(path: string): Promise<string | undefined>
  /** Undefined if nothing is there. */
  status(path: string): Promise<FileStatus | undefined>
  /** The names in a directory, sorted. */
  list(path: string): Promise<string[]>
  /**
   * Reads `length` bytes from `offset`, or fewer at the end of the file. `path` must be a result of `resolve`. Rejects with `ENOENT` if a
   * symbolic link has replaced a part of it since then.
   */
  read(path: string, offset: number, length: number): Promise<Uint8Array>
}

/** Adds and removes files that the agent shows. Both methods may be called at any time; they take effect in turns of the actor. */
export interface FileAttachments {
  /** Shows the file or directory `path` as `name`. Both are absolute. If the name is in use, it now leads to `path`. */
  attach(path: string, name: string): void
  detach(name: string): void
}
