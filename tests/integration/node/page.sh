#!/usr/bin/env bash
# The page of a node in headless Chromium, with three members: a queue shrinks in its order, the primary is killed and
# the page shows the next one, names of users stay text, axe finds nothing, and nobody else is asked for anything.
# The other views answer their questions, also for hostile names and values (page/views.js).
# Then the same page with two sites: healthy, lagging, without the active site, and after a failover.
# CHROMIUM names a browser that is not on the path; pictures go to PAGE_PICTURES, if that is a folder.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$(dirname "$0")/../../lib/cluster.sh"
# shellcheck source=../../lib/sites.sh
. "$(dirname "$0")/../../lib/sites.sh"
folder=$(cd "$(dirname "$0")/page" && pwd)

# ---- what a browser is driven with ----

CHROMIUM=${CHROMIUM:-$(command -v chromium || command -v chromium-browser || command -v google-chrome)} ||
    give_up 'there is a browser' "install Debian's package chromium, or name one in CHROMIUM"
command -v node npm >"$work/programs" ||
    give_up 'there are Node.js and npm' "install Node.js 26 or newer"
modules=$VXC_BIN/page-modules
mkdir -p "$modules"
if ! cmp -s "$folder/package-lock.json" "$modules/installed"; then
    cp "$folder"/package*.json "$modules"
    (cd "$modules" && npm ci --no-audit --no-fund) >"$work/npm" 2>&1 ||
        give_up 'npm installs playwright-core and axe-core' "$(tail -n 5 "$work/npm")"
    cp "$folder/package-lock.json" "$modules/installed"
fi

# ---- three members, each with its page ----

mapfile -t ports < <(free_ports 6)
for id in 1 2 3; do
    member_ports[id]=${ports[id - 1]}
    initial=${initial:+$initial,}$id=127.0.0.1:${ports[id - 1]}
done
for id in 1 2 3; do
    member_start $id --initial-cluster "$initial" --admin "127.0.0.1:${ports[id + 2]}"
done
members_elect || give_up 'a new cluster elects a primary'

cat >"$work/members.json" <<END
[{"id": 1, "port": ${ports[0]}, "admin": ${ports[3]}, "pid": ${member_pids[1]}},
 {"id": 2, "port": ${ports[1]}, "admin": ${ports[4]}, "pid": ${member_pids[2]}},
 {"id": 3, "port": ${ports[2]}, "admin": ${ports[5]}, "pid": ${member_pids[3]}}]
END
export CHROMIUM
exec 3>&2 2>/dev/null # the shell would tell of each member that is killed
NODE_PATH=$modules/node_modules node "$folder/page.js" "$work/members.json" "$primary" 2>&3 || checks_failed=1

# ---- two sites of three members; the page is that of standby 7 ----

members_end
member_pids=()
admin=$(free_port)
sites_found east 4 5 6
sites_add 4 west 7 --admin "127.0.0.1:$admin"
sites_add 4 west 8
sites_add 4 west 9
cat >"$work/sites.json" <<END
{"admin": $admin, "endpoints": "$(sites_endpoints 7 8 9)",
 "east": [${member_pids[4]}, ${member_pids[5]}, ${member_pids[6]}], "others": [${member_pids[8]}, ${member_pids[9]}]}
END
NODE_PATH=$modules/node_modules node "$folder/sites.js" "$work/sites.json" 2>&3 || checks_failed=1
finish
