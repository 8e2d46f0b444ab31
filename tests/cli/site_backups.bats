#!/usr/bin/env bats
# Daily backups in the sites a, b and c. Sites b and c share a backup directory.
load helper
load site

setup_file() {
    cli_setup
    free_ports 3 >ports
    VERTX_CLUSTER_ENDPOINTS=$(addresses 1 2 3)
    export VERTX_CLUSTER_ENDPOINTS
    mkdir a shared
    start_with_backups 1 a a --initial-cluster "1=$(address 1)"
    cli_wait_until has_backups a 1
    add_with_backups 2 b
    add_with_backups 3 c
}

teardown_file() {
    kill_all_nodes
}

start_with_backups() { # ID SITE DIRECTORY OPTION…
    start_node "$1" "$2" --backup "$BATS_FILE_TMPDIR/$3" --backup-every 1d "${@:4}"
}

add_with_backups() { # ID SITE
    start_with_backups "$1" "$2" shared --join "$(address 1)"
    vxc -e "$(address 1)" --timeout 60s member add "$(address "$1")" --id "$1" --standby --site "$2"
}

has_backups() { # DIRECTORY COUNT
    [ "$(find "$BATS_FILE_TMPDIR/$1" -name '*.snap' | wc -l)" = "$2" ]
}

@test "a switchover to a site with another directory is followed by a backup" {
    await_synchronized
    has_backups shared 0
    eventually_exits 0 'the active site' vxc site switchover b
    cli_wait_until has_backups shared 1
}

@test "a failover is followed by a backup, even if the directory has a recent one" {
    await_synchronized
    kill_nodes 1 2
    eventually_exits 0 'next steps' vxc site failover c --yes
    cli_wait_until has_backups shared 2
    eventually_prints 0 '.recovery.reaches_backup and .recovery.backup_index > .last_failover.index' \
        vxc -e "$(address 3)" status -o json
}

@test "a backup that was lost with the old site is not reported" {
    mkdir "$BATS_FILE_TMPDIR/gone"
    start_with_backups 1 a gone --join "$(address 3)"
    await_sites '.sites | length == 2 and all(.reachable == 1 and .lag_entries == 0)'
    eventually_prints 0 '.backup.last_unix_ms > 0' vxc -e "$(address 1)" status -o json
    rmdir "$BATS_FILE_TMPDIR/gone"
    kill_nodes 3
    eventually_exits 0 'next steps' vxc site failover a --yes
    eventually_prints 0 '.backup | .last_unix_ms == 0 and .failed_total > 0' vxc -e "$(address 1)" status -o json
}
