#!/usr/bin/env bats
# snapshot restore --config and --dry-run.
load helper

setup_file() {
    cli_setup
    cli_start_node
    vxc map put m k v
    vxc snapshot save s.snap
    export SNAPSHOT=$PWD/s.snap LIST=1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403
}

configure() { # LINE…
    printf '%s\n' "$@" >vxcd.conf
}

@test "directory, id and members come from the configuration" {
    configure 'data = d' 'node-id = 2' "initial-cluster = $LIST"
    exits 0 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf -o json
    holds '.data == "d" and .node == 2'
    says 'start it: vxcd --config vxcd.conf'
    exits 0 vxc snapshot restore "$SNAPSHOT" --data flags --node-id 2 --initial-cluster "$LIST"
    [ "$(vxc dump --data d)" = "$(vxc dump --data flags)" ]
}

@test "the environment overrides the file, and a flag supplies what neither sets" {
    configure 'data = d' "initial-cluster = $LIST"
    VERTX_CLUSTER_DATA=e exits 0 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf --node-id 3 -o json
    holds '.data == "e" and .node == 3'
    says 'start it: vxcd --config vxcd.conf --node-id 3'
    [ ! -e d ]
}

@test "a flag may repeat the configuration but not contradict it" {
    configure 'data = d' 'node-id = 2' "initial-cluster = $LIST"
    exits 2 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf --data other
    says '--data other contradicts data = d (vxcd.conf:1)'
    exits 2 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf --node-id 1
    says '--node-id 1 contradicts node-id = 2 (vxcd.conf:2)'
    exits 2 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf --initial-cluster "${LIST%,*}"
    says 'contradicts initial-cluster'
    [ "$(ls -I errors)" = vxcd.conf ]
    exits 0 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf --data "$PWD/d/" --node-id 2 \
        --initial-cluster "${LIST#*,},${LIST%%,*}"
}

@test "a configuration that vxcd refuses, or that joins a cluster, is refused" {
    exits 2 vxc snapshot restore "$SNAPSHOT" --config absent.conf
    says absent.conf
    configure 'data = d' "inital-cluster = $LIST"
    exits 2 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf
    says 'vxcd.conf:2'
    configure 'data = d' 'node-id = 4' 'port = 7404' 'join = 127.0.0.1:7401'
    exits 2 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf
    says 'replace join with the initial-cluster'
    [ "$(ls -I errors)" = vxcd.conf ]
}

@test "a dry run verifies the file, predicts the result and changes nothing" {
    local id
    configure 'data = d' "initial-cluster = $LIST"
    exits 0 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf --dry-run -o json
    says "would create d for node 1 of a new cluster with the members $LIST"
    id=$(jq .cluster_id <<<"$output")
    head -c -1 "$SNAPSHOT" >cut.snap
    exits 6 vxc snapshot restore cut.snap --config vxcd.conf --dry-run
    exits 2 vxc snapshot restore "$SNAPSHOT" --data absent/d --dry-run
    exits 2 vxc snapshot restore "$SNAPSHOT" --data d --node-id 4 --initial-cluster "$LIST" --dry-run
    [ ! -e d ]
    exits 0 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf -o json
    holds ".cluster_id == $id"
    exits 7 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf --dry-run
    says 'is intact'
    says 'stop the node and move the contents of d elsewhere'
}

@test "a member whose configuration lacks the list does not become a cluster of its own" {
    local line id
    exits 0 vxc snapshot restore "$SNAPSHOT" --data member --initial-cluster "$LIST" -o json
    id=$(jq -r .cluster_id <<<"$output")
    exits 0 vxc snapshot save three.snap --data member
    for line in 'node-id = 2' 'secret-file = secret' "cluster-id = $id"; do
        configure 'data = d' "$line"
        exits 2 vxc snapshot restore three.snap --config vxcd.conf
        says 'the snapshot has 3 members, but vxcd.conf has no initial-cluster'
    done
    configure 'data = d'
    exits 0 vxc snapshot restore three.snap --config vxcd.conf
    says 'warning: the snapshot has 3 members'
}

@test "a restore and its dry run warn of revoked credentials, also when quiet" {
    vxc user add ann --grant read:shop
    vxc snapshot save users.snap
    vxc user remove ann --yes
    for run in --dry-run --yes; do
        exits 0 vxc -q -o json snapshot restore users.snap --data d "$run"
        holds '.data == "d"'
        says 'warning: a restore brings back the users, grants and tokens of the snapshot'
        says 'vxc user set NAME --revoke, vxc user remove NAME, vxc cert refuse FILE'
    done
}

@test "a snapshot without users gets no such warning" {
    for run in --dry-run --yes; do
        exits 0 vxc -q snapshot restore "$SNAPSHOT" --data d "$run"
        says_nothing
    done
}
