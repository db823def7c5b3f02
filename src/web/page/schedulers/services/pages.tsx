// The views and the info endpoint of mesos-marathon.

import type { Pages } from '../frame.tsx'
import { ServiceList } from './list.tsx'
import { ServicePage } from './service-page.tsx'

interface Info {
  readonly frameworkId: string | null
  readonly marathon_config: { readonly mesos_leader_ui_url?: string }
}

export const SERVICES: Pages<Info> = {
  title: 'Services',
  info: 'v2/info',
  clusterOf: ({ frameworkId, marathon_config }) => ({
    frameworkId,
    dashboard: marathon_config.mesos_leader_ui_url,
  }),
  List: ServiceList,
  One: ServicePage,
}
