// Which containers use which persistent volumes. A volume is owned by the account of the container that uses it. A shared volume is owned
// by the first container's account, as in Mesos.

import type { Account } from '../../machine/accounts.ts'
import type { VolumeAccess } from '../../machine/volume-access.ts'
import { normal } from './mount.ts'
import type { PersistentVolume } from './persistent-volumes.ts'
import type { LaunchSpec } from './processes.ts'
import { refused } from './volumes.ts'

/** How containers see their volumes: by mounts of their own, or by links in their sandboxes. */
export type Sight = 'mounts' | 'links'

export class VolumeUse {
  readonly #access: VolumeAccess
  /** Ids of containers, by the path of the volume that they use. */
  readonly #users = new Map<string, Set<string>>()

  constructor(access: VolumeAccess) {
    this.#access = access
  }

  /**
   * To be called before the sandbox is given to the container's account. Throws a `UserError` if a volume cannot be used; then `end` has to
   * be called as well.
   */
  begin(spec: LaunchSpec, account: Account | undefined, sight: Sight): void {
    const { containerId, cwd, volumes = [], parent } = spec
    for (const volume of [...volumes, ...(parent?.volumes ?? [])]) {
      this.#access.find(volume)
      if (account && !this.#users.has(volume.path)) this.#access.give(volume.path, account)
      this.#add(containerId, volume)
    }
    if (sight === 'links') for (const volume of volumes) this.#link(cwd, volume, account)
  }

  #link(sandbox: string, volume: PersistentVolume, account: Account | undefined): void {
    const { id, path, containerPath, isReadOnly } = volume
    const needs = (what: string): Error =>
      refused(`the persistent volume '${id}' is to be ${what}, which needs '--launcher=linux'`)
    if (isReadOnly) throw needs('read-only')
    if (containerPath.startsWith('/')) throw needs(`at '${containerPath}'`)
    this.#access.link(sandbox, normal(containerPath), path, account)
  }

  /**
   * Links volumes into the sandbox of a running container. `sandbox` is undefined if the container has its own root file system, where such
   * links cannot reach the machine. Throws a `UserError` if a volume cannot be added.
   */
  add(
    containerId: string,
    volumes: readonly PersistentVolume[],
    sandbox: string | undefined,
    owner?: Account,
  ): void {
    for (const volume of volumes) {
      if (this.#users.get(volume.path)?.has(containerId)) continue
      const { id, path, containerPath, isReadOnly } = volume
      if (sandbox === undefined || isReadOnly || containerPath.includes('/')) {
        throw refused(
          `its executor runs already, and cannot see the persistent volume '${id}' any more: only the first tasks of an executor may have volumes that are read-only, in directories, or in a root file system of its own`,
        )
      }
      this.use(containerId, [volume], owner)
      this.#access.link(sandbox, containerPath, path, owner)
    }
  }

  /** Notes that a running container uses these volumes, which it is going to mount. */
  use(containerId: string, volumes: readonly PersistentVolume[], owner?: Account): void {
    for (const volume of volumes) {
      this.#access.find(volume)
      if (owner && !this.#users.has(volume.path)) this.#access.give(volume.path, owner)
      this.#add(containerId, volume)
    }
  }

  /** Registers the volumes of a container that an earlier agent started. */
  goOn(containerId: string, volumes: readonly PersistentVolume[] = []): void {
    for (const volume of volumes) this.#add(containerId, volume)
  }

  #add(containerId: string, { path }: PersistentVolume): void {
    const users = this.#users.get(path) ?? new Set()
    this.#users.set(path, users.add(containerId))
  }

  /** Releases the volumes of a container that has ended or never started. */
  end(containerId: string): void {
    for (const [path, users] of this.#users) {
      if (users.delete(containerId) && users.size === 0) this.#users.delete(path)
    }
  }
}
