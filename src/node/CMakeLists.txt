# The node: one data directory and one port, made of all layers, and who drives it.
vxc_layer(node
    SOURCES access.c address.c address_wait.c alone.c call.c clock_file.c config.c config_changes.c config_check.c config_given.c config_load.c
        config_names.c config_paths.c config_struct.c config_view.c config_warnings.c
        connection.c corruption.c drive.c endpoint_file.c greeting.c health.c health_bounds.c health_look.c
        health_members.c health_sites.c identity.c local_client.c lost_writes.c mailbox.c memory.c node.c open.c reopen.c repair.c restore.c
        candidate.c discover.c founding.c save.c secure.c site.c snapshot_source.c stats.c status.c stop.c visitor.c
        state_format.c
        backup/backup.c backup/directory.c backup/history.c backup/link.c backup/make.c backup/record.c
        backup/membership.c backup/report.c backup/retention.c backup/schedule.c backup/view.c
        monitor/checks.c monitor/metrics.c monitor/metrics_limits.c
        monitor/metrics_process.c monitor/metrics_sites.c monitor/metrics_text.c monitor/monitor.c
        monitor/probe.c
    LINK vxc_gateway vxc_cluster vxc_client vxc_net vxc_wire vxc_consensus vxc_fsm vxc_image vxc_base)
