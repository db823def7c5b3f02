// The flags of the scheduler of services, spelled as in Marathon. The flags of the process (address, log, other schedulers) are not here.

import { days, minutes, seconds } from '../base/duration.ts'
import { defineFlags, type FlagValues, flag } from '../base/flags.ts'
import type { Feature } from './definition/options.ts'
import type { Settings } from './state/settings.ts'

const FEATURES: readonly Feature[] = ['external_volumes', 'gpu_resources', 'secrets']
/** Features that Marathon switches on by the same flag, and that are always on here. */
const ALWAYS_ON = new Set(['vips', 'task_killing', 'maintenance_mode'])

const millis = (fallback: number, help: string) =>
  flag.integer({ group: 'Services', default: fallback, min: 0, help })

export const marathonFlags = defineFlags({
  framework_name: flag.string({
    group: 'Framework',
    default: 'marathon',
    help: 'Name of the framework, shown by the master.',
  }),
  mesos_role: flag.string({
    group: 'Framework',
    default: '*',
    help: 'Role that gets the offers. Apps with persistent volumes need one other than *.',
  }),
  mesos_user: flag.string({
    group: 'Framework',
    help: 'User of apps that name none.',
    defaultText: 'the user of this process',
  }),
  mesos_authentication_principal: flag.string({
    group: 'Framework',
    help: 'Principal of the framework, which its reservations and volumes name.',
    defaultText: 'none',
  }),
  failover_timeout: flag.integer({
    group: 'Framework',
    default: days(7) / 1_000,
    min: 0,
    help: 'Seconds that services run on without a scheduler.',
  }),
  webui_url: flag.string({
    group: 'Framework',
    help: 'Address by which the dashboard of the master links to this scheduler.',
    defaultText: 'that of the leading process',
  }),
  default_accepted_resource_roles: flag.list({
    group: 'Services',
    help: 'Resources for apps without acceptedResourceRoles: reserved for these roles; * stands for unreserved ones.',
    defaultText: 'all that are offered',
    example: '*',
  }),
  default_network_name: flag.string({
    group: 'Services',
    help: 'Network of apps with the mode "container" that name none.',
    defaultText: 'none',
  }),
  env_vars_prefix: flag.string({
    group: 'Services',
    help: 'Text before the names of the variables PORT, PORTS, HOST and their like.',
    defaultText: 'none',
  }),
  enable_features: flag.list({
    group: 'Services',
    help: `Features that are off otherwise: ${FEATURES.join(', ')}.`,
    defaultText: 'none',
    validate: names => {
      const unknown = names.find(
        name => !FEATURES.includes(name as Feature) && !ALWAYS_ON.has(name),
      )
      return unknown === undefined ? undefined : `'${unknown}' is none of ${FEATURES.join(', ')}`
    },
  }),
  local_port_min: flag.integer({
    group: 'Services',
    default: 10_000,
    min: 1,
    max: 65_535,
    help: 'The lowest service port that is given to apps which ask for any.',
  }),
  local_port_max: flag.integer({
    group: 'Services',
    default: 20_000,
    min: 1,
    max: 65_535,
    help: 'The highest such port.',
  }),
  draining_seconds: flag.integer({
    group: 'Services',
    default: 0,
    min: 0,
    help: 'Seconds before a planned maintenance in which an agent gets no new instances.',
  }),
  shutdown_delay: flag.integer({
    group: 'Services',
    default: 2,
    min: 0,
    help: 'Seconds for which a healthy instance with ports goes on to serve after a kill, so that clients look elsewhere before it ends.',
  }),
  deployment_max_failures: flag.integer({
    group: 'Services',
    min: 0,
    help: 'So many instances of an app may fail in a deployment. After one more, the apps go back to what they were.',
    defaultText: 'no limit',
  }),
  deployment_timeout: flag.integer({
    group: 'Services',
    min: 1,
    help: 'Seconds that a deployment may take before the apps go back to what they were.',
    defaultText: 'no limit',
  }),
  max_running_deployments: millis(100, 'So many deployments may run at the same time.'),
  max_instances_per_offer: flag.integer({
    group: 'Services',
    aliases: ['max_tasks_per_offer'],
    default: 5,
    min: 1,
    help: 'At most so many instances are put into one offer.',
  }),
  decline_offer_duration: millis(
    minutes(2),
    'Milliseconds for which a declined offer does not come back. New work asks for offers in any case.',
  ),
  task_launch_timeout: millis(
    minutes(5),
    'Milliseconds until an instance that does not run is killed and started anew.',
  ),
  reconciliation_interval: flag.integer({
    group: 'Services',
    default: minutes(10),
    min: seconds(1),
    help: 'Milliseconds between questions about all instances.',
  }),
})

export type MarathonFlags = FlagValues<typeof marathonFlags>

export function settingsOf(flags: MarathonFlags): Settings {
  const given = <K extends string, V>(name: K, value: V | undefined): { [N in K]?: V } =>
    value === undefined ? {} : ({ [name]: value } as { [N in K]: V })
  return {
    role: flags.mesos_role,
    ...given('user', flags.mesos_user),
    ...given('network', flags.default_network_name),
    features: new Set(FEATURES.filter(name => flags.enable_features?.includes(name))),
    defaults: {
      ...given('acceptedResourceRoles', flags.default_accepted_resource_roles),
      ...given('environmentPrefix', flags.env_vars_prefix),
      ...given('principal', flags.mesos_authentication_principal),
      drainingMs: seconds(flags.draining_seconds),
      shutdownDelayMs: seconds(flags.shutdown_delay),
    },
    servicePorts: { min: flags.local_port_min, max: flags.local_port_max },
    limits: {
      ...given('maxFailures', flags.deployment_max_failures),
      ...(flags.deployment_timeout !== undefined && {
        timeoutMs: seconds(flags.deployment_timeout),
      }),
    },
    maxInstancesPerOffer: flags.max_instances_per_offer,
    maxRunningDeployments: flags.max_running_deployments,
    declineMs: flags.decline_offer_duration,
    launchTimeoutMs: flags.task_launch_timeout,
    reconciliationMs: flags.reconciliation_interval,
  }
}
