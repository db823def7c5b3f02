// The title of the browser's window: the view first, since tabs are narrow, then the cluster. Pure.

import type { Overview } from '../../../messages/list.ts'
import { shortId } from './format.ts'
import { defaultSandbox, type Route } from './routes.ts'

export function titleOf(route: Route, overview: Overview | undefined, host: string): string {
  const { past, cluster } = overview ?? {}
  const where = past ? `Past, position ${past.position}` : overview && (cluster ?? host)
  return [viewName(route), where, 'Mesos'].filter(Boolean).join(' · ')
}

function viewName(route: Route): string {
  switch (route.page) {
    case 'overview':
      return ''
    case 'unknown':
      return 'Page not found'
    case 'task': {
      const { sandbox, taskId } = route
      if (sandbox === defaultSandbox) return `Task ${shortId(taskId)}`
      return `${sandbox.path || 'Files'} of task ${shortId(taskId)}`
    }
    case 'agent':
      return `Agent ${shortId(route.agentId)}`
    case 'framework':
      return `Framework ${shortId(route.frameworkId)}`
    case 'role':
      return `Role ${route.name}`
    default:
      return route.page.charAt(0).toUpperCase() + route.page.slice(1)
  }
}
