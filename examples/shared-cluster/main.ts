// Three teams on one cluster. docs/concepts/resource-sharing.md shows what happens.
//
//     node dist/examples/shared-cluster/main.js 127.0.0.1:5050 db        # a database on a persistent volume
//     node dist/examples/shared-cluster/main.js 127.0.0.1:5050 batch     # uses free resources, and borrows unused quota
//     node dist/examples/shared-cluster/main.js 127.0.0.1:5050 web       # claims its quota

import { masterFromCommandLine, runScheduler } from 'mesos-ts'
import { Database } from './database.ts'
import { Workers } from './workers.ts'

const master = masterFromCommandLine({
  name: 'shared-cluster',
  summary:
    'One of three teams that share a cluster. Its name follows the master: db, batch or web.',
})

const teams = {
  db: () =>
    new Database({ master, framework: { name: 'database', roles: ['db'], checkpoint: true } }),
  batch: () =>
    new Workers({
      master,
      desired: 100,
      seconds: 5,
      framework: {
        name: 'batch',
        roles: ['batch'],
        capabilities: [{ type: 'REVOCABLE_RESOURCES' }],
      },
    }),
  web: () =>
    new Workers({ master, desired: 8, seconds: 3_600, framework: { name: 'web', roles: ['web'] } }),
}

const team = process.argv[3] ?? ''
if (Object.hasOwn(teams, team)) {
  process.exitCode = await runScheduler(teams[team as keyof typeof teams]())
} else {
  console.error(`Unknown team '${team}'. Use one of: ${Object.keys(teams).join(', ')}`)
  process.exitCode = 1
}
