# Each alert fires while its cause lasts and rests afterwards: promtool test rules alerts_test.yml
rule_files: [../../../tools/packaging/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  # One node fails, then the other.
  - interval: 1m
    input_series:
      - {series: 'up{job="vertx-cluster",instance="a"}', values: '1x5 0x30'}
      - {series: 'vxc_up{job="vertx-cluster",instance="a"}', values: '1x5 stale'}
      - {series: 'up{job="vertx-cluster",instance="b"}', values: '1x15 0x20'}
      - {series: 'vxc_up{job="vertx-cluster",instance="b"}', values: '1x15 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterDown",alertstate="firing"})', eval_time: 14m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterDown",alertstate="firing"})', eval_time: 18m, exp_samples: [{labels: '{}', value: 1}]}
  # Node b runs in another cluster for a while. The cluster of another job does not count.
  - interval: 1m
    input_series:
      - {series: 'vxc_cluster_info{job="vertx-cluster",instance="a",cluster_id="1"}', values: '1x20'}
      - {series: 'vxc_cluster_info{job="vertx-cluster",instance="b",cluster_id="2"}', values: '1x9 stale'}
      - {series: 'vxc_cluster_info{job="vertx-cluster",instance="b",cluster_id="1"}', values: '_x10 1x10'}
      - {series: 'vxc_cluster_info{job="other",instance="c",cluster_id="3"}', values: '1x20'}
      - {series: 'vxc_cluster_conflicts{job="vertx-cluster",instance="a"}', values: '1x9 0x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterSplitBrain",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterSplitBrain",alertstate="firing"})', eval_time: 15m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterConflict",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterConflict",alertstate="firing"})', eval_time: 15m, exp_samples: []}
  # Service discovery drops all targets.
  - interval: 1m
    input_series:
      - {series: 'up{job="vertx-cluster",instance="a"}', values: '1x5 stale'}
      - {series: 'vxc_up{job="vertx-cluster",instance="a"}', values: '1x5 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterDown",alertstate="firing"})', eval_time: 5m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterDown",alertstate="firing"})', eval_time: 8m, exp_samples: [{labels: '{}', value: 1}]}
  # The target answers, but it is not a node.
  - interval: 1m
    input_series:
      - {series: 'up{job="vertx-cluster",instance="a"}', values: '1x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterDown",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}
  # Corruption before the first scrape; the alert resolves after a day.
  - interval: 4m
    input_series:
      - {series: 'vxc_corruption_last_timestamp_seconds{job="vertx-cluster",instance="a"}', values: '1x400'}
      - {series: 'vxc_corruption_last_timestamp_seconds{job="vertx-cluster",instance="b"}', values: '0x400'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterCorruption",alertstate="firing"})', eval_time: 4m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterCorruption",alertstate="firing"})', eval_time: 23h, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterCorruption",alertstate="firing"})', eval_time: 25h, exp_samples: []}
  # Corruption on a node whose clock is wrong.
  - interval: 1m
    input_series:
      - {series: 'vxc_corruption_last_timestamp_seconds{job="vertx-cluster",instance="a"}', values: '0x5 999999x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterCorruption",alertstate="firing"})', eval_time: 4m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterCorruption",alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'vxc_is_primary{job="vertx-cluster",instance="a"}', values: '0+0x30 1+0x30'}
      - {series: 'vxc_is_primary{job="vertx-cluster",instance="b"}', values: '0+0x30 0+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterNoPrimary",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterNoPrimary",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'up{job="vertx-cluster",instance="a"}', values: '0+0x30 1+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterNodeDown",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterNodeDown",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_up{job="vertx-cluster",instance="a"}', values: '0+0x30 1+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterNodeHangs",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterNodeHangs",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_is_primary{job="vertx-cluster",instance="a"}', values: '1+0x30 1+0x30'}
      - {series: 'vxc_member_reachable{job="vertx-cluster",instance="a",member="3"}', values: '0+0x30 1+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterMemberSilent",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterMemberSilent",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_voters_to_lose{job="vertx-cluster",instance="a"}', values: '0+0x30 1+0x30'}
      - {series: 'vxc_member_reachable{job="vertx-cluster",instance="a",member="3"}', values: '0+0x30 1+0x30'}
      - {series: 'vxc_member_reachable{job="vertx-cluster",instance="a",member="2"}', values: '1+0x30 1+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterNoVoterToLose",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterNoVoterToLose",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_member_behind_entries{job="vertx-cluster",instance="a",member="3"}', values: '20000+0x30 12+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterMemberBehind",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterMemberBehind",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_elections_total{job="vertx-cluster",instance="a"}', values: '2+1x30 32+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterElections",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterElections",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_disk_full{job="vertx-cluster",instance="a"}', values: '1+0x30 0+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterDiskFull",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterDiskFull",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_disk_free_bytes{job="vertx-cluster",instance="a"}', values: '5+0x30 50+0x30'}
      - {series: 'vxc_disk_size_bytes{job="vertx-cluster",instance="a"}', values: '100+0x30 100+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterDiskFillsUp",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterDiskFillsUp",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_disk_slow_seconds{job="vertx-cluster",instance="a"}', values: '1+60x30 0+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterDiskHangs",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterDiskHangs",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_flush_duration_seconds_bucket{job="vertx-cluster",instance="a",le="0.1"}', values: '0+10x30 300+100x30'}
      - {series: 'vxc_flush_duration_seconds_bucket{job="vertx-cluster",instance="a",le="1"}', values: '0+100x30 3000+100x30'}
      - {series: 'vxc_flush_duration_seconds_bucket{job="vertx-cluster",instance="a",le="+Inf"}', values: '0+100x30 3000+100x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterFlushesSlow",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterFlushesSlow",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_write_duration_seconds_bucket{job="vertx-cluster",instance="a",le="0.25"}', values: '0+10x30 300+100x30'}
      - {series: 'vxc_write_duration_seconds_bucket{job="vertx-cluster",instance="a",le="1"}', values: '0+100x30 3000+100x30'}
      - {series: 'vxc_write_duration_seconds_bucket{job="vertx-cluster",instance="a",le="+Inf"}', values: '0+100x30 3000+100x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterWritesSlow",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterWritesSlow",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_loop_delay_seconds{job="vertx-cluster",instance="a"}', values: '0.4+0x30 0.0002+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterLoopSlow",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterLoopSlow",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_bound_used{job="vertx-cluster",instance="a",bound="sessions"}', values: '90+0x30 10+0x30'}
      - {series: 'vxc_bound_limit{job="vertx-cluster",instance="a",bound="sessions"}', values: '100+0x30 100+0x30'}
      - {series: 'vxc_bound_used{job="vertx-cluster",instance="a",bound="clean_rows"}', values: '100+0x30 100+0x30'}
      - {series: 'vxc_bound_limit{job="vertx-cluster",instance="a",bound="clean_rows"}', values: '100+0x30 100+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterBoundNearlyTaken",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterBoundNearlyTaken",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_limit_used{job="vertx-cluster",instance="a",resource="namespace-bytes",name="shop"}', values: '95+0x30 90+0x30'}
      - {series: 'vxc_limit_used{job="vertx-cluster",instance="b",resource="namespace-bytes",name="shop"}', values: '95+0x30 90+0x30'}
      - {series: 'vxc_limit{job="vertx-cluster",instance="a",resource="namespace-bytes",name="shop"}', values: '100+0x61'}
      - {series: 'vxc_limit{job="vertx-cluster",instance="b",resource="namespace-bytes",name="shop"}', values: '100+0x61'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterTenantNearLimit",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterTenantNearLimit",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_paging_seconds{job="vertx-cluster",instance="a"}', values: '0+60x30 15+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterMemoryShort",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterMemoryShort",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_state_pinned_bytes{job="vertx-cluster",instance="a"}', values: '2000000000+0x30 0+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterStatePinned",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterStatePinned",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 4m
    input_series:
      - {series: 'vxc_certificate_expiry_timestamp_seconds{job="vertx-cluster",instance="a"}', values: '1728000+0x30 31536000+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterCertificateEnds",alertstate="firing"})', eval_time: 2h, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterCertificateEnds",alertstate="firing"})', eval_time: 4h, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'vxc_certificate_expiry_timestamp_seconds{job="vertx-cluster",instance="a"}', values: '172800+0x30 31536000+0x30'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterCertificateNearEnd",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterCertificateNearEnd",alertstate="firing"})', eval_time: 60m, exp_samples: []}
  - interval: 4m
    input_series:
      - {series: 'vxc_backup_last_timestamp_seconds{job="vertx-cluster",instance="a"}', values: '0+0x60 14400+0x30'}
      - {series: 'vxc_backup_interval_seconds{job="vertx-cluster",instance="a"}', values: '3600+0x91'}
      - {series: 'process_start_time_seconds{job="vertx-cluster",instance="a"}', values: '0+0x91'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterBackupOld",alertstate="firing"})', eval_time: 4h, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterBackupOld",alertstate="firing"})', eval_time: 5h, exp_samples: []}
  - interval: 4m
    input_series:
      - {series: 'vxc_backup_failures_total{job="vertx-cluster",instance="a"}', values: '0+0x5 1+0x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterBackupFails",alertstate="firing"})', eval_time: 1h, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterBackupFails",alertstate="firing"})', eval_time: 4h, exp_samples: []}
  - interval: 4m
    input_series:
      - {series: 'vxc_build_info{job="vertx-cluster",instance="a",version="1"}', values: '1+0x410'}
      - {series: 'vxc_build_info{job="vertx-cluster",instance="b",version="2"}', values: '1+0x376 stale'}
      - {series: 'vxc_build_info{job="vertx-cluster",instance="b",version="1"}', values: '_x376 1+0x34'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterVersionsDiffer",alertstate="firing"})', eval_time: 25h, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterVersionsDiffer",alertstate="firing"})', eval_time: 27h, exp_samples: []}
  # Only the active site is scraped. Site b is healthy, lags, recovers, and then its lag is unknown.
  - interval: 1m
    input_series:
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="a1",site_name="a"}', values: '3x25'}
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="a1",site_name="b"}', values: '0x25'}
      - {series: 'vxc_site_lag_seconds{job="vertx-cluster",instance="a1",site_name="a"}', values: '0x25'}
      - {series: 'vxc_site_lag_seconds{job="vertx-cluster",instance="a1",site_name="b"}', values: '0.3x4 11+60x4 0.3x4 Inf Inf Inf Inf Inf'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing"})', eval_time: 4m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing",site_name="b"})', eval_time: 9m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing"})', eval_time: 14m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing",site_name="b"})', eval_time: 19m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing"})', eval_time: 19m, exp_samples: [{labels: '{}', value: 1}]}
  # Only the standby site is scraped. One lagging node of three does not make the site lag; two do.
  - interval: 1m
    input_series:
      - {series: 'vxc_site_info{job="vertx-cluster",instance="b1",site_name="b"}', values: '1x19'}
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="b1",site_name="b"}', values: '0x19'}
      - {series: 'vxc_replication_lag_seconds{job="vertx-cluster",instance="b1"}', values: '0.3x4 11+60x14'}
      - {series: 'vxc_site_info{job="vertx-cluster",instance="b2",site_name="b"}', values: '1x19'}
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="b2",site_name="b"}', values: '0x19'}
      - {series: 'vxc_replication_lag_seconds{job="vertx-cluster",instance="b2"}', values: '0.3x9 Inf Inf Inf Inf Inf 0.3x4'}
      - {series: 'vxc_site_info{job="vertx-cluster",instance="b3",site_name="b"}', values: '1x19'}
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="b3",site_name="b"}', values: '0x19'}
      - {series: 'vxc_replication_lag_seconds{job="vertx-cluster",instance="b3"}', values: '0.3x19'}
      - {series: 'vxc_is_primary{job="vertx-cluster",instance="b3"}', values: '0x19'}
      - {series: 'vxc_has_primary{job="vertx-cluster",instance="b3"}', values: '1x19'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing"})', eval_time: 9m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing",site_name="b"})', eval_time: 14m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing"})', eval_time: 19m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterNoPrimary",alertstate="firing"})', eval_time: 19m, exp_samples: []}
  # Both sites are scraped, with the target label "site". The alert fires once, and continues when the active site is lost.
  - interval: 1m
    input_series:
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="a1",site="a",site_name="b"}', values: '0x4 stale'}
      - {series: 'vxc_site_lag_seconds{job="vertx-cluster",instance="a1",site="a",site_name="b"}', values: '11+60x4 stale'}
      - {series: 'vxc_site_info{job="vertx-cluster",instance="b1",site="b",site_name="b"}', values: '1x9'}
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="b1",site="b",site_name="b"}', values: '0x9'}
      - {series: 'vxc_replication_lag_seconds{job="vertx-cluster",instance="b1",site="b"}', values: '11+60x9'}
      - {series: 'vxc_is_primary{job="vertx-cluster",instance="b1",site="b"}', values: '0x9'}
      - {series: 'vxc_has_primary{job="vertx-cluster",instance="b1",site="b"}', values: '1x4 0x4'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing"})', eval_time: 4m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterNoPrimary",alertstate="firing"})', eval_time: 9m, exp_samples: [{labels: '{}', value: 1}]}
  # A cluster without sites has lost its quorum.
  - interval: 1m
    input_series:
      - {series: 'vxc_site_info{job="vertx-cluster",instance="a",site_name="default"}', values: '1x9'}
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="a",site_name="default"}', values: '3x9'}
      - {series: 'vxc_replication_lag_seconds{job="vertx-cluster",instance="a"}', values: 'Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterSiteLag",alertstate="firing"})', eval_time: 9m, exp_samples: []}
  # The active site has a single voter and loses its standby. Later, member 2 is a voter.
  - interval: 1m
    input_series:
      - {series: 'vxc_voters_to_lose{job="vertx-cluster",instance="a"}', values: '0x19'}
      - {series: 'vxc_member_reachable{job="vertx-cluster",instance="a",member="2"}', values: '0x19'}
      - {series: 'vxc_member_voter{job="vertx-cluster",instance="a",member="2"}', values: '0x9 1x9'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterNoVoterToLose",alertstate="firing"})', eval_time: 9m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterNoVoterToLose",alertstate="firing"})', eval_time: 19m, exp_samples: [{labels: '{}', value: 1}]}
  # A voter is replaced in time, and later one is not. A cut-off follower has an outdated view.
  - interval: 1m
    input_series:
      - {series: 'vxc_voters_missing{job="vertx-cluster",instance="a"}', values: '1x9 0x9 1x19'}
      - {series: 'vxc_is_primary{job="vertx-cluster",instance="a"}', values: '1x39'}
      - {series: 'vxc_voters_missing{job="vertx-cluster",instance="b"}', values: '1x39'}
      - {series: 'vxc_is_primary{job="vertx-cluster",instance="b"}', values: '0x39'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterVotersMissing",alertstate="firing"})', eval_time: 19m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterVotersMissing",alertstate="firing"})', eval_time: 39m, exp_samples: [{labels: '{}', value: 1}]}
  # A distant standby has many entries in flight, and later falls behind. Then it is a voter.
  - interval: 1m
    input_series:
      - {series: 'vxc_member_behind_entries{job="vertx-cluster",instance="a",member="2"}', values: '30000x29'}
      - {series: 'vxc_member_lag_seconds{job="vertx-cluster",instance="a",member="2"}', values: '0.3x9 40x9 0.3x9'}
      - {series: 'vxc_member_voter{job="vertx-cluster",instance="a",member="2"}', values: '0x19 1x9'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterMemberBehind",alertstate="firing"})', eval_time: 9m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterMemberBehind",alertstate="firing"})', eval_time: 19m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterMemberBehind",alertstate="firing"})', eval_time: 29m, exp_samples: [{labels: '{}', value: 1}]}
  # A voter stays a few entries behind on a quiet cluster, and is then lost.
  - interval: 1m
    input_series:
      - {series: 'vxc_member_behind_entries{job="vertx-cluster",instance="a",member="2"}', values: '5x19'}
      - {series: 'vxc_member_lag_seconds{job="vertx-cluster",instance="a",member="2"}', values: '20+60x19'}
      - {series: 'vxc_member_reachable{job="vertx-cluster",instance="a",member="2"}', values: '1x9 0x9'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterMemberBehind",alertstate="firing"})', eval_time: 9m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterMemberBehind",alertstate="firing"})', eval_time: 19m, exp_samples: []}
  # A failover is interrupted and repeated. The old site keeps running until it is fenced.
  - interval: 1m
    input_series:
      - {series: 'vxc_failover_incomplete{job="vertx-cluster",instance="b1"}', values: '1x4 0x9'}
      - {series: 'vxc_epoch{job="vertx-cluster",instance="b1"}', values: '1x4 2x9'}
      - {series: 'vxc_epoch{job="vertx-cluster",instance="a1"}', values: '1x9 stale'}
      - {series: 'vxc_elections_total{job="vertx-cluster",instance="b1"}', values: '40x4 1x9'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterFailoverIncomplete",alertstate="firing"})', eval_time: 4m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterFailoverIncomplete",alertstate="firing"})', eval_time: 9m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterEpochsDiffer",alertstate="firing"})', eval_time: 4m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterEpochsDiffer",alertstate="firing"})', eval_time: 9m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterEpochsDiffer",alertstate="firing"})', eval_time: 14m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterElections",alertstate="firing"})', eval_time: 9m, exp_samples: []}
  # A switchover stops halfway and is completed. Later, three sites have a voter each.
  - interval: 1m
    input_series:
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="a1",site_name="a"}', values: '3x19 0x19 1x19'}
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="a1",site_name="b"}', values: '1x19 3x19 1x19'}
      - {series: 'vxc_site_voters{job="vertx-cluster",instance="a1",site_name="c"}', values: '0x39 1x19'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VertxClusterSwitchoverIncomplete",alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterSwitchoverIncomplete",alertstate="firing"})', eval_time: 19m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="VertxClusterSwitchoverIncomplete",alertstate="firing"})', eval_time: 39m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VertxClusterSwitchoverIncomplete",alertstate="firing"})', eval_time: 59m, exp_samples: []}
