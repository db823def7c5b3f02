// Flags of Marathon that have no meaning here, with the reason. A flag is refused if a user would rely on its effect.

import { foreignFlags } from '../base/foreign-flags.ts'

const STATE = 'Apps are in a replicated log of their own (--work_dir), not in ZooKeeper.'
const TLS = 'Nothing is encrypted here. Put a proxy with TLS in front, and leave the flag out.'
const CHECKS = 'Agents do the checks.'

export const foreignToMarathon = foreignFlags([
  [
    'zk_timeout zk_connection_timeout zk_compression zk_compression_threshold zk_max_node_size zk_max_versions zk_max_concurrency zk_operation_max_retries',
    'ignored',
    STATE,
  ],
  ['ha disable_ha', 'ignored', 'Processes with --members or --zk elect a leader.', 'true'],
  ['https_port https_address ssl_keystore_path ssl_keystore_password disable_http', 'refused', TLS],
  [
    'http_credentials http_credentials_file',
    'refused',
    'Give a file with principals to --credentials, and close the API with --authenticate_http_readwrite.',
  ],
  [
    'mesos_authentication mesos_authentication_secret_file mesos_authentication_secrets_file',
    'refused',
    'Processes prove who they are by --cluster_secret instead (docs/operating/security.md).',
  ],
  ['checkpoint disable_checkpoint', 'ignored', 'Services always outlive their agent.', 'true'],
  ['plugin_dir plugin_conf', 'refused', 'There are no plugins here.'],
  ['health_check_timeout max_concurrent_http_health_checks', 'ignored', CHECKS],
  [
    'scale_apps_interval scale_apps_initial_delay min_revive_offers_interval revive_offers_repetitions offer_matching_timeout reconciliation_initial_delay',
    'ignored',
    'Apps are looked at whenever something changes.',
  ],
  [
    'access_control_allow_origin',
    'refused',
    'Pages of other origins may not use this API. Serve them under the same name by a proxy.',
  ],
  [
    'task_lost_expunge_gc task_lost_expunge_initial_delay task_lost_expunge_interval',
    'ignored',
    'See unreachableStrategy.',
  ],
  [
    'launch_tokens launch_token_refresh_interval disable_launch_tokens max_tasks_per_offer_cycle kill_chunk_size kill_retry_timeout',
    'ignored',
    'Masters and agents take as many launches and kills as there are.',
  ],
  [
    'leader_proxy_connection_timeout leader_proxy_read_timeout http_max_concurrent_requests event_stream_max_outstanding_messages group_manager_request_timeout marathon_store_timeout save_tasks_to_launch_timeout on_elected_prepare_timeout task_launch_confirm_timeout',
    'ignored',
    'Such limits adjust themselves, or are fixed.',
  ],
  [
    'metrics disable_metrics tracing disable_tracing store_cache http_realm assets_path mesos_heartbeat_interval metrics_prometheus_reporter metrics_prometheus disable_revive_offers_for_new_apps mesos_leader_ui_url',
    'ignored',
    'Nothing has to be set up for this.',
  ],
  [
    'reporter_graphite reporter_datadog metrics_statsd metrics_datadog metrics_statsd_host metrics_datadog_host',
    'refused',
    "Nothing is sent to other systems: let Prometheus, or an agent of theirs that speaks its format, read '/metrics'.",
  ],
  [
    'event_subscriber http_endpoints http_event_endpoints',
    'refused',
    "Nobody is called back. Read the stream '/v2/events' instead.",
  ],
  [
    'artifact_store',
    'refused',
    'There is no store for files. Name them by their addresses in fetch.',
  ],
  ['backup_location', 'refused', "'mesos log backup' copies the state."],
  ['max_apps', 'refused', 'The number of apps has no limit.'],
  ['http_address', 'refused', 'Say --ip.', '0.0.0.0'],
  ['executor', 'refused', "Name an executor in the app's definition.", '//cmd', ''],
  [
    'new_group_enforce_role',
    'refused',
    'Say "enforceRole": true in the definition of a group.',
    'off',
  ],
  [
    'mesos_bridge_name',
    'refused',
    'Give the CNI network for bridge mode the name mesos-bridge.',
    'mesos-bridge',
  ],
])
