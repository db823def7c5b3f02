// Flags of Chronos that have no meaning here, with the reason. A flag is refused if a user would rely on its effect.

import { foreignFlags } from '../base/foreign-flags.ts'

const STATE = 'Jobs and runs are in a replicated log of their own (--work_dir), not in ZooKeeper.'
const TLS = 'Nothing is encrypted here. Put a proxy with TLS in front, and leave the flag out.'
const OFFERS = 'Offers are asked for whenever a run needs one.'

export const foreignToChronos = foreignFlags([
  ['zk_timeout', 'ignored', `${STATE} See --zk_session_timeout.`],
  ['zk_auth', 'refused', 'Give user and password in --zk=zk://user:password@host:port/path.'],
  ['schedule_horizon', 'ignored', 'Each run begins when it is due, however far jobs are apart.'],
  [
    'cassandra_contact_points cassandra_port cassandra_keyspace cassandra_table cassandra_stat_count_table cassandra_ttl cassandra_consistency cassandra_user cassandra_password',
    'ignored',
    'The runs of a job are kept without another database: see /job/stat and /job/history.',
  ],
  ['ssl_keystore_path ssl_keystore_password', 'refused', TLS],
  ['https_port https_address', 'ignored', TLS],
  [
    'http_credentials',
    'refused',
    'Give a file with principals to --credentials, and close the API with --authenticate_http_readwrite.',
  ],
  [
    'http_realm assets_path',
    'ignored',
    'Browsers get the page and the question for a password as they are.',
  ],
  ['http_address', 'refused', 'The address to listen on is --ip.'],
  [
    'mesos_authentication_secret_file',
    'refused',
    'Processes prove who they are by --cluster_secret instead (docs/operating/security.md).',
  ],
  ['mesos_checkpoint', 'ignored', 'Tasks always outlive their agent.', 'true'],
  [
    'graphite_host_port',
    'refused',
    'Numbers are at /metrics, for Prometheus, and at /metrics/snapshot.',
  ],
  ['graphite_group_prefix graphite_reporting_interval', 'ignored', 'Numbers are at /metrics.'],
  ['min_revive_offers_interval revive_offers_for_new_jobs', 'ignored', OFFERS],
  ['leader_max_idle_time', 'ignored', 'Each run begins when it is due.'],
])
