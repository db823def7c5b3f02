# Alerts for Prometheus. Each says what is wrong (summary) and what to do (action). The severity "page" wakes somebody; "ticket" can wait
# until morning.

groups:
  - name: mesos-masters
    rules:
      - alert: MesosNoLeader
        expr: max(master_elected) == 0 or absent(master_elected)
        for: 1m
        labels: { severity: page }
        annotations:
          summary: No master is the leader. Running tasks continue, but no new tasks start.
          action: >-
            Start masters that are down, until more than half of them run. Then find out why none is elected:
            curl http://MASTER:5050/health, and read its log.
      - alert: MesosQuorumLost
        expr: max(registrar_log_voting) < max(registrar_log_quorum)
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Too few masters vote on the registry. No agent can join, and none can be marked unreachable.
          action: >-
            curl http://MASTER:5050/health names the masters that do not vote. Start them with the disks that they had. If too many
            disks are lost for good, see docs/operating/recovery.md.
      - alert: MesosMasterDown
        expr: up{job="mesos-master"} == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The master {{ $labels.instance }} is not responding.
          action: >-
            Look at systemctl status mesos-master on that machine, and start it again. With three masters, a second failure stops the
            cluster.
      - alert: MesosMasterDoesNotVote
        expr: max(registrar_log_ensemble_size) - max(registrar_log_voting) > 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value }} of the masters do not vote on the registry.'
          action: >-
            mesos-log members says which. A master that never comes back is removed with mesos-log members --remove=ADDRESS, and a new one
            added with --add.
      - alert: MesosMasterRestarts
        expr: changes(process_start_time_seconds{job=~"mesos-.*"}[1h]) > 3
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} restarted {{ $value }} times within an hour.'
          action: >-
            Read the last log lines before each exit: journalctl -u mesos-master or -u mesos-agent.
      - alert: MesosRegistrySlow
        expr: registrar_state_store_seconds{quantile="0.9"} > 1 and on (instance) master_elected == 1
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: Writes to the registry take {{ $value | humanizeDuration }}.
          action: >-
            Look for what slows the disks of the masters (iostat -x 1), and give --work_dir a disk of its own. A write that takes longer
            than --registry_store_timeout makes the master exit.
      - alert: MesosMasterBusy
        expr: actors_peers_waiting_events{job="mesos-master"} > 20000
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value }} messages are queued at the master {{ $labels.instance }}.'
          action: >-
            Find the framework that sends most calls: sort by rate(master_framework_calls_total[5m]). Tell it to decline offers for longer, or to
            suppress them.

  - name: mesos-agents
    rules:
      - alert: MesosManyAgentsLost
        expr: >-
          sum(increase(master_slave_unreachable_completed_total[10m])) > 2
        labels: { severity: page }
        annotations:
          summary: '{{ $value | humanize }} agents became unreachable within 10 minutes.'
          action: >-
            The usual cause is a network or power failure. mesos agent list shows the affected agents. Their tasks
            keep running if the hosts are up, and return with their agents.
      - alert: MesosAgentDown
        expr: up{job="mesos-agent"} == 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The agent {{ $labels.instance }} is not responding.
          action: >-
            Look at systemctl status mesos-agent on that machine, and start it again: tasks of frameworks that checkpoint keep running meanwhile.
            If the machine is lost, mesos agent gone ID tells frameworks that its tasks have ended.
      - alert: MesosAgentNotRegistered
        expr: slave_registered == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: The agent {{ $labels.instance }} is running, but is not registered with a master.
          action: >-
            Its log has the cause: no leading master, a wrong --cluster_secret, or a machine that is down for maintenance.
      - alert: MesosDiskFills
        expr: system_work_dir_free_bytes / system_work_dir_total_bytes < 0.1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: The disk with --work_dir of {{ $labels.instance }} has only {{ $value | humanizePercentage }} free.
          action: >-
            On an agent, find the sandboxes that are large (du -xsh WORK_DIR/slaves/*/frameworks/*) and keep old ones for less time
            (--gc_delay). On a master, check what else fills the disk: log_size_bytes is the size of the log.
      - alert: MesosContainersNotStarted
        expr: increase(slave_container_launch_errors_total[15m]) > 5
        labels: { severity: ticket }
        annotations:
          summary: The agent {{ $labels.instance }} could not start {{ $value | humanize }} containers within 15 minutes.
          action: >-
            The log of the agent says why, and so does the last status of each task. Take the agent out of service until it is fixed:
            mesos drain ID.
      - alert: MesosDrainTakesLong
        expr: master_slaves_draining > 0
        for: 6h
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value }} agents have been draining for 6 hours.'
          action: >-
            Frameworks have to acknowledge terminal task updates: a disconnected scheduler blocks the drain. Start it, or tear its
            framework down.

  - name: mesos-tasks
    rules:
      - alert: MesosTasksFail
        expr: >-
          sum(increase(master_tasks_failed_total[15m])) > 20
          and sum(increase(master_tasks_failed_total[15m])) > sum(increase(master_tasks_finished_total[15m]))
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: More tasks fail than finish.
          action: >-
            sum by (reason) (increase(master_task_ends_total{state="TASK_FAILED"}[15m])) says why, and master_framework_tasks_ended_total
            whose they are.
      - alert: MesosTasksLost
        expr: sum(increase(master_tasks_lost_total[15m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value | humanize }} tasks were lost within 15 minutes.'
          action: >-
            Their agents are gone or did not answer. Look at the alerts about agents, and whether the frameworks have started the tasks again.
      - alert: MesosClusterFull
        expr: max(master_cpus_percent) > 0.9 or max(master_mem_percent) > 0.9
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: Tasks hold {{ $value | humanizePercentage }} of the CPUs or the memory of the cluster.
          action: >-
            Add agents, or find the role that uses most: allocator_mesos_role_dominant_share. A quota keeps one role from taking it all.
