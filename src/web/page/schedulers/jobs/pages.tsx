// The views and the info endpoint of mesos-chronos.

import type { Pages } from '../frame.tsx'
import type { Cluster } from '../links.tsx'
import { JobPage } from './job-page.tsx'
import { JobList } from './list.tsx'

export const JOBS: Pages<Cluster> = {
  title: 'Jobs',
  info: 'v1/scheduler/cluster',
  clusterOf: cluster => cluster,
  List: JobList,
  One: JobPage,
}
