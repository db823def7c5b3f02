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
    <p>The deployment that is under way ends, and this change takes its place.</p>
  ) : null

const BEGUN = 'The change has begun. The page of the service shows how far it is.'

export const scaling = (app: App): Question => ({
  title: 'Scale the service?',
  verb: 'Scale it',
  says: (
    <>
      {runsEverywhere(app) ? (
        <p>
          <strong>{app.id}</strong> has an instance on every agent. With 0 it is suspended, and with
          1 it runs everywhere again.
        </p>
      ) : (
        <p>
          <strong>{app.id}</strong> has {plural(app.instances, 'instance')}. More are started where
          there is room; surplus ones are killed. With 0 it is suspended.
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
  title: 'Spread the instances evenly?',
  verb: 'Spread them',
  says: (
    <p>
      Where too many instances of <strong>{app.id}</strong> run, some are replaced by new ones
      elsewhere. The others run on.
    </p>
  ),
  done: 'Instances are moved where that helps. The page of the service shows how far it is.',
  deed: () => deed(`${pathOf(app.id)}/restart?rebalance=true`),
})

export const restarting = (app: App): Question => ({
  title: 'Restart the service?',
  verb: `Restart ${plural(app.instances, 'instance')}`,
  says: (
    <>
      <p>
        New instances of <strong>{app.id}</strong> replace all that run, as its upgrade strategy
        says.
      </p>
      <Replaced app={app} />
    </>
  ),
  done: BEGUN,
  deed: () => deed(`${pathOf(app.id)}/restart${forced(app)}`),
})

export const removing = (app: App): Question => ({
  title: 'Remove the service?',
  verb: 'Remove it',
  says: (
    <>
      <p>
        <strong>{app.id}</strong> is removed, and its instances are killed. No data is deleted: its
        volumes stay until <code>mesos volume destroy</code> names them.
      </p>
      <Replaced app={app} />
    </>
  ),
  done: 'The service is being removed.',
  isFinal: true,
  deed: () => deed(`${pathOf(app.id)}?wipe=false`, 'DELETE'),
})

export const goingBack = (app: App, version: string): Question => ({
  title: 'Go back to this version?',
  verb: 'Go back',
  says: (
    <>
      <p>
        <strong>{app.id}</strong> becomes what it was at {formatIso(Date.parse(version))}, with as
        many instances as it had then.
      </p>
      <Replaced app={app} />
    </>
  ),
  done: BEGUN,
  deed: () => deed(pathOf(app.id) + forced(app), 'PUT', { version }),
})

export const rollingBack = ({ id, affectedApps }: Deployment): Question => ({
  title: 'Roll the deployment back?',
  verb: 'Roll it back',
  says: (
    <p>
      <strong>{affectedApps.join(', ')}</strong>: a new deployment begins, and leads to what was
      there before this one. Services that it has added are removed; their volumes are kept.
    </p>
  ),
  done: 'The way back has begun, as a deployment of its own.',
  deed: () => deed(`v2/deployments/${encodeURIComponent(id)}`, 'DELETE'),
})
