// /v2/deployments: running deployments.

import { type HttpRequest, type HttpResponse, json, methodNotAllowed } from '../../actors/http.ts'
import { rollBack, stopDeployment } from '../deployment/deployments.ts'
import type { ServiceContext } from '../state/context.ts'
import { jsonResponse, deploymentResponse, isSet, notFound } from './responses.ts'
import { showDeployment } from './show.ts'
import { committed } from './submit.ts'

export async function deployments(
  service: ServiceContext,
  request: HttpRequest,
  rest: string,
): Promise<HttpResponse> {
  const id = rest.replaceAll('/', '')
  const { method } = request
  if (id === '') {
    if (method !== 'GET') return methodNotAllowed(['GET'], method)
    const running = [...service.state.deployments.values()]
    return json(running.map(deployment => showDeployment(service, deployment)))
  }
  if (method !== 'DELETE') return methodNotAllowed(['DELETE'], method)
  const deployment = service.state.deployments.get(id)
  if (!deployment) return notFound(`Deployment '${id}'`)
  if (!isSet(request, 'force'))
    return deploymentResponse(await committed(service, rollBack(service, deployment)))
  await committed(service, { events: stopDeployment(service, deployment, 'stopped by request') })
  return { ...jsonResponse(202, {}), body: '' }
}
