// /v2/deployments: changes that are under way.

import { type HttpRequest, type HttpResponse, json, methodNotAllowed } from '../../actors/http.ts'
import type { Service } from '../state/context.ts'
import { answer, deployed, isSet, notFound } from './answers.ts'
import { showDeployment } from './show.ts'

export async function deployments(
  service: Service,
  request: HttpRequest,
  rest: string,
): Promise<HttpResponse> {
  const id = rest.replaceAll('/', '')
  const { method } = request
  if (id === '') {
    if (method !== 'GET') return methodNotAllowed(['GET'], method)
    const running = [...service.books.deployments.values()]
    return json(running.map(deployment => showDeployment(service, deployment)))
  }
  if (method !== 'DELETE') return methodNotAllowed(['DELETE'], method)
  const cancelled = await service.cancel(id, isSet(request, 'force'))
  if (!cancelled) return notFound(`Deployment '${id}'`)
  return cancelled.begun ? deployed(cancelled.begun) : { ...answer(202, {}), body: '' }
}
