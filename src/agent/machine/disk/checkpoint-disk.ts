// The disk that checkpoints are written to: a real one in system-checkpoint-disk.ts, and one in memory in the simulator. All paths are
// absolute.

export interface CheckpointDisk {
  /**
   * Makes or replaces a file in one step: a reader finds the old text or the new one. Missing directories above it are made. `durable`: the
   * file also outlives a loss of power.
   */
  write(path: string, text: string, options?: { readonly durable?: boolean }): Promise<void>
  /**
   * Writes at a position of a file. The file is made if it is missing; its directory must exist. `cut`: the file is cut off at the
   * position first.
   */
  writeAt(path: string, at: number, text: string, cut: boolean): Promise<void>
  /** The text of a file; undefined if there is none. */
  read(path: string): Promise<string | undefined>
  /** The names in a directory; empty if there is not a directory. */
  list(path: string): Promise<readonly string[]>
  /** Removes a file, or a directory with its contents, in one step: a reader never finds half of it. Does nothing if it is missing. */
  remove(path: string): Promise<void>
  /** Creates the symbolic link `path`, or repoints it to `target`, atomically. */
  link(path: string, target: string): Promise<void>
  /** The target of a symbolic link; undefined if there is none. */
  readLink(path: string): Promise<string | undefined>
}
