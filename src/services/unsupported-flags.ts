// Marathon flags that have no effect here. A flag is rejected if a user would rely on its effect.

import { unsupportedFlags } from '../base/unsupported-flags.ts'

const STATE = 'Apps are stored in a replicated log (--work_dir), not in ZooKeeper.'
const TLS = 'TLS is not supported. Use a TLS-terminating proxy, and remove the flag.'
const CHECKS = 'Agents run the health checks.'

export const foreignToMarathon = unsupportedFlags([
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
    'Pass a file with principals to --credentials, and set --authenticate_http_readwrite.',
  ],
  [
    'mesos_authentication mesos_authentication_secret_file mesos_authentication_secrets_file',
    'refused',
    'Processes authenticate with --cluster_secret instead (docs/operating/security.md).',
  ],
  ['checkpoint disable_checkpoint', 'ignored', 'Checkpointing is always enabled.', 'true'],
  ['plugin_dir plugin_conf', 'refused', 'Plugins are not supported.'],
  ['health_check_timeout max_concurrent_http_health_checks', 'ignored', CHECKS],
  [
    'scale_apps_interval scale_apps_initial_delay min_revive_offers_interval revive_offers_repetitions offer_matching_timeout reconciliation_initial_delay',
    'ignored',
    'Apps are reconciled on every change.',
  ],
  [
    'access_control_allow_origin',
    'refused',
    'CORS is not supported. Serve the page and the API from one origin through a proxy.',
  ],
  [
    'task_lost_expunge_gc task_lost_expunge_initial_delay task_lost_expunge_interval',
    'ignored',
    'See unreachableStrategy.',
  ],
  [
    'launch_tokens launch_token_refresh_interval disable_launch_tokens max_tasks_per_offer_cycle kill_chunk_size kill_retry_timeout',
    'ignored',
    'Launches and kills are not throttled.',
  ],
  [
    'leader_proxy_connection_timeout leader_proxy_read_timeout http_max_concurrent_requests event_stream_max_outstanding_messages group_manager_request_timeout marathon_store_timeout save_tasks_to_launch_timeout on_elected_prepare_timeout task_launch_confirm_timeout',
    'ignored',
    'These limits are automatic or fixed.',
  ],
  [
    'metrics disable_metrics tracing disable_tracing store_cache http_realm assets_path mesos_heartbeat_interval metrics_prometheus_reporter metrics_prometheus disable_revive_offers_for_new_apps mesos_leader_ui_url',
    'ignored',
    'No configuration is needed.',
  ],
  [
    'reporter_graphite reporter_datadog metrics_statsd metrics_datadog metrics_statsd_host metrics_datadog_host',
    'refused',
    "Pushing metrics is not supported: scrape '/metrics', which has the Prometheus format.",
  ],
  [
    'event_subscriber http_endpoints http_event_endpoints',
    'refused',
    "HTTP callbacks are not supported. Read the event stream '/v2/events' instead.",
  ],
  [
    'artifact_store',
    'refused',
    'The artifact store is not supported. List the URIs of files in fetch.',
  ],
  ['backup_location', 'refused', "Use 'mesos log backup'."],
  ['max_apps', 'refused', 'The number of apps has no limit.'],
  ['http_address', 'refused', 'Use --ip.', '0.0.0.0'],
  ['executor', 'refused', "Name an executor in the app's definition.", '//cmd', ''],
  [
    'new_group_enforce_role',
    'refused',
    'Set "enforceRole": true in the definition of a group.',
    'off',
  ],
  [
    'mesos_bridge_name',
    'refused',
    'Give the CNI network for bridge mode the name mesos-bridge.',
    'mesos-bridge',
  ],
])
