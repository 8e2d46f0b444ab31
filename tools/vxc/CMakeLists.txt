# vxc, the command-line tool. Everything except main.c is a library, so that unit tests can link it.
vxc_layer(cli
    SOURCES cert.c cli.c explain.c help.c parse.c simple.c wait.c
        applications/node.c applications/registration.c applications/session.c
        check/check.c
        completion/candidates.c completion/completion.c completion/live_names.c
        config/config.c config/defaults.c
        connection/cache.c connection/credentials.c connection/installed.c connection/local.c
        context/commands.c context/context.c context/file.c
        data/counter.c data/listing.c data/map.c data/multimap.c data/namespace.c data/namespace_commands.c data/set.c
        data/txn.c data/watch.c
        debug/archive.c debug/debug.c debug/files.c debug/log.c debug/machine.c debug/options.c debug/redact.c
        doctor/cluster.c doctor/connect.c doctor/disk.c doctor/doctor.c doctor/flush.c doctor/limits.c doctor/memory.c
        doctor/subprocess.c doctor/target.c
        import/capacity.c import/input.c import/permission.c import/size_table.c import/untagged_lines.c
        kubernetes/https.c kubernetes/provision.c kubernetes/secrets.c
        load/bench.c load/conn.c load/load.c load/ops.c load/tls.c
        lock/descendants.c lock/lock.c lock/run.c lock/supervisor.c lock/wait.c
        member/add.c member/await_stop.c member/list.c member/member.c
        offline/dump.c offline/pending_writes.c offline/raft_log.c offline/state_view.c
        shell/completions.c shell/history.c shell/line_editor.c shell/shell.c shell/words.c shell/worker.c
        site/failover.c site/lost_writes.c site/site.c site/status.c site/switchover.c site/topology.c
        snapshot/input.c snapshot/offline.c snapshot/pipe.c snapshot/replay.c snapshot/restore.c
        snapshot/restore_owner.c snapshot/restore_target.c snapshot/save.c snapshot/show.c snapshot/snapshot.c
        status/findings.c status/poll_once.c status/status.c status/summary.c
        text/cmdline.c text/encoding.c text/entry_line.c text/flat_json.c text/input_remedy.c text/json_position.c
        text/lines.c text/output.c text/progress.c text/terminal.c text/text.c text/txn_text.c
        top/clients.c top/frame.c top/json.c top/lists.c top/poll.c top/screen.c top/stats.c top/top.c top/view.c
        transfer/export.c transfer/replace.c transfer/source.c transfer/transfer.c
        typed/guard.c typed/show.c typed/typed.c
        user/grant.c user/limit.c user/set.c user/token.c user/token_option.c user/user.c
        view/applications.c view/empty.c view/locks.c view/namespaces.c view/view.c
    LINK vxc_inspect vxc_client vxc_node vxc_tls
        PkgConfig::JANSSON PkgConfig::ZLIB PkgConfig::EDIT PkgConfig::EVENT)
if(VXC_SANITIZE)
    target_compile_options(vxc_cli PRIVATE -O0) # optimizing it takes longer than the tests spend in it
endif()
vxc_program(vxc SOURCES main.c LINK vxc_cli)
# vxc uses only a part of the node layer, so it need not load all libraries of that layer.
target_link_options(vxc PRIVATE LINKER:--as-needed)
