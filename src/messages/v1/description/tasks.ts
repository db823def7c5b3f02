// Commands, containers, checks, tasks and their statuses of the v1 API. `grammar.ts` explains the form.

export const TASKS = `
CommandInfo: uris:.URI* environment:Environment value user=5 shell:bool(true) arguments*
  .URI: value! executable:bool extract:bool(true) cache:bool output_file checksum~
Environment: variables:.Variable*
  .Variable: name! value type:.Type(VALUE) secret:Secret
    .Type = UNKNOWN VALUE SECRET

ContainerInfo: type:.Type! volumes:Volume* docker:.DockerInfo hostname mesos:.MesosInfo
    network_infos=7:NetworkInfo* linux_info:LinuxInfo rlimit_info:RLimitInfo tty_info:TTYInfo
  .DockerInfo: image! network:.Network(HOST) port_mappings:.PortMapping* privileged:bool(false)
      parameters:Parameter* force_pull_image:bool volume_driver
    .Network = HOST=1 BRIDGE NONE USER
    .PortMapping: host_port:uint32! container_port:uint32! protocol
  .MesosInfo: image:Image
  .Type = DOCKER=1 MESOS
NetworkInfo: groups=3* labels:Labels ip_addresses:.IPAddress* name port_mappings:.PortMapping*
  .IPAddress: protocol:.Protocol(IPv4) ip_address
  .PortMapping: host_port:uint32! container_port:uint32! protocol
  .Protocol = IPv4=1 IPv6
LinuxInfo: capability_info:CapabilityInfo bounding_capabilities:CapabilityInfo
    effective_capabilities:CapabilityInfo share_pid_namespace:bool seccomp:SeccompInfo ipc_mode:.IpcMode
    shm_size:uint32 share_cgroups:bool(true)
  .IpcMode = UNKNOWN PRIVATE SHARE_PARENT
CapabilityInfo: capabilities:.Capability*
  .Capability = UNKNOWN CHOWN=1000 DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP
      LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO
      SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD
      LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ
      PERFMON BPF CHECKPOINT_RESTORE
SeccompInfo: profile_name unconfined:bool
RLimitInfo: rlimits:.RLimit*
  .RLimit: type:.Type hard:uint64 soft:uint64
    .Type = UNKNOWN RLMT_AS RLMT_CORE RLMT_CPU RLMT_DATA RLMT_FSIZE RLMT_LOCKS RLMT_MEMLOCK RLMT_MSGQUEUE
        RLMT_NICE RLMT_NOFILE RLMT_NPROC RLMT_RSS RLMT_RTPRIO RLMT_RTTIME RLMT_SIGPENDING RLMT_STACK
TTYInfo: window_size:.WindowSize
  .WindowSize: rows:uint32! columns:uint32!
ContainerStatus: network_infos:NetworkInfo* cgroup_info:CgroupInfo executor_pid:uint32 container_id:ContainerID
CgroupInfo: net_cls:.NetCls
  .NetCls: classid:uint32

CheckInfo: type:.Type command:.Command http:.Http delay_seconds:double(15) interval_seconds:double(10)
    timeout_seconds:double(20) tcp:.Tcp
  .Command: command:CommandInfo!
  .Http: port:uint32! path
  .Tcp: port:uint32!
  .Type = UNKNOWN COMMAND HTTP TCP
HealthCheck: http:.HTTPCheckInfo delay_seconds:double(15) interval_seconds:double(10) timeout_seconds:double(20)
    consecutive_failures:uint32(3) grace_period_seconds:double(10) command:CommandInfo type:.Type
    tcp:.TCPCheckInfo
  .HTTPCheckInfo: port:uint32! path scheme statuses:uint32* protocol:NetworkInfo.Protocol(IPv4)
  .TCPCheckInfo: port:uint32! protocol:NetworkInfo.Protocol(IPv4)
  .Type = UNKNOWN COMMAND HTTP TCP
CheckStatusInfo: type:CheckInfo.Type command:.Command http:.Http tcp:.Tcp
  .Command: exit_code:int32
  .Http: status_code:uint32
  .Tcp: succeeded:bool
DiscoveryInfo: visibility:.Visibility! name environment location version ports:Ports labels:Labels
  .Visibility = FRAMEWORK CLUSTER EXTERNAL
Ports: ports:Port*
Port: number:uint32! name protocol visibility:DiscoveryInfo.Visibility labels:Labels

KillPolicy: grace_period:DurationInfo shutdown_delay=1000:DurationInfo drain_delay:DurationInfo
ExecutorInfo: executor_id:ExecutorID! data=4:bytes resources:Resource* command=7:CommandInfo
    framework_id:FrameworkID name source container:ContainerInfo discovery:DiscoveryInfo
    shutdown_grace_period:DurationInfo labels:Labels type:.Type
  .Type = UNKNOWN DEFAULT CUSTOM
TaskInfo: name! task_id:TaskID! agent_id:AgentID! resources:Resource* executor:ExecutorInfo data:bytes
    command:CommandInfo health_check:HealthCheck container:ContainerInfo labels:Labels discovery:DiscoveryInfo
    kill_policy:KillPolicy check:CheckInfo max_completion_time:DurationInfo limits:Value.Scalar{}
TaskGroupInfo: tasks:TaskInfo*
TaskState = TASK_STARTING TASK_RUNNING TASK_FINISHED TASK_FAILED TASK_KILLED TASK_LOST TASK_STAGING TASK_ERROR
    TASK_KILLING TASK_DROPPED TASK_UNREACHABLE TASK_GONE TASK_GONE_BY_OPERATOR TASK_UNKNOWN
TaskStatus: task_id:TaskID! state:TaskState! data:bytes message agent_id:AgentID timestamp:double
    executor_id:ExecutorID healthy:bool source:.Source reason:.Reason uuid:bytes labels:Labels
    container_status:ContainerStatus unreachable_time:TimeInfo check_status:CheckStatusInfo
    limitation:TaskResourceLimitation
  .Reason = REASON_COMMAND_EXECUTOR_FAILED REASON_EXECUTOR_TERMINATED REASON_EXECUTOR_UNREGISTERED
      REASON_FRAMEWORK_REMOVED REASON_GC_ERROR REASON_INVALID_FRAMEWORKID REASON_INVALID_OFFERS
      REASON_MASTER_DISCONNECTED REASON_CONTAINER_LIMITATION_MEMORY REASON_RECONCILIATION
      REASON_AGENT_DISCONNECTED REASON_AGENT_REMOVED REASON_AGENT_RESTARTED REASON_AGENT_UNKNOWN
      REASON_TASK_INVALID REASON_TASK_UNAUTHORIZED REASON_TASK_UNKNOWN REASON_CONTAINER_PREEMPTED
      REASON_RESOURCES_UNKNOWN REASON_CONTAINER_LIMITATION REASON_CONTAINER_LIMITATION_DISK
      REASON_CONTAINER_LAUNCH_FAILED REASON_CONTAINER_UPDATE_FAILED REASON_EXECUTOR_REGISTRATION_TIMEOUT
      REASON_EXECUTOR_REREGISTRATION_TIMEOUT REASON_TASK_GROUP_INVALID REASON_TASK_GROUP_UNAUTHORIZED
      REASON_IO_SWITCHBOARD_EXITED REASON_TASK_CHECK_STATUS_UPDATED REASON_TASK_HEALTH_CHECK_STATUS_UPDATED
      REASON_TASK_KILLED_DURING_LAUNCH REASON_AGENT_REMOVED_BY_OPERATOR REASON_AGENT_REREGISTERED
      REASON_MAX_COMPLETION_TIME_REACHED REASON_AGENT_DRAINING
  .Source = SOURCE_MASTER SOURCE_AGENT SOURCE_EXECUTOR
TaskResourceLimitation: resources:Resource*
Task: name! task_id:TaskID! framework_id:FrameworkID! executor_id:ExecutorID agent_id:AgentID! state:TaskState!
    resources:Resource* statuses:TaskStatus* status_update_state:TaskState status_update_uuid:bytes
    labels:Labels discovery:DiscoveryInfo container:ContainerInfo user health_check:HealthCheck
    kill_policy:KillPolicy limits:Value.Scalar{}
`
