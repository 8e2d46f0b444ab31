"""The sections of the benchmark, in the order of the report.

A section is a module with
    NAME, TITLE       for --only and for the heading in the report
    measure(ctx)      returns the raw results, which are saved in build/bench
    targets(raw)      returns the figures that have an internal target (see figures.at_least)
    render(raw)       returns the section's text for the report
A section that appears in docs/reference/performance.md also has
    summary(raw)      returns the figures for published.json, as row name -> column name -> value
    PEERS             the peers that the summary needs, if any
"""
from . import (machine, throughput, endurance, latency, values, tls, scale, readiness, oneshot, snapshot, profile,
               cluster, slow_backup, failover, crowd, capacity, catch_up, sites, idle, vertx, traffic, watched, growth,
               static, portable, availability, recovery, large_state, web_sessions, backup)

BY_NODES = {
    1: [machine, throughput, endurance, latency, values, tls, scale, readiness, oneshot, watched, snapshot, profile],
    3: [cluster, slow_backup, failover, crowd, capacity, catch_up, sites, idle],
}
# These need a Maven build, the static programs or control groups, so they run only with --only or --all.
APART = [vertx, traffic, web_sessions, growth, static, portable, availability, recovery, large_state, backup]
ALL = [section for chosen in BY_NODES.values() for section in chosen] + APART
ROWS = [*availability.ROWS, *recovery.ROWS, *large_state.ROWS]  # for --rows
PEERS = ["valkey", "etcd", "zookeeper", "hazelcast", "infinispan"]
