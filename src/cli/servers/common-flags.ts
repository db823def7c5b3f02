// The flags that all daemons have.

import type { FirewallRules } from '../../actors/routes/firewall.ts'
import type { LogThreshold } from '../../base/log.ts'

/** Flags of both masters and agents. */
export interface ServerFlags {
  readonly ip: string | undefined
  readonly ip_discovery_command: string | undefined
  readonly port: number
  readonly advertise_ip: string | undefined
  readonly advertise_port: number | undefined
  readonly hostname: string | undefined
  readonly hostname_lookup: boolean
  readonly firewall_rules: FirewallRules | undefined
  readonly allowed_hosts: readonly string[] | undefined
  readonly authenticate_http_readonly?: boolean
  readonly authenticate_http_readwrite?: boolean
  /** Masters only. */
  readonly authenticate_http_frameworks?: boolean
  readonly credentials?: string | undefined
  /** Agents only. */
  readonly http_credentials?: string | undefined
  readonly cluster_secret: string | undefined
  readonly old_cluster_secret: string | undefined
  readonly logging_level: LogThreshold
  readonly log_format: 'text' | 'json'
  readonly log_dir: string | undefined
  readonly log_dir_size: number
  readonly external_log_file: string | undefined
  readonly quiet: boolean
}
