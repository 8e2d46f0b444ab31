# Prometheus alert rules for vertx-cluster. The runbook is in docs/operators/recovery.md, "Alert runbook".
#
# The rules assume that the scrape job is named vertx-cluster; edit them if yours has another name.
# A test compares the thresholds with those of vxc check, in src/node/diagnosis/thresholds.h.
# Severity: critical = page the on-call operator; warning = handle within a day.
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
          description: 'All nodes are down or unreachable, or Prometheus has lost its targets. Run vxc status.'
      # The primary need not be among the targets: a standby site may have its own Prometheus.
      - alert: VertxClusterNoPrimary
        expr: max by (job) (vxc_is_primary) == 0 unless on (job) vxc_has_primary == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The cluster has no primary; writes are rejected.
          description: 'A majority of the voters must be running and able to reach each other. Run vxc check.'
      - alert: VertxClusterSplitBrain
        expr: count by (job) (count by (job, cluster_id) (vxc_cluster_info)) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The nodes belong to {{ $value }} different clusters, so clients see different data and locks.
          description: 'Run vxc status with all endpoints and stop the nodes of the wrong cluster. See docs/operators/recovery.md, Split brain.'
      - alert: VertxClusterConflict
        expr: vxc_cluster_conflicts > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A peer of {{ $labels.instance }} belongs to another cluster or has a different --initial-cluster.
          description: 'vxc status prints the reason. See docs/operators/recovery.md, Split brain.'
      - alert: VertxClusterNodeDown
        expr: up{job="vertx-cluster"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped.'
          description: 'Check whether vxcd is running. If it exited, its server log and exit status give the reason (vxc explain).'
      - alert: VertxClusterNodeHangs
        expr: vxc_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The node at {{ $labels.instance }} is running, but its event loop is stalled.
          description: 'Check dmesg for an unresponsive disk or network file system. Restart the node if it does not recover.'
      - alert: VertxClusterMemberSilent
        expr: vxc_member_reachable == 0 and on (job, instance) vxc_is_primary == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The primary cannot reach member {{ $labels.member }}.
          description: 'Restart the member, or replace it with vxc member remove and vxc member add.'
      - alert: VertxClusterNoVoterToLose
        expr: vxc_voters_to_lose == 0 and on (job, instance) (vxc_member_reachable == 0 unless vxc_member_voter == 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: One more voter failure will cause quorum loss.
          description: 'Bring the unreachable member back before you restart any other. vxc check names it.'
      - alert: VertxClusterVotersMissing
        expr: max by (job) (vxc_voters_missing and on (job, instance) vxc_is_primary == 1) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The cluster lacks {{ $value }} of its intended voters, so it tolerates fewer failures.
          description: 'Start a node in a voting site, or run vxc member promote. vxc check names the site.'
      # Under load, a distant standby always has many entries in flight, so its lag in seconds decides.
      - alert: VertxClusterMemberBehind
        expr: >
          (vxc_member_behind_entries > 10000 unless (vxc_member_voter == 0 and vxc_member_lag_seconds <= 10))
          or (vxc_member_behind_entries > 0 and vxc_member_lag_seconds > 10 < +Inf and vxc_member_reachable == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.member }} is {{ $value }} entries behind the primary.
          description: 'Its disk or network is too slow for replication. Compare vxc_flush_duration_seconds across members.'
      # Either the primary reports it, or at least half of the site's scraped nodes do. An unknown lag is +Inf.
      - alert: VertxClusterSiteLag
        expr: >
          count by (job, site_name) (vxc_site_lag_seconds > 10 and vxc_site_voters == 0)
          or avg by (job, site_name) (
            (vxc_site_info and vxc_site_voters == 0)
            * on (job, instance) group_left () (vxc_replication_lag_seconds > bool 10)) >= 0.5
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The replication lag of standby site {{ $labels.site_name }} is above 10 s or unknown.
          description: 'A failover would lose the writes that the site lacks. Run vxc site status, and check its nodes and the link.'
      - alert: VertxClusterFailoverIncomplete
        expr: vxc_failover_incomplete == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A site failover has started on {{ $labels.instance }} but not completed.
          description: 'The node no longer follows the old active site. Repeat vxc site failover. See docs/operators/sites.md, Failover.'
      - alert: VertxClusterEpochsDiffer
        expr: max by (job) (vxc_epoch) > min by (job) (vxc_epoch)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Some nodes have not learned of the failover to epoch {{ $value }}.
          description: 'The old active site may still accept writes, which will be lost. Stop its nodes. See docs/operators/sites.md, Failover.'
      # Voters in three sites are a supported topology. With two, the loss of one site can stop the cluster.
      - alert: VertxClusterSwitchoverIncomplete
        expr: max by (job) (count by (job, instance) (vxc_site_voters > 0)) == 2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The voters are spread over two sites.
          description: 'Writes may wait for the link between them. Run vxc site switchover with the site that should be active.'
      - alert: VertxClusterElections
        expr: increase(vxc_elections_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: The cluster has frequent leader elections.
          description: 'Each election pauses writes. Check for slow fsync, packet loss and paused VMs; the server logs give the reason.'
      - alert: VertxClusterDiskFull
        expr: vxc_disk_full == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is full.
          description: 'Writes that add data fail unless a majority has space. Free space on the data volume. The node resumes automatically.'
      - alert: VertxClusterDiskFillsUp
        expr: vxc_disk_free_bytes / vxc_disk_size_bytes < 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The disk of {{ $labels.instance }} has only {{ $value | humanizePercentage }} free.
          description: 'Free space before the disk is full, for example by deleting old snapshots and backups.'
      - alert: VertxClusterDiskHangs
        expr: vxc_disk_slow_seconds > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.instance }} is unresponsive, or fsync takes more than 500 ms.
          description: 'Check for other I/O on that disk. If the node is the primary, all writes wait: run vxc member transfer.'
      - alert: VertxClusterFlushesSlow
        expr: histogram_quantile(0.99, rate(vxc_flush_duration_seconds_bucket[10m])) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The p99 fsync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}.
          description: 'Every write waits for an fsync. Use a dedicated disk for the data directory; vxc doctor measures it.'
      - alert: VertxClusterWritesSlow
        expr: histogram_quantile(0.99, rate(vxc_write_duration_seconds_bucket[10m])) > 0.25
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The p99 write latency is {{ $value | humanizeDuration }}.
          description: 'A write waits for a quorum. Compare the fsync latency and replication lag of the members.'
      - alert: VertxClusterLoopSlow
        expr: min_over_time(vxc_loop_delay_seconds[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The event loop of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to respond.
          description: 'The node is short of CPU or overloaded by clients.'
      - alert: VertxClusterBoundNearlyTaken
        expr: vxc_bound_used{bound=~"connections|sessions|quota"} / vxc_bound_limit > 0.85
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its {{ $labels.bound }} limit.'
          description: 'Requests above the limit are rejected. Find the consumers with vxc session list and vxc namespace list.'
      - alert: VertxClusterTenantNearLimit
        expr: max without (instance) (vxc_limit_used / vxc_limit) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '"{{ $labels.name }}" uses {{ $value | humanizePercentage }} of its {{ $labels.resource }} limit.'
          description: 'Requests above the limit are rejected. Reduce the usage (vxc limit list) or raise the limit (vxc limit set).'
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
          description: 'Check its disk and memory, even if it has repaired itself. See docs/operators/recovery.md, Corruption.'
      - alert: VertxClusterMemoryShort
        expr: vxc_paging_seconds >= 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The working set of {{ $labels.instance }} exceeds its memory, so requests wait for disk reads.
          description: 'Raise the memory limit of all members. See docs/operators/recovery.md, Working set exceeds memory.'
      - alert: VertxClusterStatePinned
        expr: vxc_state_pinned_bytes > 16777216
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Another process pins {{ $value | humanize1024 }}B of old state pages on {{ $labels.instance }}.
          description: 'The state file grows until that process exits. The reader_pins event in the server log identifies it.'
      - alert: VertxClusterCertificateEnds
        expr: vxc_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          description: 'Renew it (vxc cert issue certs node) and copy it to the node, which reloads it within a minute.'
      - alert: VertxClusterCertificateNearEnd
        expr: vxc_certificate_expiry_timestamp_seconds - time() < 3 * 86400
        labels: {severity: critical}
        annotations:
          summary: The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}; clients will then reject the node.
          description: 'Renew it (vxc cert issue certs node) and copy it to the node, which reloads it within a minute.'
      - alert: VertxClusterBackupOld
        expr: >
          time() - vxc_backup_last_timestamp_seconds > 3 * vxc_backup_interval_seconds
          and time() - process_start_time_seconds > vxc_backup_interval_seconds
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The latest backup is more than three intervals old.
          description: 'vxc check and the server log give the reason. To take a snapshot manually, run vxc snapshot save FILE.'
      - alert: VertxClusterBackupFails
        expr: increase(vxc_backup_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: A backup failed on {{ $labels.instance }}.
          description: 'vxc check gives the reason, such as a full disk, a missing directory or no write permission.'
      - alert: VertxClusterVersionsDiffer
        expr: count by (job) (count by (job, version) (vxc_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: The members have been running {{ $value }} different versions for a day.
          description: 'Finish the rolling upgrade. See docs/operators/upgrade.md.'
