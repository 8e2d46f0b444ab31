# shellcheck shell=bash disable=SC2154 # the variables come from node.sh
# Sourced after node.sh: defaults that let a cluster test pass on a loaded machine.

use_hang_timeout

# A stall must not cause an election, which would move the primary and interrupt writes. Failover
# after a kill stays fast, because the backups see the connection close.
election_seconds=3
export VERTX_CLUSTER_ELECTION_TIMEOUT=${election_seconds}s

# eventually COMMAND…: polls until the command succeeds, under the hang timeout.
eventually() {
    wait_until "$hang_seconds" "$@"
}

# member_reports ID FIELD VALUE: whether the status of the member (cluster.sh) has this value.
member_reports() {
    [ "$(member_value "$1" "$2")" = "$3" ]
}
