// How long a killed instance keeps serving, so that load balancers can remove it first.

import { type App, numericLabel } from '../model/app.ts'
import type { Defaults } from '../state/settings.ts'

/** In whole seconds. The label overrides `--shutdown_delay`. */
const LABEL = 'MARATHON_SHUTDOWN_DELAY_SECONDS'

/** In milliseconds. An app without ports has no clients that find it by name. */
export function shutdownDelayMs(app: App, { shutdownDelayMs: usualMs = 0 }: Defaults): number {
  const ports = app.portDefinitions ?? app.container?.portMappings ?? []
  if (ports.length === 0) return 0
  const own = numericLabel(app, LABEL)
  return own === undefined ? usualMs : own * 1000
}
