// Removes a framework at an operator's request.

import { FRAMEWORK_REMOVED } from '../../messages/scheduler-api.ts'
import type { MasterContext } from '../state/context.ts'
import { removeFramework } from '../frameworks/frameworks.ts'
import { type OperatorResult, DONE, invalid } from './result.ts'

export function teardown(m: MasterContext, frameworkId: string): OperatorResult {
  const framework = m.state.frameworks.get(frameworkId)
  if (!framework) return invalid('No framework found with specified ID')
  m.log.info({ framework_id: frameworkId }, 'framework teardown requested by an operator')
  // An HTTP scheduler sees its stream end. A scheduler that is an actor has no stream, so it gets an error.
  if (framework.scheduler?.pid !== undefined) {
    m.sendToFramework(framework, { type: 'ERROR', error: { message: FRAMEWORK_REMOVED } })
  }
  removeFramework(m, framework)
  return DONE
}
