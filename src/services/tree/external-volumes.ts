// External volumes have names in a store outside of the cluster, so two apps with the same name
// would write to the same volume.

import type { App } from '../model/app.ts'

interface Name {
  readonly name: string
  readonly isShared: boolean
}

const namesOf = ({ container }: App): readonly Name[] =>
  (container?.volumes ?? []).flatMap(volume =>
    'external' in volume && volume.external.name !== undefined
      ? { name: volume.external.name, isShared: volume.external.shared === true }
      : [],
  )

/** Reports an external volume that another app already uses, unless both share it. */
export function externalVolumeProblem(
  app: App,
  apps: ReadonlyMap<string, App>,
): string | undefined {
  const own = new Map(namesOf(app).map(volume => [volume.name, volume]))
  if (own.size === 0) return undefined
  for (const other of apps.values()) {
    if (other.id === app.id) continue
    for (const { name, isShared } of namesOf(other)) {
      const volume = own.get(name)
      if (!volume || (volume.isShared && isShared)) continue
      return `must not use the external volume "${name}", which ${other.id} uses, unless both set "shared": true`
    }
  }
  return undefined
}
