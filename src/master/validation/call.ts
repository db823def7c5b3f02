// Validates the rules for a scheduler's call that its schema cannot express. The texts are those of Mesos. Pure.

import { fromBase64 } from '../../base/base64.ts'
import type { Call } from '../../messages/scheduler-api.ts'

/**
 * Why a call cannot be served, whatever the state of the cluster is; undefined if it can. `principal`: the authenticated principal.
 */
export function validateCall(call: Call, principal: string | undefined): string | undefined {
  const id = call.framework_id?.value
  if (call.type === 'SUBSCRIBE') {
    const info = call.subscribe.framework_info
    if ((info.id?.value ?? '') !== (id ?? '')) {
      return "'framework_id' differs from 'subscribe.framework_info.id'"
    }
    if (principal === undefined || info.principal === undefined) return undefined
    return principal === info.principal ? undefined : foreignPrincipal(principal, info.principal)
  }
  if (id === undefined) return "Expecting 'framework_id' to be present"
  switch (call.type) {
    case 'ACKNOWLEDGE':
      return validateUuid(call.acknowledge.uuid)
    case 'ACKNOWLEDGE_OPERATION_STATUS': {
      const { uuid, agent_id } = call.acknowledge_operation_status
      return validateUuid(uuid) ?? (agent_id ? undefined : "Expecting 'agent_id' to be present")
    }
    case 'UPDATE_FRAMEWORK':
      return call.update_framework.framework_info.id?.value === id
        ? undefined
        : "'framework_id' differs from 'update_framework.framework_info.id'"
    default:
      return undefined
  }
}

export function foreignPrincipal(principal: string, of = ''): string {
  return `Authenticated principal '${principal}' does not match principal '${of}' set in \`FrameworkInfo\``
}

/** As in Mesos, the version of the UUID must be one that RFC 4122 defines. So 16 zero bytes are no UUID. */
function validateUuid(base64: string): string | undefined {
  const bytes = fromBase64(base64)
  const version = (bytes?.[6] ?? 0) >> 4
  return bytes?.length === 16 && version >= 1 && version <= 5 ? undefined : 'Not a valid UUID'
}
