// The flags of the scheduler of jobs, spelled as in Chronos. The flags of the process (address, log, other schedulers) are not here.

import { days, minutes, seconds } from '../base/duration.ts'
import { defineFlags, type FlagValues, flag, problemWith } from '../base/flags.ts'
import { parseZooKeeperUrl } from '../zookeeper/url.ts'
import { CATCH_UPS } from './definition/job.ts'
import { mailServer } from './notices/mail.ts'
import { parsePeriod } from './schedule/schedule.ts'

/** The URL of ZooKeeper, as `--zk` has it, from Chronos' two flags. In `--zk_hosts` Chronos ignores `zk://` and a path. */
const urlOf = (hosts: string, path: string): string =>
  `zk://${hosts.replace(/^zk:\/\//, '').replace(/\/.*$/s, '')}/${path.replace(/^\//, '')}`

const ZK_HOSTS = '127.0.0.1:2181'
const ZK_PATH = '/chronos/state'

/** The text as an ISO 8601 period. A plain number means seconds, as in start scripts of Chronos. */
export const periodOf = (text: string): string => (/^\d+$/.test(text) ? `PT${text}S` : text)

export const chronosFlags = defineFlags({
  zk_hosts: flag.string({
    group: 'State',
    help: 'The servers of ZooKeeper alone, as Chronos names them. The same as --zk with --zk_path.',
    example: '10.0.0.1:2181,10.0.0.2:2181',
    // The value of this flag is shown to everybody, passwords included.
    validate: hosts =>
      hosts.includes('@')
        ? 'user and password belong into --zk=zk://user:password@host:port/path'
        : problemWith(parseZooKeeperUrl)(urlOf(hosts, ZK_PATH)),
  }),
  zk_path: flag.string({
    group: 'State',
    defaultText: ZK_PATH,
    help: 'The node for --zk_hosts.',
    example: ZK_PATH,
    validate: problemWith(path => parseZooKeeperUrl(urlOf(ZK_HOSTS, path))),
  }),
  mesos_framework_name: flag.string({
    group: 'Framework',
    default: 'chronos',
    help: 'Name of the framework, shown by the master.',
  }),
  mesos_role: flag.string({
    group: 'Framework',
    default: '*',
    help: 'Role that gets the offers.',
  }),
  mesos_authentication_principal: flag.string({
    group: 'Framework',
    help: 'Principal of the framework.',
  }),
  webui_url: flag.string({
    group: 'Framework',
    help: 'Address by which the dashboard of the master links to this scheduler.',
    defaultText: 'the address of this process',
    example: 'http://jobs.example.org/',
  }),
  user: flag.string({
    group: 'Framework',
    default: 'root',
    help: 'User of tasks whose job names none.',
  }),
  failover_timeout: flag.integer({
    group: 'Framework',
    default: days(7) / 1_000,
    min: 0,
    help: 'Seconds that tasks live on without a scheduler.',
  }),
  decline_offer_duration: flag.integer({
    group: 'Framework',
    default: seconds(5),
    min: 0,
    help: 'Milliseconds for which a declined offer does not come back. New work asks for offers in any case.',
  }),
  reconciliation_interval: flag.integer({
    group: 'Framework',
    default: minutes(10) / 1_000,
    min: 1,
    help: 'Seconds between questions about all running tasks.',
  }),
  task_epsilon: flag.string({
    group: 'Jobs',
    default: 'PT60S',
    help: 'How late a run may be before it counts as missed, for jobs without epsilon: a period, or seconds.',
    validate: problemWith(text => parsePeriod(periodOf(text))),
  }),
  catch_up: flag.choice(CATCH_UPS, {
    group: 'Jobs',
    default: 'once',
    help: 'What becomes of missed runs, for jobs without catchUp: one run for all of them, a run for each, or none.',
  }),
  failure_retry: flag.integer({
    group: 'Jobs',
    default: minutes(1),
    min: 0,
    help: 'Milliseconds between a failure and the next attempt.',
  }),
  disable_after_failures: flag.integer({
    group: 'Jobs',
    default: 0,
    min: 0,
    help: 'A job is disabled after so many final failures in a row. 0: never.',
  }),
  job_history_limit: flag.integer({
    group: 'Jobs',
    default: 5,
    min: 0,
    help: 'How many runs /job/stat shows.',
  }),
  mesos_task_cpu: flag.number({
    group: 'Jobs',
    default: 0.1,
    min: 0,
    help: 'Processors of tasks whose job says nothing of it.',
  }),
  mesos_task_mem: flag.number({
    group: 'Jobs',
    default: 128,
    min: 0,
    help: 'Memory of such tasks, in MiB.',
  }),
  mesos_task_disk: flag.number({
    group: 'Jobs',
    default: 256,
    min: 0,
    help: 'Disk space of such tasks, in MiB.',
  }),
  cluster_name: flag.string({
    group: 'Notices',
    help: 'Name that the subjects of notices begin with, for owners with jobs in several clusters.',
    example: 'berlin',
  }),
  mail_server: flag.string({
    group: 'Notices',
    help: 'Mail server, host:port, by which owners get the notices.',
    example: 'mail.example.org:25',
    validate: text => (mailServer(text, false) ? undefined : `'${text}' is no host:port`),
  }),
  mail_from: flag.string({
    group: 'Notices',
    help: 'Sender of these mails.',
    defaultText: 'chronos@ and the name of this machine',
    validate: text => (/^[^\s<>]+@[^\s<>]+$/.test(text) ? undefined : `'${text}' is no address`),
  }),
  mail_user: flag.string({ group: 'Notices', help: 'User at the mail server.' }),
  mail_password: flag.string({
    group: 'Notices',
    secret: true,
    help: 'Password of that user.',
  }),
  mail_ssl: flag.boolean({
    group: 'Notices',
    default: false,
    help: 'Encrypt from the first byte on. Without this flag it is done if the server offers it.',
  }),
  slack_url: flag.string({
    group: 'Notices',
    secret: true,
    help: 'Webhook of Slack, which gets the notices to owners of jobs.',
  }),
  mattermost_url: flag.string({
    group: 'Notices',
    secret: true,
    help: 'Webhook of Mattermost.',
  }),
  raven_dsn: flag.string({
    group: 'Notices',
    secret: true,
    help: 'DSN of a project in Sentry.',
  }),
  http_notification_url: flag.string({
    group: 'Notices',
    secret: true,
    help: 'Address that gets each notice as a POST with JSON.',
  }),
  http_notification_credentials: flag.string({
    group: 'Notices',
    secret: true,
    help: 'Name and password for that address: name:password.',
  }),
})

export type ChronosFlags = FlagValues<typeof chronosFlags>

/** Chronos' names for ZooKeeper as the value of `--zk`; undefined if they are not given. */
export const zooKeeperOf = ({ zk_hosts, zk_path }: ChronosFlags): string | undefined =>
  zk_hosts === undefined ? undefined : urlOf(zk_hosts, zk_path ?? ZK_PATH)
