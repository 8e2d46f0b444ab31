#!/usr/bin/env bats
# The audit log: operator requests, clears and destroys, and denials.
load helper

logged() { # PATTERN
    cli_wait_until grep -q "audit node=1 $1" "$BATS_FILE_TMPDIR/node.log"
}

@test "each clear and destroy is logged with user, address, object, namespace and index" {
    local command index
    exits 0 vxc user add shop --grant admin:shop --token-file token
    export VERTX_CLUSTER_TOKEN_FILE=token
    exits 0 vxc -n shop map put x k v
    exits 0 vxc -n shop --yes map clear x -o json
    index=$(vxc -n shop map put x k v -o json | jq .index)
    logged 'user=shop address=127.0.0.1:[0-9]* what=map_clear name=x result=ok namespace="shop" index=[1-9]'
    [ "$(sed -n 's/.*what=map_clear name=x .*index=//p' "$BATS_FILE_TMPDIR/node.log")" -lt "$index" ]
    for command in map_destroy {set,multimap}_{clear,destroy} counter_destroy lock_destroy; do
        vxc -n shop --yes "${command%_*}" "${command#*_}" x || [ $? -eq 1 ]
        logged "user=shop address=127.0.0.1:[0-9]* what=$command name=x result=ok namespace=\"shop\""
    done
}

@test "of a transaction only the branch that ran is logged" {
    exits 4 vxc txn - <<<'{"if": [{"counter": "c", "greater": 0}], "then": [{"op": "map clear", "map": "skipped"}],
        "else": [{"op": "map clear", "map": "first"}, {"op": "set clear", "set": "second"},
                 {"op": "counter destroy", "counter": "third"}, {"op": "counter add", "counter": "third", "delta": 1}]}'
    logged '.* what=counter_destroy name=third result=ok'
    logged '.* what=map_clear name=first result=ok namespace=""'
    logged '.* what=set_clear name=second result=ok'
    exits 1 grep name=skipped "$BATS_FILE_TMPDIR/node.log"
}

@test "a name cannot forge a field, and is cut after 160 bytes" {
    local name
    exits 0 vxc --yes map clear $'a user=b\n"'
    logged '.* name=a\\x20user\\x3db\\x0a\\x22 result=ok'
    name=$(printf 'n%.0s' {1..160})
    exits 0 vxc --yes map clear "$name"
    logged ".* name=$name result=ok"
    exits 0 vxc --yes map clear "${name}x"
    logged ".* name=$name\.\.\. result=ok"
}

@test "a change of a user says what changed" {
    local ok='name=ann result=ok index=[1-9][0-9]*'
    exits 0 vxc user add ann --grant 'read:a\/b/p' --grant monitor --certificate ann.example --token-out ann.token
    logged ".* what=user_set $ok"' found=no tokens_issued=1 grants="read:a\\/b/p monitor" certificates="ann.example"$'
    exits 0 vxc user set ann --token-out ann.token
    logged ".* what=user_set $ok found=yes tokens_issued=1 old_tokens=kept$"
    exits 0 vxc user set ann --revoke
    logged ".* what=user_set $ok found=yes tokens_issued=0 old_tokens=revoked$"
    exits 4 vxc user add ann
    logged '.* what=user_set name=ann result=EEXISTS index=0'
    exits 0 vxc --yes user remove ann
    logged ".* what=user_remove $ok found=yes$"
    exits 0 vxc user list
    logged '.* what=user_list name=- result=ok'
}

@test "sessions, snapshots, dumps and members are named" {
    local session
    exits 0 vxc -n audited lock acquire l --lease 5m
    session=$(vxc -n audited session list -o json | jq -rs 'flatten | .[0].session')
    exits 0 vxc --yes session expire "$session"
    logged ".* what=session_expire name=$session result=ok namespace=\"audited\" index=[0-9]* found=yes"
    exits 0 vxc snapshot save audited.snapshot
    logged '.* what=snapshot_begin name=[1-9][0-9]* result=ok index=[1-9]'
    exits 0 vxc dump
    logged '.* what=dump name=- result=ok index=[1-9]'
    vxc --yes member remove 9 || true
    logged '.* what=member_remove name=9 result=E'
}

@test "a denial names its namespace and object, also in a transaction" {
    exits 0 vxc user add bob --grant write:shop/bob- --token-out bob.token
    vxc --token-file bob.token -n shop txn - \
        <<<'{"then": [{"op": "map clear", "map": "bob-1"}, {"op": "map clear", "map": "ann-1"}]}' || true
    logged 'user=bob address=127.0.0.1:[0-9]* what=transaction name=ann-1 result=EDENIED left_out=0 namespace="shop"$'
    vxc --token-file bob.token -n bank map put accounts hidden-key hidden-value --yes || true
    logged 'user=bob .* what=map_put name=accounts result=EDENIED left_out=0 namespace="bank"$'
    exits 1 grep hidden- "$BATS_FILE_TMPDIR/node.log"
}

@test "a failed authentication is logged with its cause, and without the secret" {
    echo "carl.$(printf 'S%.0s' {1..43})" >carl.token
    vxc --token-file carl.token -n shop map get m k || true
    logged 'user=carl address=127.0.0.1:[0-9]* what=hello name=- result=EDENIED left_out=0 .*cause="unknown or revoked'
    exits 1 grep SSSS "$BATS_FILE_TMPDIR/node.log"
}
