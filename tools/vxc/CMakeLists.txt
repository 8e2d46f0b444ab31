# vxc, the command line: what main.c calls is a library, so that its parts can be tested.
vxc_layer(cli
    SOURCES
        cert.c cli.c counter.c credentials.c dump.c explain.c export.c help.c installed.c keep.c
        limit.c listing.c map.c member.c member_add.c member_stop.c members.c multimap.c namespace.c
        node.c offline.c parse.c pending_writes.c replace.c session.c set.c simple.c source.c
        state_view.c transfer.c txn.c wait.c watch.c
        local.c namespace_commands.c registration.c
        check/check.c
        completion/candidates.c completion/completion.c completion/live_names.c
        config/config.c config/config_page.c
        context/context.c context/context_commands.c context/context_file.c
        debug/debug.c debug/debug_archive.c debug/debug_files.c debug/debug_log.c
        debug/debug_machine.c debug/debug_options.c debug/redact.c
        doctor/doctor.c doctor/doctor_apart.c doctor/doctor_ask.c doctor/doctor_cluster.c
        doctor/doctor_disk.c doctor/doctor_flush.c doctor/doctor_limits.c
        doctor/doctor_memory.c doctor/doctor_place.c
        import/capacity.c import/input.c import/permission.c import/size_table.c import/suspects.c
        kubernetes/https.c kubernetes/provision.c kubernetes/secrets.c
        load/bench.c load/load.c load/load_conn.c load/load_ops.c load/load_tls.c
        lock/descendants.c lock/lock.c lock/lock_keeper.c lock/lock_run.c lock/lock_wait.c
        shell/shell.c shell/shell_history.c shell/shell_line.c shell/shell_place.c
        shell/shell_words.c shell/shell_worker.c
        site/failover.c site/lost_writes.c site/site.c
        site/site_status.c site/switchover.c site/topology.c
        snapshot/restore_owner.c snapshot/restore_target.c snapshot/snapshot.c
        snapshot/snapshot_input.c snapshot/snapshot_offline.c snapshot/snapshot_pipe.c
        snapshot/snapshot_replay.c
        snapshot/snapshot_restore.c snapshot/snapshot_save.c snapshot/snapshot_show.c
        status/census.c status/findings.c status/status.c status/summary.c
        text/encoding.c text/entry_line.c text/json_place.c text/lines.c text/output.c
        text/flat_json.c
        text/progress.c text/remedy.c text/start_line.c text/terminal.c text/text.c text/txn_text.c
        top/top.c top/top_figures.c top/top_frame.c top/top_json.c top/top_lists.c top/top_look.c
        top/top_clients.c top/top_screen.c top/top_view.c
        typed/guard.c typed/show.c typed/typed.c
        user/grant.c user/token.c user/token_option.c user/user.c user/user_set.c
        view/applications.c view/empty.c view/locks.c view/namespaces.c view/view.c
    LINK vxc_inspect vxc_client vxc_node vxc_tls
        PkgConfig::JANSSON PkgConfig::ZLIB PkgConfig::EDIT PkgConfig::EVENT)
if(VXC_SANITIZE)
    target_compile_options(vxc_cli PRIVATE -O0) # optimizing it takes longer than the tests spend in it
endif()
vxc_program(vxc SOURCES main.c LINK vxc_cli)
# Of the node only the identity of a data directory is used: libuv need not be loaded.
target_link_options(vxc PRIVATE LINKER:--as-needed)
