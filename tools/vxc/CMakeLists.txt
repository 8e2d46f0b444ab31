# vxc, the command line: what main.c calls is a library, so that its parts can be tested.
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_check_modules(SMARTCOLS REQUIRED IMPORTED_TARGET smartcols)
pkg_check_modules(EDIT REQUIRED IMPORTED_TARGET libedit)
vxc_layer(cli
    SOURCES
        cert.c cli.c counter.c dump.c export.c help.c installed.c keep.c map.c member.c member_add.c
        members.c multimap.c namespace.c node.c offline.c parse.c session.c set.c simple.c status.c
        credentials.c replace.c source.c transfer.c txn.c wait.c watch.c
        care/candidates.c care/check.c care/check_cluster.c care/completion.c care/config.c
        care/config_page.c care/debug.c care/debug_archive.c care/debug_files.c care/debug_log.c
        care/debug_machine.c care/debug_options.c care/doctor.c care/doctor_apart.c
        care/doctor_ask.c care/doctor_cluster.c care/doctor_disk.c care/doctor_flush.c
        care/doctor_limits.c care/doctor_members.c care/doctor_memory.c care/doctor_place.c
        care/explain.c care/live_names.c care/shell.c care/shell_history.c care/shell_line.c
        care/shell_place.c care/shell_words.c care/shell_worker.c care/top.c care/top_figures.c
        care/top_frame.c care/top_json.c care/top_lists.c care/top_look.c care/top_screen.c
        care/top_view.c
        context/context.c context/context_commands.c context/context_file.c
        load/bench.c load/census.c load/load.c load/load_conn.c load/load_ops.c load/load_tls.c
        lock/descendants.c lock/lock.c lock/lock_keeper.c lock/lock_run.c lock/lock_wait.c
        snapshot/restore_owner.c snapshot/restore_target.c
        snapshot/snapshot.c snapshot/snapshot_input.c snapshot/snapshot_offline.c
        snapshot/snapshot_pipe.c snapshot/snapshot_restore.c snapshot/snapshot_save.c
        snapshot/snapshot_show.c
        text/encoding.c text/entry_line.c text/json_place.c text/lines.c text/output.c
        text/progress.c text/remedy.c text/start_line.c text/terminal.c text/text.c text/trouble.c
        text/txn_text.c
        limit.c user/grant.c user/token.c user/token_option.c user/user.c user/user_set.c
    LINK vxc_client vxc_node vxc_tls PkgConfig::JANSSON PkgConfig::SMARTCOLS
        PkgConfig::ZLIB PkgConfig::EDIT)
vxc_program(vxc SOURCES main.c LINK vxc_cli)
# Of the node only the identity of a data directory is used: libuv need not be loaded.
target_link_options(vxc PRIVATE LINKER:--as-needed)
