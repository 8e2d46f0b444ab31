#!/usr/bin/env bats
# vxc lock run relies on the whole lease, so its session must have no grace period.
load helper
load relay

@test "the command starts only after the server has disabled the grace period" {
    through_relay run-before-resume sh -c 'sleep 0.5; touch forwarded'
    exits 0 vxc -e "${relay:?}" lock run delayed --lease 5m -- test -e forwarded
}
