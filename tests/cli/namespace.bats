#!/usr/bin/env bats
# vxc namespace prune and remove.
load helper

audit_lines() {
    grep -c "audit .*$1" "$BATS_FILE_TMPDIR/node.log" || true
}

audited() {
    [ "$(audit_lines "$1")" -gt 0 ]
}

is_listed() {
    vxc namespace list | grep -qx "$1"
}

# create_maps NAMESPACE COUNT: the empty maps m1, m2 …
create_maps() {
    seq -f 'map create m%.0f' "$2" >script
    exits 0 vxc -n "$1" shell script
}

teardown() {
    [ -z "${background:-}" ] || kill "$background" 2>/dev/null || true
}

@test "prune destroys only the empty maps, sets and multimaps of its namespace" {
    for kind in map set multimap; do
        exits 0 vxc -n tidy "$kind" create empty
    done
    exits 0 vxc -n tidy map put full k v
    exits 0 vxc -n tidy counter add zero 0
    exits 0 vxc map create elsewhere
    exits 0 vxc namespace prune tidy
    prints 3
    exits 0 vxc namespace prune tidy -o json
    holds '.destroyed == 0'
    exits 0 vxc -n tidy map list -o json
    holds 'map(.name) == ["full"]'
    exits 0 vxc -n tidy counter destroy zero --yes
    exits 0 vxc namespace prune ''
    prints 1
}

@test "prune takes several steps and is audited once" {
    create_maps many 2100
    exits 0 vxc namespace prune many
    prints 2100
    exits 0 vxc namespace remove many --yes
    cli_wait_until audited 'what=namespace_remove name=many result=ok index=[0-9]* found=yes'
    [ "$(audit_lines 'what=namespace_prune name=- result=ok namespace="many"')" = 1 ]
}

@test "prune loses no write of a concurrent client" {
    create_maps busy 1500
    seq -f 'map put m%.0f k v' 1500 >writes
    vxc -n busy shell writes >/dev/null 3>&- &
    background=$!
    until has_exited "$background"; do
        exits 0 vxc namespace prune busy
    done
    wait "$background"
    exits 0 vxc namespace prune busy
    prints 0
    exits 0 vxc -n busy map list -o json
    holds 'length == 1500'
}

@test "remove deletes the data and the limit, and the name can be used again" {
    exits 0 vxc -n old map put m k v
    exits 0 vxc -n old counter add c 5
    exits 0 vxc limit set namespace-bytes old 1MiB
    exits 7 vxc namespace remove old
    says 'add --yes'
    VERTX_CLUSTER_NAMESPACE=old exits 0 vxc namespace remove old --yes
    says_nothing
    if is_listed old; then false; fi
    exits 0 vxc -n old map put other k v
    exits 1 vxc -n old map get m k
    exits 0 vxc -n old counter list
    prints ''
    exits 1 vxc limit remove namespace-bytes old
}

@test "a missing namespace is not created" {
    exits 1 vxc namespace prune ghost
    says 'namespace "ghost" does not exist'
    exits 1 vxc -n ghost namespace remove ghost --yes
    says 'no such namespace'
    if is_listed ghost; then false; fi
    cli_wait_until audited 'what=namespace_remove name=ghost result=ok .*found=no'
}

@test "remove is refused while a session is in the namespace" {
    exits 0 vxc -n locked lock acquire l --lease 5m -o json
    session=$(jq -r '.handle | split(".")[0]' <<<"$output")
    exits 4 vxc namespace remove locked --yes
    says 'in use'
    cli_wait_until audited 'what=namespace_remove name=locked result=ECONFLICT'
    exits 0 vxc session expire "$session" --yes
    exits 0 vxc namespace remove locked --yes
}

@test "remove is refused while another client is connected, but not for a shell's own connection" {
    mkfifo commands
    vxc -n held shell <commands >shown 3>&- &
    background=$!
    exec 5>commands
    printf '%s\n' 'map put m k value' 'map get m k' >&5
    cli_wait_until grep -q value shown
    exits 4 vxc namespace remove held --yes
    says 'a client is connected to it; stop its applications'
    echo 'namespace remove held --yes' >&5
    exec 5>&-
    wait "$background"
    if is_listed held; then false; fi
}

@test "prune needs the admin permission, remove an operator, and grants outlast the removal" {
    exits 0 vxc user add writer --grant write:shop --token-out writer.token
    exits 0 vxc user add owner --grant admin:shop --token-out owner.token
    exits 0 vxc --token-file writer.token -n shop map create m
    exits 5 vxc --token-file writer.token namespace prune shop
    says 'user writer lacks admin permission in namespace "shop"'
    exits 0 vxc --token-file owner.token namespace prune shop
    prints 1
    exits 5 vxc --token-file owner.token namespace remove shop --yes
    says 'user owner lacks operator permission'
    exits 0 vxc namespace remove shop --yes
    exits 5 vxc --token-file owner.token namespace prune shop
    if is_listed shop; then false; fi
    exits 0 vxc --token-file writer.token -n shop map put m k v
}

@test "the name of a namespace is completed" {
    exits 0 vxc -n spelled map create m
    exits 0 vxc completion words -- namespace remove spe
    [[ $output == spelled* ]]
}

@test "invalid arguments are reported" {
    exits 2 vxc namespace prune
    exits 2 vxc namespace remove a b --yes
    exits 2 vxc namespace remove '' --yes
    says 'the default namespace cannot be removed'
    exits 2 vxc -n a namespace prune b
    says '--namespace conflicts with the NAMESPACE argument'
}
