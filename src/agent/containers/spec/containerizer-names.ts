// The names that `--containerizers` takes.

const CONTAINERIZERS = ['docker', 'mesos'] as const
export type ContainerizerName = (typeof CONTAINERIZERS)[number]

/** Parses a comma-separated list of names; returns an error message if the list is invalid. */
export function parseContainerizers(text: string): ReadonlySet<ContainerizerName> | string {
  const names = new Set<ContainerizerName>()
  for (const part of text.split(',')) {
    const name = CONTAINERIZERS.find(known => known === part.trim())
    if (!name)
      return `unknown containerizer '${part.trim()}'; use one of ${CONTAINERIZERS.join(', ')}`
    names.add(name)
  }
  return names
}

/** As `parseContainerizers`, for a text that was checked when the flags were read. */
export function containerizersOf(text: string): ReadonlySet<ContainerizerName> {
  const parsed = parseContainerizers(text)
  return typeof parsed === 'string' ? new Set() : parsed
}
