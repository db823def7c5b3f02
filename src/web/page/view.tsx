// Renders the view that the URL selects.

import type { Overview as Facts } from '../../messages/list.ts'
import { AgentPage } from './agent-page.tsx'
import { AgentTables } from './agent-table.tsx'
import { FrameworkPage } from './framework-page.tsx'
import { FrameworkTables } from './framework-table.tsx'
import { leaderAddress } from './header.tsx'
import { HoldingsPage } from './holdings-page.tsx'
import { MaintenancePage } from './maintenance-page.tsx'
import { MastersPage } from './masters-page.tsx'
import { OfferTable } from './offer-table.tsx'
import { Overview } from './overview.tsx'
import { PastView } from './past-view.tsx'
import { RolePage, RolesPage } from './roles-page.tsx'
import type { Route } from './routes.ts'
import { TaskPage } from './task-page.tsx'
import type { World } from './world.ts'

export interface ViewProps {
  readonly route: Route
  readonly overview: Facts
  readonly world: World
  readonly host: string
}

export function View({ route, overview, world, host }: ViewProps) {
  const { past, resources } = overview
  if (past) return <PastView route={route} overview={overview} past={past} />
  const address = leaderAddress(overview, host)
  switch (route.page) {
    case 'overview':
      return <Overview overview={overview} address={address} />
    case 'frameworks':
      return <FrameworkTables total={resources.total} address={address} />
    case 'framework':
      return <FrameworkPage key={route.frameworkId} world={world} frameworkId={route.frameworkId} />
    case 'agents':
      return (
        <>
          <h1 class="visually-hidden">Agents</h1>
          <AgentTables address={address} />
        </>
      )
    case 'agent':
      return <AgentPage key={route.agentId} agentId={route.agentId} world={world} />
    case 'offers':
      return <OfferTable overview={overview} />
    case 'roles':
      return <RolesPage total={resources.total} />
    case 'role':
      return <RolePage key={route.name} name={route.name} />
    case 'maintenance':
      return <MaintenancePage />
    case 'reservations':
      return <HoldingsPage world={world} />
    case 'masters':
      return <MastersPage world={world} />
    case 'task':
      return <TaskPage route={route} world={world} />
    case 'unknown':
      return (
        <p class="empty">
          Page “{route.hash}” was not found. <a href="#/">Back to the overview</a>
        </p>
      )
  }
}
