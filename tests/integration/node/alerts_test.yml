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
