// The roles for which a framework wants no offers at present. Every subscription contains them, and the master refuses a
// subscription with a role that the framework does not have. So such a role is refused here already.

import { UserError } from '../base/errors.ts'

export class SuppressedRoles {
  readonly #own: () => readonly string[]
  readonly #roles = new Set<string>()

  constructor(own: () => readonly string[]) {
    this.#own = own
  }

  get list(): string[] {
    return [...this.#roles]
  }

  /** Suppresses these roles, or all if none is named. Throws a `UserError` for a role that the framework does not have. */
  add(roles: readonly string[]): void {
    this.#check(roles)
    for (const role of roles.length > 0 ? roles : this.#own()) this.#roles.add(role)
  }

  /** Ends suppression of these roles, or of all. Throws as `add` does. */
  delete(roles: readonly string[]): void {
    this.#check(roles)
    for (const role of roles.length > 0 ? roles : this.list) this.#roles.delete(role)
  }

  /** To be called when the framework's roles have changed: removes those that it has given up. */
  refresh(): void {
    const own = this.#own()
    for (const role of this.#roles) if (!own.includes(role)) this.#roles.delete(role)
  }

  #check(roles: readonly string[]): void {
    const own = this.#own()
    const foreign = roles.find(role => !own.includes(role))
    if (foreign === undefined) return
    throw new UserError('invalid_value', `'${foreign}' is not a role of this framework.`, {
      hint: `Its roles are ${own.join(', ')}.`,
    })
  }
}
