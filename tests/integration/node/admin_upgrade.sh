#!/usr/bin/env bash
# The web UI's views while two members still run release 0.4.0, which cannot list their connections.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"

old=$repository/build/releases/7431e137ce1b61ca6b4605705819e78402bae4ca/programs
[ -x "$old/vxcd" ] || give_up 'release 0.4.0 is built' 'run tests/cluster/old_build.py'

mapfile -t ports < <(free_ports 4)
for id in 1 2 3; do
    member_ports[id]=${ports[id - 1]}
    initial=${initial:+$initial,}$id=127.0.0.1:${ports[id - 1]}
done
for id in 2 3; do
    PATH=$old:$PATH member_start $id --initial-cluster "$initial"
done
member_start 1 --initial-cluster "$initial" --admin "127.0.0.1:${ports[3]}"
members_elect || give_up 'the members elect a primary'
vxc -q -e "127.0.0.1:${ports[0]}" -n shop map put config s:color s:blue
vxc -q -e "127.0.0.1:${ports[0]}" -n shop lock acquire nightly --lease 10m >"$work/acquired"

shows() { # PATH FILTER
    curl -fsS --max-time "$hang_seconds" "http://127.0.0.1:${ports[3]}$1" | jq -e "$2"
}
check 'the older members have a status, and a reason for their missing connections' wait_until "$hang_seconds" \
    shows /v1/page '[.members[] | select(.figures) | .clients_error] == [null, "unsupported", "unsupported"]'
check 'a holder has a name' wait_until "$hang_seconds" \
    shows '/v1/view?what=locks' '.rows[0] | .namespace == "shop" and (.owner | startswith("vxc"))'
check 'keys are found' wait_until "$hang_seconds" \
    shows '/v1/view?what=keys&namespace=shop&type=map&name=config&prefix=col' '.rows[0].text == "color"'
finish
