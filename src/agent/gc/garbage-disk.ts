// The disk, as the collector of old sandboxes uses it.

export interface Garbage {
  readonly path: string
  /** How long ago the directory was changed last, by the clock of its file system. */
  readonly ageMs: number
}

export interface GarbageDisk {
  /** Directories that previous agent processes may have left: sandboxes, and checkpoints of agents that no longer exist. */
  find(): Promise<readonly Garbage[]>
  /** Part of the disk that is used, 0 to 1. */
  used(): Promise<number>
  /** Removes a directory, and the directories above it that are empty then. Follows no links and enters no other mounts. */
  remove(path: string): Promise<void>
}
