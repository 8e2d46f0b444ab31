#!/usr/bin/env bash
# This build founds a cluster with each release (tests/lib/releases.txt), does not found a second one beside it, and
# reports a conflict with it, although releases before 0.2.0 send no list of founders. Run by cluster_upgrade.sh.
# shellcheck source=../lib/node.sh
. "$(dirname "$0")/../lib/node.sh"
# shellcheck source=../lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=patient.sh
. "$(dirname "$0")/patient.sh"

unset VERTX_CLUSTER_ELECTION_TIMEOUT # cold starts, and no check depends on which member leads
python3 "$repository/tests/cluster/old_build.py" >/dev/null || exit
mapfile -t -O 1 member_ports < <(free_ports 4)
three=1=127.0.0.1:${member_ports[1]},2=127.0.0.1:${member_ports[2]},3=127.0.0.1:${member_ports[3]}
export VERTX_CLUSTER_ENDPOINTS=127.0.0.1:${member_ports[2]}

has_cluster_id() { [[ $(member_value 1 cluster_id) = *[1-9a-f]* ]]; }

while read -r commit _ <&3; do
    release="release ${commit:0:7}"
    old=$repository/build/releases/$commit/programs
    PATH=$old:$PATH member_start 1 --initial-cluster "$three"
    member_start 2 --initial-cluster "$three"
    check "$release and this build found a cluster" eventually vxc map put m k v
    eventually has_cluster_id || give_up "$release learns the cluster id"
    member_stop 2

    member_start 4 --initial-cluster "$three,4=127.0.0.1:${member_ports[4]}"
    member_wait 4
    equal "a founder with another list exits beside $release" 2 "$member_status"

    rm -rf "${work:?}/2"
    member_stop 1
    for id in 2 3; do member_start "$id" --initial-cluster "$three"; done
    eventually vxc map put m k new || give_up 'two empty members found another cluster'
    PATH=$old:$PATH member_start 1 --initial-cluster "$three"
    check "the conflict with $release is reported" eventually member_reports 2 cluster_conflicts 1
    for id in 1 2 3; do
        check "member $id keeps running" member_is_up "$id"
        member_kill "$id"
    done
    rm -rf "${work:?}"/[1-4]
done 3< <(releases)
finish
