// The persistent volumes of a simulated machine. Each keeps the names of the tasks that have written to it, so that lost data and data in the
// wrong hands are found.

import { isWholeDisk, roleOf, volumePath } from '../agent/machine/disk/volume-paths.ts'
import type { VolumeFiles } from '../agent/machine/disk/volume-files.ts'
import { isWithinRole } from '../resources/roles.ts'
import type { Resource } from '../messages/resource.ts'

interface Data {
  readonly role: string
  readonly writers: string[]
}

export class VirtualVolumes implements VolumeFiles {
  readonly #workDir: string
  readonly #data = new Map<string, Data>()
  /** Called with each violation, such as lost data. */
  onProblem: (text: string) => void = () => {}
  /** Called after the directory of a volume was created or removed. */
  onChange: (path: string, change: 'created' | 'removed') => void = () => {}

  constructor(workDir: string) {
    this.#workDir = workDir
  }

  /** The directories of all volumes. */
  get paths(): readonly string[] {
    return [...this.#data.keys()]
  }

  /** The tasks that have written to the volume at `path`, in order. */
  writersOf(path: string): readonly string[] {
    return this.#data.get(path)?.writers ?? []
  }

  make(volume: Resource): Promise<void> {
    const path = volumePath(this.#workDir, volume)
    const { writers = [] } = this.#data.get(path) ?? {}
    if (writers.length > 0) {
      this.onProblem(`the new volume ${path} has data of ${writers.join()}`)
    }
    this.#data.set(path, { role: roleOf(volume)!, writers: [] })
    this.onChange(path, 'created')
    return Promise.resolve()
  }

  remove(volume: Resource): Promise<void> {
    const path = volumePath(this.#workDir, volume)
    if (this.#data.delete(path)) this.onChange(path, 'removed')
    return Promise.resolve()
  }

  find(volume: Resource): void {
    const path = volumePath(this.#workDir, volume)
    if (!this.#data.has(path)) this.onProblem(`the data of ${path} is lost`)
    else if (isWholeDisk(volume) && this.#data.get(path)!.role !== roleOf(volume)) {
      this.onProblem(`${path} has data of role ${this.#data.get(path)!.role}`)
    }
  }

  /** Records that a task of this role starts to use the data at `path`. */
  use(path: string, role: string, task: string): void {
    const data = this.#data.get(path)
    if (!data) return this.onProblem(`${task} of role ${role} finds no data in ${path}`)
    if (!isWithinRole(role, data.role)) {
      this.onProblem(`${task} of role ${role} sees the data of role ${data.role} in ${path}`)
    }
    data.writers.push(task)
  }
}
