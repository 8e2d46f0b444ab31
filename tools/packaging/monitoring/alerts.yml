# Alert rules for vertx-cluster, for rule_files of Prometheus. docs/monitoring.md says what to do about each.
#
# The job of all nodes is called vertx-cluster: change it here if scrape_configs has another name.
# severity: critical = now, at night too; warning = today.
groups:
  - name: vertx-cluster
    rules:
      # The rules on vxc_ series cannot fire in a total outage, because those series disappear.
      - alert: VertxClusterDown
        expr: max by (job) (up{job="vertx-cluster"}) == 0 or absent({__name__=~"vxc_.+", job="vertx-cluster"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No node of the cluster reports metrics.
          description: 'All nodes are down or unreachable, or Prometheus has lost its targets: vxc status, vxc check'
      - alert: VertxClusterNoPrimary
        expr: max by (job) (vxc_is_primary) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: Nobody is the primary, so nothing can be written.
          description: 'A majority of the voters has to run and reach each other: vxc status, vxc check'
      - alert: VertxClusterSplitBrain
        expr: count by (job) (count by (job, cluster_id) (vxc_cluster_info)) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The nodes belong to {{ $value }} different clusters, so clients see different data and locks.
          description: 'Run vxc status with all endpoints, and stop the nodes of the wrong cluster: docs/recovery.md, Two clusters'
      - alert: VertxClusterConflict
        expr: vxc_cluster_conflicts > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A peer of {{ $labels.instance }} belongs to another cluster or lists other founders.
          description: 'vxc status prints the reason: docs/recovery.md, Two clusters'
      - alert: VertxClusterNodeDown
        expr: up{job="vertx-cluster"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot be asked.'
          description: 'Does vxcd run there? Its log ends with the reason. docs/events.md says what the status of its end means.'
      - alert: VertxClusterNodeHangs
        expr: vxc_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The node at {{ $labels.instance }} runs, but its loop stands still.
          description: 'Look for a disk or a network drive that hangs (dmesg), and restart the node if it stays so.'
      - alert: VertxClusterMemberSilent
        expr: vxc_member_reachable == 0 and on (job, instance) vxc_is_primary == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The primary hears nothing of member {{ $labels.member }}.
          description: 'Start it again, or replace it: vxc member list, vxc member remove, vxc member add'
      - alert: VertxClusterNoVoterToLose
        expr: vxc_voters_to_lose == 0 and on (job, instance) min by (job, instance) (vxc_member_reachable) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: If one more voter falls silent, nothing can be written.
          description: 'Bring the silent member back before anything else is restarted: vxc check'
      - alert: VertxClusterMemberBehind
        expr: vxc_member_behind_entries > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.member }} lacks {{ $value }} entries.
          description: 'Its disk or its network is slower than the others: compare vxc_flush_duration_seconds.'
      - alert: VertxClusterElections
        expr: increase(vxc_elections_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: The cluster elects a primary again and again.
          description: 'Writes pause each time. Look for slow flushes, lost packets or paused machines; logs name the reason.'
      - alert: VertxClusterDiskFull
        expr: vxc_disk_full == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is full; writes that need room are refused.
          description: 'Make room on that volume; the node goes on by itself.'
      - alert: VertxClusterDiskFillsUp
        expr: vxc_disk_free_bytes / vxc_disk_size_bytes < 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} left.
          description: 'Make room before it is full: old snapshots and backups lie there as well.'
      - alert: VertxClusterDiskHangs
        expr: vxc_disk_slow_seconds > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Flushes on {{ $labels.instance }} take half a second or do not end.
          description: 'Who else writes to that disk? On the primary all writes wait: vxc member transfer'
      - alert: VertxClusterFlushesSlow
        expr: histogram_quantile(0.99, rate(vxc_flush_duration_seconds_bucket[10m])) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: One in a hundred flushes on {{ $labels.instance }} takes {{ $value | humanizeDuration }}.
          description: 'No write is faster than that. Give the data directory a disk of its own: vxc doctor'
      - alert: VertxClusterWritesSlow
        expr: histogram_quantile(0.99, rate(vxc_write_duration_seconds_bucket[10m])) > 0.25
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: One in a hundred writes takes {{ $value | humanizeDuration }}.
          description: 'Compare flushes of the members, and their lag: a write waits for a majority.'
      - alert: VertxClusterLoopSlow
        expr: min_over_time(vxc_loop_delay_seconds[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The node at {{ $labels.instance }} takes {{ $value | humanizeDuration }} for an answer.
          description: 'It lacks processor time, or its clients ask for very much at once.'
      - alert: VertxClusterBoundNearlyTaken
        expr: vxc_bound_used{bound=~"connections|sessions|quota"} / vxc_bound_limit > 0.85
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.bound }}: {{ $value | humanizePercentage }} of the limit is taken on {{ $labels.instance }}.'
          description: 'Beyond it clients are refused. Who has them: vxc session list, vxc namespace list'
      - alert: VertxClusterTenantNearLimit
        expr: max without (instance) (vxc_limit_used / vxc_limit) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '"{{ $labels.name }}" uses {{ $value | humanizePercentage }} of its {{ $labels.resource }} limit.'
          description: 'Requests above the limit are rejected. Reduce the usage, or raise the limit: vxc limit list, vxc limit set'
      # A timestamp, because increase() misses corruption that was found before the first scrape. changes() covers
      # a node whose clock is wrong.
      - alert: VertxClusterCorruption
        expr: >
          vxc_corruption_last_timestamp_seconds > 0 and (
            abs(time() - vxc_corruption_last_timestamp_seconds) < 86400
            or changes(vxc_corruption_last_timestamp_seconds[1d]) > 0)
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} detected corrupt data in the last 24 hours.'
          description: 'Check its disk and memory, even if it has repaired itself: vxc check, docs/recovery.md'
      - alert: VertxClusterStatePinned
        expr: vxc_state_pinned_bytes > 1e9
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Another process keeps {{ $value | humanize1024 }}B of old pages on {{ $labels.instance }}.
          description: 'The file of the state grows meanwhile. The log names the process (reader_pins): end it.'
      - alert: VertxClusterCertificateEnds
        expr: vxc_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}.
          description: 'Copy a new one to the node, which takes it within a minute: vxc cert issue certs node'
      - alert: VertxClusterCertificateNearEnd
        expr: vxc_certificate_expiry_timestamp_seconds - time() < 3 * 86400
        labels: {severity: critical}
        annotations:
          summary: The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}; clients refuse it then.
          description: 'Copy a new one to the node, which takes it within a minute: vxc cert issue certs node'
      - alert: VertxClusterBackupOld
        expr: >
          time() - vxc_backup_last_timestamp_seconds > 3 * vxc_backup_interval_seconds
          and time() - process_start_time_seconds > vxc_backup_interval_seconds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The newest backup is older than three intervals.
          description: 'vxc check says why, and so does the log. By hand: vxc snapshot save FILE'
      - alert: VertxClusterBackupFails
        expr: increase(vxc_backup_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} could not make a backup.'
          description: 'vxc check says why: no room, no such folder, no right to write there.'
      - alert: VertxClusterVersionsDiffer
        expr: count by (job) (count by (job, version) (vxc_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: Members have run {{ $value }} releases for a day.
          description: 'Finish the upgrade, one member after the other: docs/upgrade.md'
