// Three teams on one cluster. docs/concepts/resource-sharing.md shows what happens.
//
//     node dist/examples/shared-cluster/main.js 127.0.0.1:5050 db        # a database that keeps its disk
//     node dist/examples/shared-cluster/main.js 127.0.0.1:5050 batch     # takes what is left, and what others do not use now
//     node dist/examples/shared-cluster/main.js 127.0.0.1:5050 web       # wants what its team was promised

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
      wanted: 100,
      seconds: 5,
      framework: {
        name: 'batch',
        roles: ['batch'],
        capabilities: [{ type: 'REVOCABLE_RESOURCES' }],
      },
    }),
  web: () =>
    new Workers({ master, wanted: 8, seconds: 3_600, framework: { name: 'web', roles: ['web'] } }),
}

const team = process.argv[3] ?? ''
if (Object.hasOwn(teams, team)) {
  process.exitCode = await runScheduler(teams[team as keyof typeof teams]())
} else {
  console.error(`Which team? One of ${Object.keys(teams).join(', ')}; got '${team}'`)
  process.exitCode = 1
}
