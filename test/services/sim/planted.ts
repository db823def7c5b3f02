// Bugs that the simulation of services has to find. Each is a small change of the sources, with
// which `test/sim/planted.ts` builds a copy.

import { edit, type Planted, type PlantedBug } from '../../sim/planted.ts'
import type { FaultKind } from './faults.ts'

const DEPLOYMENTS = 'src/services/deployment/deployments.ts'

/** Puts `code` in front of the text `at`. */
const insert = (file: string, at: string, code: string) => edit(file, at, `${code}\n${at}`)

const BUGS: Readonly<Record<string, PlantedBug<FaultKind>>> = {
  'a removed app destroys its volumes': {
    about: 'a PUT or a rollback deletes the volumes that no app names any more',
    edits: [
      insert(
        DEPLOYMENTS,
        'state.setTree(tree)',
        `for (const { name } of volumes.changes.filter(it => it.action === 'keep'))
          for (const it of state.volumes.named(name)) state.volumes.put({ ...it, phase: 'destroying' })`,
      ),
    ],
    kinds: [],
    within: 20,
    finds: /has vanished/,
  },
  'a replica takes any free volume': {
    about: 'after a scale-down, a replica comes back on the stale volume of another',
    edits: [
      insert(
        'src/services/placement/offers.ts',
        'const volumes = claims.flatMap(',
        `for (const { name } of claims) {
          const own = state.volumes.replica(name, number)
          const free = state.volumes.replica(name, app.instances)
          if (!own || !free || state.usersOf(free.id).some(it => it.goal !== 'rest')) continue
          state.volumes.assign(own, app.instances)
          state.volumes.assign(free, number)
        }`,
      ),
    ],
    kinds: ['task killed'],
    within: 40,
    finds: /has left its latest data/,
  },
  'a volume is tied to an agent id': {
    about: 'a replica starts on an empty volume when its agent has a new id',
    edits: [
      insert(
        'src/services/volumes/discovery.ts',
        'for (const user of s.state.usersOf(id))',
        's.state.volumes.assign(s.state.volumes.get(id), undefined)',
      ),
    ],
    kinds: ['new agent id'],
    within: 20,
    finds: /has left its latest data/,
  },
  'force abandons other apps': {
    about: 'a forced deployment succeeds while apps of the one that it replaced are outdated',
    edits: [
      edit(DEPLOYMENTS, 'force && !isRemoval({ after })', 'false && !isRemoval({ after })'),
      edit(DEPLOYMENTS, '&& dropApps(s, conflict, taken)', '&& false'),
    ],
    kinds: [],
    within: 100,
    finds: /a deployment has succeeded|not at rest/,
  },
}

export const PLANTED: Planted = { entry: 'test/services/sim/simulate.ts', bugs: BUGS }
