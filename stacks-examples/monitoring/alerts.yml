# Every manager reports the swarm as it knows it. These rules take the leader's word.
groups:
  - name: skep
    rules:
      - alert: SkepNoLeader
        expr: max(skep_raft_has_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The swarm has no leader, so nothing can change. Run `skep doctor`."

      - alert: SkepLeaderChanges
        expr: max(changes(skep_raft_term[15m])) > 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Managers elect a leader again and again. Check their disks and network."

      - alert: SkepNodeDown
        expr: max by (node) (skep_swarm_node_ready and on (instance) swarm_manager_leader == 1) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.node }} does not answer the leader."

      - alert: SkepNoMetrics
        expr: up{job="skep"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gives no metrics. Is metrics-addr set there?"

      - alert: SkepTasksMissing
        expr: max by (service) ((skep_service_desired_tasks{mode!~".*job"} - skep_service_running_tasks) and on (instance) swarm_manager_leader == 1) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Service {{ $labels.service }} lacks tasks. Run `skep why {{ $labels.service }}`."

      - alert: SkepCrashLoop
        expr: max by (service) (delta(skep_service_restarts[10m])) > 3
        labels: {severity: critical}
        annotations:
          summary: "Tasks of {{ $labels.service }} keep ending. Run `skep why {{ $labels.service }}`."

      - alert: SkepUpdatePaused
        expr: max by (service) (skep_service_update_paused and on (instance) swarm_manager_leader == 1) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The update of {{ $labels.service }} is paused. Run `skep why {{ $labels.service }}`."

      - alert: SkepStackMixed
        expr: max by (stack) (skep_stack_mixed) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Stack {{ $labels.stack }} runs old and new versions. Run `skep why {{ $labels.stack }}`."

      - alert: SkepJobFailedOrMissed
        expr: max by (service) (skep_job_failed + skep_job_missed) > 0
        labels: {severity: warning}
        annotations:
          summary: "The last run of {{ $labels.service }} failed or did not start. Run `skep job history {{ $labels.service }}`."

      - alert: SkepBackupOverdue
        expr: (time() - max by (volume, slot) (skep_volume_backup_due_timestamp_seconds)) / 3600 > 3
        labels: {severity: critical}
        annotations:
          summary: "The backup of volume {{ $labels.volume }} is three hours overdue. Run `skep doctor`."

      - alert: SkepSwarmBackupOld
        expr: (time() - max by (target) (skep_swarm_backup_timestamp_seconds)) / 3600 > 27
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The swarm's state was not saved to {{ $labels.target }} for over a day. Run `skep doctor`."

      - alert: SkepVolumeUnprotected
        expr: max by (volume, slot) (skep_volume_problems) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The backups or copies of volume {{ $labels.volume }} fail or are late. Run `skep doctor`."

      - alert: SkepCertificateNotRenewed
        expr: max by (route) (skep_route_certificate_failures + skep_route_dns_wrong) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The DNS record or the certificate of {{ $labels.route }} has a problem. Run `skep why {{ $labels.route }}`."

      - alert: SkepCertificateExpires
        expr: min by (route) (skep_route_certificate_expiry_timestamp_seconds - time()) < 172800
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.route }} expires within two days."

      - alert: SkepPlannersSlow
        expr: histogram_quantile(0.9, sum by (le) (rate(skep_planner_delay_seconds_bucket[5m]))) > 2.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Decisions take seconds. The leader may be short of CPU, or the disks of managers slow."

      - alert: SkepDiskNearlyFull
        expr: skep_node_disk_used_bytes / skep_node_disk_size_bytes > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full. Run `skep system df` there."

      - alert: SkepMemoryNearLimit
        expr: skep_container_memory_bytes / skep_container_memory_limit_bytes > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Container {{ $labels.name }} is near its memory limit."
