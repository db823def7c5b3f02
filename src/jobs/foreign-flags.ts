// Chronos flags that are not supported, each with the reason. A flag is refused if users would rely
// on its effect, and ignored otherwise.

import { unsupportedFlags } from '../base/unsupported-flags.ts'

const STATE =
  "Jobs and runs are stored in the scheduler's replicated log (--work_dir), not in ZooKeeper."
const TLS = 'TLS is not supported. Remove the flag and use a TLS proxy.'
const OFFERS = 'Offers are requested whenever a run needs one.'

export const foreignToChronos = unsupportedFlags([
  ['zk_timeout', 'ignored', `${STATE} See --zk_session_timeout.`],
  ['zk_auth', 'refused', 'Put the user and password in --zk=zk://user:password@host:port/path.'],
  ['schedule_horizon', 'ignored', 'Each run starts when it is due; there is no horizon.'],
  [
    'cassandra_contact_points cassandra_port cassandra_keyspace cassandra_table cassandra_stat_count_table cassandra_ttl cassandra_consistency cassandra_user cassandra_password',
    'ignored',
    'Run history needs no external database: see /job/stat and /job/history.',
  ],
  ['ssl_keystore_path ssl_keystore_password', 'refused', TLS],
  ['https_port https_address', 'ignored', TLS],
  [
    'http_credentials',
    'refused',
    'Use --credentials with a file of principals, and --authenticate_http_readwrite.',
  ],
  [
    'http_realm assets_path',
    'ignored',
    'The web page and the authentication realm are not configurable.',
  ],
  ['http_address', 'refused', 'Use --ip to set the listen address.'],
  [
    'mesos_authentication_secret_file',
    'refused',
    'Processes authenticate with --cluster_secret instead (docs/operating/security.md).',
  ],
  ['mesos_checkpoint', 'ignored', 'Checkpointing is always enabled.', 'true'],
  [
    'graphite_host_port',
    'refused',
    'Graphite is not supported. Metrics are at /metrics (Prometheus) and /metrics/snapshot.',
  ],
  ['graphite_group_prefix graphite_reporting_interval', 'ignored', 'Metrics are at /metrics.'],
  ['min_revive_offers_interval revive_offers_for_new_jobs', 'ignored', OFFERS],
  ['leader_max_idle_time', 'ignored', 'Each run starts when it is due.'],
])
