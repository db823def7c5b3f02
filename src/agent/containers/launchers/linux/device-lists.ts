// Which devices containers may use: lists in the files of cgroups v1, and programs (device-program.ts) where there is only v2.

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { execFileSync } from 'node:child_process'
import { tmpdir } from 'node:os'
import { dirname } from 'node:path'
import type { Cgroups, DeviceLists } from '../../spec/cgroups.ts'
import { deviceProgram } from './device-program.ts'

/** Device lists through the devices controller of v1. A new cgroup inherits its parent's list. */
export class DeviceFiles implements DeviceLists {
  readonly controllers = ['devices']
  readonly #cgroups: Cgroups

  constructor(cgroups: Cgroups) {
    this.#cgroups = cgroups
  }

  async begin(containerId: string, entries: readonly string[]): Promise<void> {
    await this.#cgroups.of(containerId, 'devices').write('devices.deny', 'a')
    await this.change(containerId, entries, [])
  }

  async change(
    containerId: string,
    more: readonly string[],
    fewer: readonly string[],
  ): Promise<void> {
    const group = this.#cgroups.of(containerId, 'devices')
    for (const entry of more) await group.write('devices.allow', entry)
    for (const entry of fewer) await group.write('devices.deny', entry)
  }

  async allowed(containerId: string): Promise<readonly string[]> {
    return (await this.#cgroups.of(containerId, 'devices').read('devices.list')).trim().split('\n')
  }
}

export interface DeviceProgramsOptions {
  /** Path of bpftool(8). */
  readonly bpftool: string
  /** The directory of a container's cgroup. */
  readonly groupOf: (containerId: string) => string
  /** The file that remembers a container's list: the kernel has only the program that was made of it. */
  readonly recordOf: (containerId: string) => string
}

/** Where bpftool pins a loaded program until the program is attached to a cgroup. */
const PINS = '/sys/fs/bpf'

/** Device lists for v2. All programs of a cgroup and of its ancestors must allow an access, so a nested container never gets more than its parent. */
export class DevicePrograms implements DeviceLists {
  readonly controllers: readonly string[] = []
  readonly #o: DeviceProgramsOptions

  constructor(options: DeviceProgramsOptions) {
    this.#o = options
  }

  begin(containerId: string, entries: readonly string[]): void {
    this.#attach(containerId, entries)
  }

  /** The new program is attached before the old one is detached, so the container is never without a program. */
  change(containerId: string, more: readonly string[], fewer: readonly string[]): void {
    const group = this.#o.groupOf(containerId)
    const before = JSON.parse(this.#run('--json', 'cgroup', 'show', group) || '[]') as {
      readonly id: number
      readonly attach_type: string
    }[]
    const kept = this.allowed(containerId).filter(entry => !fewer.includes(entry))
    this.#attach(containerId, [...kept, ...more])
    for (const { id } of before.filter(each => /device/.test(each.attach_type))) {
      this.#run('cgroup', 'detach', group, 'device', 'id', String(id))
    }
  }

  allowed(containerId: string): readonly string[] {
    return readFileSync(this.#o.recordOf(containerId), 'utf8').split('\n')
  }

  #attach(containerId: string, entries: readonly string[]): void {
    const record = this.#o.recordOf(containerId)
    // The trial container of the agent's start (preflight.ts) has no directory for records.
    if (existsSync(dirname(record))) writeFileSync(record, entries.join('\n'))
    const directory = mkdtempSync(`${tmpdir()}/mesos-devices-`)
    const pin = `${PINS}/${directory.slice(directory.lastIndexOf('/') + 1)}`
    try {
      writeFileSync(`${directory}/program`, deviceProgram(entries))
      this.#run('prog', 'load', `${directory}/program`, pin, 'type', 'cgroup/dev')
      const group = this.#o.groupOf(containerId)
      this.#run('cgroup', 'attach', group, 'device', 'pinned', pin, 'multi')
    } finally {
      rmSync(pin, { force: true })
      rmSync(directory, { recursive: true })
    }
  }

  #run(...words: readonly string[]): string {
    return execFileSync(this.#o.bpftool, words, {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
    })
  }
}
