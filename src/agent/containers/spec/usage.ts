// Reports of isolators about a running container: its resource use, and whether it exceeds a limit.

import type { Resource } from '../../../messages/resource.ts'
import type { TaskStatusReason } from '../../../messages/status.ts'

/** Why a container is killed for exceeding a resource limit. */
export interface Limitation {
  readonly reason: TaskStatusReason
  readonly message: string
  /** The resource that the container exceeded, with the amount that it used. */
  readonly resources: readonly Resource[]
}

/** The fields of Mesos' `ResourceStatistics` that isolators fill in. */
export interface ContainerStatistics {
  cpus_user_time_secs?: number
  cpus_system_time_secs?: number
  cpus_limit?: number
  cpus_soft_limit?: number
  cpus_nr_periods?: number
  cpus_nr_throttled?: number
  cpus_throttled_time_secs?: number
  processes?: number
  threads?: number
  disk_used_bytes?: number
  disk_limit_bytes?: number
  mem_total_bytes?: number
  mem_rss_bytes?: number
  mem_cache_bytes?: number
  mem_mapped_file_bytes?: number
  mem_swap_bytes?: number
  mem_limit_bytes?: number
  mem_soft_limit_bytes?: number
  net_rx_packets?: number
  net_rx_bytes?: number
  net_rx_errors?: number
  net_rx_dropped?: number
  net_tx_packets?: number
  net_tx_bytes?: number
  net_tx_errors?: number
  net_tx_dropped?: number
  blkio_statistics?: { readonly read_bytes: number; readonly write_bytes: number }
}
