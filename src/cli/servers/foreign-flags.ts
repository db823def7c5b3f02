// Flags that Mesos documents for masters and agents and that have no meaning here, with the reason. Flags that protect something or load code are
// refused: the operator must know that they would have no effect.

import { foreignFlags } from '../../base/foreign-flags.ts'

const SECRET =
  'Processes prove who they are by --cluster_secret instead (docs/operating/security.md).'
const MODULES =
  'There are no modules here. What many of them did is built in; see the table in docs/reference/divergence.md, and leave the flag out.'
const ACLS =
  'Nobody would check these rules. Leave the flag out, and close what must be closed by --authenticate_http_readwrite with credentials, and by --firewall_rules.'

const BOTH = [
  ['acls', 'refused', ACLS],
  ['modules modules_dir hooks', 'refused', MODULES],
  [
    'master_detector',
    'refused',
    `${MODULES} Masters are found by their addresses or by ZooKeeper.`,
  ],
  ['logbufsecs', 'ignored', 'Each line of the log is written at once.', '0'],
  ['memory_profiling', 'ignored', 'Node.js has a profiler for memory: --heap-prof.', 'false'],
  ['initialize_driver_logging', 'ignored', 'Frameworks have a log of their own.', 'true'],
] as const

export const foreignToMaster = foreignFlags([
  ...BOTH,
  ['authorizers', 'refused', ACLS, 'local'],
  ['authenticate_frameworks authenticate', 'refused', SECRET, 'false'],
  ['authenticate_agents authenticate_slaves', 'refused', SECRET, 'false'],
  ['authenticators authentication_v0_timeout', 'ignored', SECRET],
  ['allocator', 'refused', MODULES, 'HierarchicalDRF', 'hierarchical'],
  [
    'role_sorter user_sorter framework_sorter',
    'ignored',
    'Resources are always shared by dominant resource fairness.',
    'drf',
  ],
  [
    'fair_sharing_excluded_resource_names',
    'ignored',
    'All resources count for fair sharing. A quota limits what a role may use.',
  ],
  ['master_contender', 'refused', `${MODULES} Masters elect a leader by --masters or --zk.`],
  [
    'rate_limits',
    'ignored',
    'No framework can crowd out others here: the master serves senders in turns, and stops reading from one that sends too much.',
  ],
  [
    'max_executors_per_agent max_executors_per_slave',
    'ignored',
    'It was for the isolator network/port_mapping, which does not exist here.',
  ],
  [
    'allocator_agent_recovery_factor allocator_recovery_timeout',
    'ignored',
    'After a failover resources are offered at once, and quota counts in full when most agents are back.',
  ],
  ['registry_strict', 'ignored', 'The registry always decides which agents may come back.', 'true'],
  ['webui_dir', 'ignored', 'The dashboard comes with the program.'],
])

const PORT_MAPPING = 'It is for the isolator network/port_mapping, which does not exist here.'
const NET_CLS = 'It is for the isolator cgroups/net_cls, which does not exist here.'
const PERF = 'It is for the isolator cgroups/perf_event, which does not exist here.'
const NO_REVOCABLE = 'This agent offers no revocable resources.'
const NO_PROVIDERS = 'There are no resource providers; --resources names disks.'
const SECCOMP =
  'Tasks would run without the filter. Leave the flag out if that is acceptable, or run them by Docker, which has a filter of its own.'

export const foreignToAgent = foreignFlags([
  ...BOTH,
  ['authorizer', 'refused', ACLS, 'local'],
  ['secret_resolver', 'refused', MODULES],
  ['seccomp_config_dir seccomp_profile_name', 'refused', SECCOMP],
  [
    'volume_gid_range',
    'refused',
    'Tasks that are not root could not write to volumes that they share. Give such volumes to a group yourself, and leave the flag out.',
  ],
  ['credential authenticatee authentication_backoff_factor', 'ignored', SECRET],
  ['authentication_timeout_min authentication_timeout_max', 'ignored', SECRET],
  ['launcher_dir', 'ignored', 'All programs of the agent are where it is.'],
  [
    'hadoop_home',
    'ignored',
    'Files are fetched by HTTP, HTTPS, FTP and from disks; not from HDFS.',
  ],
  ['http_command_executor', 'ignored', 'Commands need no executor process.'],
  ['executor_reregistration_retry_interval', 'ignored', 'Executors come back by themselves.'],
  ['http_heartbeat_interval', 'ignored', 'Heartbeats are sent every 30 seconds.', '30secs'],
  [
    'gc_non_executor_container_sandboxes',
    'ignored',
    'Sandboxes of nested containers are removed with that of their executor.',
    'false',
  ],
  ['agent_subsystems slave_subsystems', 'ignored', 'Let systemd limit the agent itself.'],
  ['agent_features', 'ignored', 'All features of this agent are always on.'],
  ['systemd_runtime_directory', 'ignored', 'The agent finds systemd by itself.'],
  ['docker_mesos_image', 'ignored', 'Tasks of an agent in a container end with that container.'],
  ['docker_volume_checkpoint_dir docker_volume_chown', 'ignored', 'There are no volume drivers.'],
  [
    'appc_simple_discovery_uri_prefix appc_store_dir',
    'ignored',
    'Images come from Docker registries only.',
  ],
  ['ip6 ip6_discovery_command', 'ignored', 'The agent listens on IPv4 addresses only.'],
  ['cgroups_net_cls_primary_handle cgroups_net_cls_secondary_handles', 'ignored', NET_CLS],
  ['perf_duration perf_events perf_interval', 'ignored', PERF],
  [
    'egress_flow_classifier_parent egress_rate_limit_per_container egress_unique_flow_per_container',
    'ignored',
    PORT_MAPPING,
  ],
  [
    'egress_burst egress_ceil_limit egress_rate_per_cpu minimum_egress_rate_limit maximum_egress_rate_limit',
    'ignored',
    PORT_MAPPING,
  ],
  [
    'ingress_burst ingress_ceil_limit ingress_rate_per_cpu minimum_ingress_rate_limit maximum_ingress_rate_limit',
    'ignored',
    PORT_MAPPING,
  ],
  [
    'ingress_isolate_existing_containers ingress_rate_limit_per_container network_link_speed',
    'ignored',
    PORT_MAPPING,
  ],
  [
    'network_enable_rate_statistics network_rate_statistics_interval network_rate_statistics_window',
    'ignored',
    PORT_MAPPING,
    'false',
  ],
  ['ephemeral_ports_per_container eth0_name lo_name', 'ignored', PORT_MAPPING],
  [
    'network_enable_snmp_statistics network_enable_socket_statistics_details network_enable_socket_statistics_summary',
    'ignored',
    PORT_MAPPING,
    'false',
  ],
  [
    'xfs_project_range xfs_quota_headroom xfs_kill_containers',
    'ignored',
    'It is for the isolator disk/xfs, which does not exist here.',
  ],
  [
    'oversubscribed_resources_interval qos_controller qos_correction_interval_min resource_estimator revocable_cpu_low_priority',
    'ignored',
    NO_REVOCABLE,
  ],
  [
    'resource_provider_config_dir csi_plugin_config_dir disk_profile_adaptor',
    'ignored',
    NO_PROVIDERS,
  ],
])
