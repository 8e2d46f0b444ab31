#!/usr/bin/env bats
# vxc limit: setting, listing and removing limits, and the errors that tenants get.
load helper

# limit_is RESOURCE NAME 'LIMIT USED'
limit_is() {
    exits 0 vxc limit list -o json
    output=$(jq -r --arg resource "$1" --arg name "$2" \
        '.[] | select(.resource == $resource and .name == $name) | "\(.limit) \(.used)"' <<<"$output")
    prints "$3"
}

audited() {
    grep -q "audit .*$1" "$BATS_FILE_TMPDIR/node.log"
}

@test "a byte limit counts existing data, and can be lowered, raised and removed" {
    exits 0 vxc -n shop map put m a 1234567890
    exits 0 vxc limit set namespace-bytes shop 1KiB
    says_nothing
    limit_is namespace-bytes shop '1024 140'
    exits 0 vxc limit set namespace-bytes shop 100
    says 'the current usage of 140 exceeds the limit of 100'
    exits 5 vxc -n shop map put m b v
    says 'namespace "shop" uses 140 of its limit of 100 bytes'
    [[ ${errors:?} != *disk* ]]
    exits 0 vxc -n shop lock run l -- true # what a session owns has headroom
    exits 0 vxc -n shop map put m a 1
    exits 0 vxc limit set namespace-bytes shop 197
    exits 0 vxc -n shop map put m b v
    exits 5 vxc -n shop map put m b vv
    exits 0 vxc limit remove namespace-bytes shop
    exits 0 vxc -n shop map put m b vv
    exits 1 vxc limit remove namespace-bytes shop
    says 'no such limit'
}

@test "mistakes are reported" {
    exits 2 vxc limit set bytes shop 1G
    says 'expected namespace-bytes, user-connections or user-sessions'
    exits 2 vxc limit set namespace-bytes shop lots
    says 'expected a size'
    exits 2 vxc limit set user-sessions shop 1K
    says 'expected a number'
    exits 2 vxc limit set namespace-bytes shop 0
    says 'vxc limit remove'
    exits 2 vxc limit set namespace-bytes '*' 1G
    says 'not a wildcard'
    exits 1 vxc limit set user-sessions nobody 1
    says 'user not found'
    exits 2 vxc -n shop limit remove namespace-bytes other
    says '--namespace has no effect'
    exits 1 vxc -n shpo limit list
    says 'namespace "shpo" does not exist'
    exits 0 vxc limit set namespace-bytes shpo 1G
    says 'the namespace did not exist and was created'
}

@test "a user's limits are enforced, visible to it, and removed with it" {
    exits 0 vxc user add app --grant write:app --token-file app.token
    exits 0 vxc limit set namespace-bytes app 1M
    exits 0 vxc limit set user-sessions app 1
    exits 5 vxc --token-file app.token -n app lock run a -- vxc --token-file app.token -n app lock run b -- true
    says 'user app has 1 session(s) and a limit of 1'
    exits 0 vxc --token-file app.token -n app lock run a -- vxc -n app session list -o json
    holds '.[0].user == "app"'
    exits 0 vxc --token-file app.token -n app limit list -o raw
    prints $'namespace-bytes\tapp\t1048576\t0\nuser-sessions\tapp\t1\t0'
    exits 0 vxc limit set user-connections app 1
    exits 5 vxc --token-file app.token -n app lock run a -- vxc --token-file app.token -n app map put m k v
    says 'user app has 1 connection(s) to this node and a limit of 1'
    cli_wait_until audited 'what=limit_set name=app result=ok.* resource=user-sessions limit=1'
    cli_wait_until audited 'user=app .*what=session_open .*result=ELIMIT'
    exits 0 vxc user remove app --yes
    limit_is user-sessions app ''
    limit_is namespace-bytes app '1048576 0'
}

@test "limits are in dumps, and survive a restore" {
    exits 0 vxc limit set namespace-bytes kept 200
    exits 0 vxc -n kept map put m k v
    exits 0 vxc user add kept
    exits 0 vxc limit set user-sessions kept 3
    exits 0 vxc dump -o jsonl
    grep -qF '"resource":"namespace-bytes","name":"kept","limit":200,"used":131}' <<<"$output"
    exits 0 vxc -n kept lock run l -- vxc snapshot save s.snap
    cli_stop_node
    rm -r "$BATS_FILE_TMPDIR/data"
    exits 0 vxc snapshot restore s.snap --data "$BATS_FILE_TMPDIR/data"
    cli_start_node
    limit_is namespace-bytes kept '200 131' # without the lock, which the restore has released
    limit_is user-sessions kept '3 0'
}

@test "the generic client certificate is limited, unless its connection has a token" {
    exits 0 vxc cert init certs
    cli_stop_node
    VERTX_CLUSTER_TLS=$PWD/certs/node cli_start_node
    exits 0 vxc --tls certs/admin user add named --grant write: --token-out named.token
    exits 0 vxc --tls certs/admin limit set user-connections client.vxc.internal 1
    exits 5 vxc --tls certs/client lock run a -- vxc --tls certs/client map put m k v
    says 'user client.vxc.internal has 1 connection(s)'
    exits 0 vxc --tls certs/client lock run a -- vxc --tls certs/client --token-file named.token map put m k v
}
