// /v2/groups: apps by groups, changed and shown together.

import { type HttpRequest, type HttpResponse, json, methodNotAllowed } from '../../actors/http.ts'
import { isWithin } from '../definition/ids.ts'
import { showApp } from '../definition/show.ts'
import type { Service } from '../state/context.ts'
import type { App } from '../model/app.ts'
import { addGroup, patchGroup, putGroup, removeGroup } from '../tree/groups.ts'
import { affected, plan } from '../tree/plan.ts'
import { showGroup } from '../tree/show.ts'
import type { Terms } from '../tree/terms.ts'
import { answer, bodyOf, deployed, isSet, notFound, strictly } from './answers.ts'
import { embedded, showWhole } from './show.ts'

/** Values of `embed` that choose lists of a group. Without any of them, all lists are shown. */
const LISTS = new Set(['group.apps', 'group.groups', 'group.pods'])

/** `rest`: the path after `/v2/groups`. */
export async function groups(
  service: Service,
  request: HttpRequest,
  rest: string,
): Promise<HttpResponse> {
  const segments = rest.split('/').filter(segment => segment !== '')
  const [last, beforeLast] = segments.toReversed()
  if (last === 'versions') return versions(service, request, segments.slice(0, -1))
  if (beforeLast === 'versions') return versions(service, request, segments.slice(0, -2), last)
  // A group may be called `apps`. Only a GET without a slash at its end means the list of apps.
  const onlyApps = request.method === 'GET' && last === 'apps' && !rest.endsWith('/')
  const id = `/${(onlyApps ? segments.slice(0, -1) : segments).join('/')}`
  const { books } = service
  const force = isSet(request, 'force')
  switch (request.method) {
    case 'GET': {
      const embed = embedded(request.query)
      const show = (app: App) => showWhole(service, app, embed)
      const lists = request.query.getAll('embed').filter(name => LISTS.has(name))
      const has = (list: string): boolean => lists.length === 0 || lists.includes(list)
      const parts = { apps: has('group.apps'), groups: has('group.groups') }
      const group = showGroup(books.tree, id, { show, ...parts })
      if (!group) return notFound(`Group '${id}'`)
      if (!onlyApps) return json(group)
      return json([...books.tree.apps.values()].filter(app => isWithin(app.id, id)).map(show))
    }
    case 'POST': {
      const body = bodyOf(request)
      const begun = await service.change(
        terms => addGroup(books.tree, id, body, strictly(request, terms)),
        force,
      )
      return deployed(begun, { status: 201 })
    }
    case 'PUT': {
      const body = bodyOf(request)
      if (isSet(request, 'dryRun')) return dryRun(service, id, body)
      return deployed(
        await service.change(
          terms => putGroup(books.tree, id, body, strictly(request, terms)),
          force,
        ),
      )
    }
    case 'PATCH': {
      const body = bodyOf(request)
      const patch = (terms: Terms) => patchGroup(books.tree, id, body, strictly(request, terms))
      return deployed(await service.change(patch, force))
    }
    case 'DELETE': {
      if (!books.tree.groups.has(id)) return notFound(`Group '${id}'`)
      return deployed(await service.change(terms => removeGroup(books.tree, id, terms), force))
    }
    default:
      return methodNotAllowed(['GET', 'POST', 'PUT', 'PATCH', 'DELETE'], request.method)
  }
}

/** The steps that a deployment would have, and the apps that it would change as they would be. */
async function dryRun(service: Service, id: string, body: unknown): Promise<HttpResponse> {
  const { books } = service
  const { tree, warnings } = await service.attempt(terms => putGroup(books.tree, id, body, terms))
  const steps = plan(books.tree, tree).map(actions => ({ actions }))
  const { after } = affected(books.tree, tree)
  const apps = Object.values(after).flatMap(app => (app ? [showApp(app)] : []))
  return answer(200, { steps, apps, warnings })
}

function versions(
  { books }: Service,
  { method }: HttpRequest,
  segments: readonly string[],
  version?: string,
): HttpResponse {
  if (method !== 'GET') return methodNotAllowed(['GET'], method)
  if (version === undefined) return json(books.treeVersions)
  const tree = books.pastTree(version)
  const group = tree && showGroup(tree, `/${segments.join('/')}`)
  return group ? json(group) : notFound(`Version '${version}'`)
}
