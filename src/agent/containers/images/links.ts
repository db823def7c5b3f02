// Follows symbolic links of an archive without a file system, so that tar(1) gets names that lead through no link.

/** Maximum number of symbolic links that are followed for one path, as in Linux. */
const MAX_HOPS = 40

/** Why a name cannot be followed. `link` is the link at which that became clear. */
export interface UnresolvedLink {
  readonly link: string
}

export class Links {
  readonly #targets = new Map<string, string>()

  set(path: string, target: string): void {
    this.#targets.set(path, target)
  }

  get(path: string): string | undefined {
    return this.#targets.get(path)
  }

  delete(path: string): void {
    this.#targets.delete(path)
  }

  /**
   * Returns the same path without links and dots. With `stays` 'in root' there is nothing above the root, as in a file system: `/..` is
   * `/`. With 'below', an absolute link or a link that leads above the root yields `UnresolvedLink`.
   */
  follow(path: string, stays: 'in root' | 'below'): string | UnresolvedLink {
    const left = path.split('/').toReversed()
    const resolved = ['']
    let link = ''
    let hops = 0
    while (left.length > 0) {
      const part = left.pop()!
      if (part === '' || part === '.') continue
      if (part === '..') {
        if (resolved.length > 1) resolved.pop()
        else if (stays === 'below') return { link }
        continue
      }
      const candidate = resolved.length === 1 ? part : `${resolved.at(-1)}/${part}`
      const target = this.#targets.get(candidate)
      if (target === undefined) {
        resolved.push(candidate)
        continue
      }
      link = candidate
      if (++hops > MAX_HOPS) return { link }
      if (target.startsWith('/')) {
        if (stays === 'below') return { link }
        resolved.length = 1
      }
      left.push(...target.split('/').toReversed())
    }
    return resolved.at(-1)!
  }
}
