// The cgroups of containers, as isolators see them.

/**
 * One container's cgroup under one controller. File names depend on the cgroup version. Concurrent
 * reads are batched, also across containers.
 */
export interface Cgroup {
  write(file: string, value: string): Promise<void>
  read(file: string): Promise<string>
}

export interface Cgroups {
  readonly version: 1 | 2
  of(containerId: string, controller: string): Cgroup
}

/** Which devices containers may use, as entries of the form `c 1:3 rwm`. */
export interface DeviceLists {
  /** Controllers that the lists need. */
  readonly controllers: readonly string[]
  /** Sets the only devices that a container may use. Called before the container starts. */
  begin(containerId: string, entries: readonly string[]): void | Promise<void>
  change(
    containerId: string,
    more: readonly string[],
    fewer: readonly string[],
  ): void | Promise<void>
  /** The container's list, which a previous agent process may have made. */
  allowed(containerId: string): readonly string[] | Promise<readonly string[]>
}

/** The value of a key in a text with lines of the form `key value`; undefined if there is no such line. */
export function keyedValue(text: string, key: string): number | undefined {
  for (const line of text.split('\n')) {
    if (line.startsWith(key) && line[key.length] === ' ') return Number(line.slice(key.length + 1))
  }
  return undefined
}
