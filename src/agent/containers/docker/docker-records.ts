// Records of Docker containers in the runtime directory, for the guard and the next agent process.
//
//   <runtime_dir>/docker/<token>/
//   ├── command                 the docker command and its options, one word a line
//   ├── config.json             --docker_config
//   ├── containers/<id>         exists from before the container is created until it has exited
//   └── environments/<id>       the container's environment, until the container is created

import { rmSync, writeFileSync } from 'node:fs'
import { makeDirectories } from '../../machine/disk/make-directories.ts'

const OWNER_ONLY = 0o600

export class DockerRecords {
  readonly #dir: string

  constructor(runtimeDir: string, token: string) {
    this.#dir = `${runtimeDir}/docker/${token}`
    makeDirectories(`${this.#dir}/containers`)
    makeDirectories(`${this.#dir}/environments`)
  }

  /** Directory of the docker command's `config.json`. */
  get configDir(): string {
    return this.#dir
  }

  command(words: readonly string[]): void {
    writeFileSync(`${this.#dir}/command`, words.map(word => `${word}\n`).join(''))
  }

  config(config: Readonly<Record<string, unknown>>): void {
    const path = `${this.#dir}/config.json`
    rmSync(path, { force: true })
    writeFileSync(path, JSON.stringify(config), { mode: OWNER_ONLY })
  }

  add(id: string): void {
    writeFileSync(`${this.#dir}/containers/${id}`, '')
  }

  remove(id: string): void {
    rmSync(`${this.#dir}/containers/${id}`, { force: true })
    this.removeEnvironment(id)
  }

  envPath(id: string): string {
    return `${this.#dir}/environments/${id}`
  }

  writeEnvironment(id: string, text: string): void {
    writeFileSync(this.envPath(id), text, { mode: OWNER_ONLY })
  }

  removeEnvironment(id: string): void {
    rmSync(this.envPath(id), { force: true })
  }
}
