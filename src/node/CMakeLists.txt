# The node: one data directory and one port, assembled from all layers. node_internal.h describes the parts.
vxc_layer(node
    SOURCES access.c address.c assembly.c banner.c memory.c node.c node_invariant.c site.c tls.c
        backup/backup.c backup/directory.c backup/history.c backup/local_view.c backup/make.c backup/membership.c
        backup/node_link.c backup/record.c backup/report.c backup/retention.c backup/schedule.c
        config/changes.c config/check.c config/config.c config/inspect.c config/load.c config/mistakes.c config/names.c
        config/paths.c config/sources.c config/struct.c
        data/clock_file.c data/corruption.c data/discard.c data/endpoint_file.c data/identity.c data/lost_writes.c
        data/open.c data/restore.c data/rollback.c data/save.c data/snapshot_download.c data/state_format.c
        data/storage_summary.c data/unused.c
        diagnosis/diagnosis.c diagnosis/rules_cluster.c diagnosis/rules_node.c diagnosis/rules_sites.c
        diagnosis/status.c diagnosis/topology.c
        health/capacity.c health/health.c health/members.c health/paging.c health/sample.c health/sites.c
        lifecycle/address_wait.c lifecycle/candidate.c lifecycle/discover.c lifecycle/drive.c lifecycle/founding.c
        lifecycle/growth.c lifecycle/install.c lifecycle/installer.c lifecycle/invariant.c lifecycle/start.c
        lifecycle/state.c lifecycle/stop.c
        local/call.c local/connection.c local/http_visitor.c local/local_client.c local/mailbox.c
        monitor/checks.c monitor/metrics.c monitor/metrics_limits.c monitor/metrics_process.c monitor/metrics_sites.c
        monitor/metrics_text.c monitor/monitor.c monitor/stats.c monitor/status.c monitor/status_probe.c
    LINK vxc_gateway vxc_cluster vxc_client vxc_net vxc_wire vxc_consensus vxc_fsm vxc_snapshot vxc_base)
