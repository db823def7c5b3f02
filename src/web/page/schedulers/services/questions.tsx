// Confirmation dialogs for changes of a service.

import type { Deed } from '../../act.ts'
import type { Question } from '../../act-button.tsx'
import { formatIso, formatNumber, plural } from '../../format.ts'
import { type App, type Deployment, pathOf, runsEverywhere } from './answers.ts'

const deed = (path: string, method?: 'PUT' | 'DELETE', value: object = {}): Deed => ({
  path,
  type: 'application/json',
  body: JSON.stringify(value),
  ...(method && { method }),
})

/** A service is locked during a deployment. With `force` the new change replaces the running deployment. */
const forced = ({ deployments }: App): string => (deployments.length > 0 ? '?force=true' : '')

const Replaced = ({ app }: { readonly app: App }) =>
  app.deployments.length > 0 ? (
    <p>This change cancels and replaces the deployment in progress.</p>
  ) : null

const BEGUN = 'The deployment has started. The service’s page shows its progress.'

export const scaling = (app: App): Question => ({
  title: 'Scale the service?',
  verb: 'Scale the service',
  says: (
    <>
      {runsEverywhere(app) ? (
        <p>
          <strong>{app.id}</strong> has an instance on every agent. Enter 0 to suspend it, or 1 to
          resume it on all agents.
        </p>
      ) : (
        <p>
          <strong>{app.id}</strong> has {plural(app.instances, 'instance')}. Scaling up starts
          instances where resources are available; scaling down kills instances. Enter 0 to suspend
          the service.
        </p>
      )}
      <Replaced app={app} />
    </>
  ),
  count: { label: 'Instances', usual: formatNumber(app.instances) },
  done: BEGUN,
  deed: typed => deed(pathOf(app.id) + forced(app), 'PUT', { instances: Number(typed) }),
})

export const moving = (app: App): Question => ({
  title: 'Rebalance the instances?',
  verb: 'Rebalance the instances',
  says: (
    <p>
      Where too many instances of <strong>{app.id}</strong> run, some are replaced by new ones
      elsewhere. The others keep running.
    </p>
  ),
  done: 'Instances are moved where this improves the balance. The service’s page shows the progress.',
  deed: () => deed(`${pathOf(app.id)}/restart?rebalance=true`),
})

export const restarting = (app: App): Question => ({
  title: 'Restart the service?',
  verb: `Restart ${plural(app.instances, 'instance')}`,
  says: (
    <>
      <p>
        New instances of <strong>{app.id}</strong> replace all running ones, according to its
        upgrade strategy.
      </p>
      <Replaced app={app} />
    </>
  ),
  done: BEGUN,
  deed: () => deed(`${pathOf(app.id)}/restart${forced(app)}`),
})

export const removing = (app: App): Question => ({
  title: 'Remove the service?',
  verb: 'Remove the service',
  says: (
    <>
      <p>
        <strong>{app.id}</strong> is removed, and its instances are killed. No data is deleted: its
        volumes remain until you run <code>mesos volume destroy</code>.
      </p>
      <Replaced app={app} />
    </>
  ),
  done: 'The service is being removed.',
  isFinal: true,
  deed: () => deed(`${pathOf(app.id)}?wipe=false`, 'DELETE'),
})

export const goingBack = (app: App, version: string): Question => ({
  title: 'Restore this version?',
  verb: 'Restore the version',
  says: (
    <>
      <p>
        <strong>{app.id}</strong> returns to its definition of {formatIso(Date.parse(version))},
        including the number of instances.
      </p>
      <Replaced app={app} />
    </>
  ),
  done: BEGUN,
  deed: () => deed(pathOf(app.id) + forced(app), 'PUT', { version }),
})

export const rollingBack = ({ id, affectedApps }: Deployment): Question => ({
  title: 'Roll back the deployment?',
  verb: 'Roll back',
  says: (
    <p>
      <strong>{affectedApps.join(', ')}</strong>: a new deployment restores the state before this
      one. Services that this deployment added are removed; their volumes are kept.
    </p>
  ),
  done: 'The rollback has started as a new deployment.',
  deed: () => deed(`v2/deployments/${encodeURIComponent(id)}`, 'DELETE'),
})
