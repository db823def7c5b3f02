// Renders the view that the URL selects.

import type { Overview as OverviewData } from '../../../messages/list.ts'
import { AgentPage } from './agent-page.tsx'
import { AgentTables } from '../components/agent-table.tsx'
import { FrameworkPage } from './framework-page.tsx'
import { FrameworkTables } from '../components/framework-table.tsx'
import { leaderAddress } from '../components/header.tsx'
import { ReservationsPage } from './reservations-page.tsx'
import { MaintenancePage } from './maintenance-page.tsx'
import { MastersPage } from './masters-page.tsx'
import { OfferTable } from './offers-page.tsx'
import { Overview } from './overview.tsx'
import { HistoryView } from './history-view.tsx'
import { RolePage, RolesPage } from './roles-page.tsx'
import type { Route } from '../data/routes.ts'
import { TaskPage } from './task-page.tsx'
import type { BrowserEnv } from '../data/browser-env.ts'

export interface ViewProps {
  readonly route: Route
  readonly overview: OverviewData
  readonly env: BrowserEnv
  readonly host: string
}

export function View({ route, overview, env, host }: ViewProps) {
  const { past, resources } = overview
  if (past) return <HistoryView route={route} overview={overview} past={past} />
  const address = leaderAddress(overview, host)
  switch (route.page) {
    case 'overview':
      return <Overview overview={overview} address={address} />
    case 'frameworks':
      return <FrameworkTables total={resources.total} address={address} />
    case 'framework':
      return <FrameworkPage key={route.frameworkId} env={env} frameworkId={route.frameworkId} />
    case 'agents':
      return (
        <>
          <h1 class="visually-hidden">Agents</h1>
          <AgentTables address={address} />
        </>
      )
    case 'agent':
      return <AgentPage key={route.agentId} agentId={route.agentId} env={env} />
    case 'offers':
      return <OfferTable overview={overview} />
    case 'roles':
      return <RolesPage total={resources.total} />
    case 'role':
      return <RolePage key={route.name} name={route.name} />
    case 'maintenance':
      return <MaintenancePage />
    case 'reservations':
      return <ReservationsPage env={env} />
    case 'masters':
      return <MastersPage env={env} />
    case 'task':
      return <TaskPage route={route} env={env} />
    case 'unknown':
      return (
        <p class="empty">
          Page “{route.hash}” was not found. <a href="#/">Back to the overview</a>
        </p>
      )
  }
}
