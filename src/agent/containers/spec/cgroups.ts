// Control groups of containers, as isolators see them.

/** The group of one container under one controller. Names of files depend on the version of control groups. */
export interface Cgroup {
  write(file: string, value: string): void
  read(file: string): string
  /** As `read`, for a file that is read repeatedly: the file is kept open as long as the container lives. */
  measure(file: string): string
}

export interface Cgroups {
  readonly version: 1 | 2
  has(controller: string): boolean
  of(containerId: string, controller: string): Cgroup
}

/** Which devices containers may use, as entries of the form `c 1:3 rwm`. */
export interface DeviceLists {
  /** Controllers that the lists need. */
  readonly controllers: readonly string[]
  /** Sets the only devices that a container may use. Called before the container starts. */
  begin(containerId: string, entries: readonly string[]): void
  change(containerId: string, more: readonly string[], fewer: readonly string[]): void
  /** The container's list, which an earlier agent may have made. */
  allowed(containerId: string): readonly string[]
}

/** The value of a key in a text with lines of the form `key value`; undefined if there is no such line. */
export function keyed(text: string, key: string): number | undefined {
  for (const line of text.split('\n')) {
    if (line.startsWith(key) && line[key.length] === ' ') return Number(line.slice(key.length + 1))
  }
  return undefined
}
