#!/usr/bin/env bats
# Clears and destroys in the audit log.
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
        "else": [{"op": "map clear", "map": "first"}, {"op": "set clear", "set": "second"}]}'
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
