# shellcheck shell=bash disable=SC2154 # member_ports comes from cluster.sh
# Sites on loopback, behind node.sh and cluster.sh.

# sites_endpoints ID…: their addresses, for vxc -e.
sites_endpoints() {
    local id list=
    for id in "$@"; do
        list+=${list:+,}127.0.0.1:${member_ports[$id]}
    done
    echo "$list"
}

# site_says ID FILTER: the jq filter is true of that node's own status.
site_says() {
    [ "$(member_value "$1" " | $2")" = true ]
}

# sites_found SITE ID… [-- OPTION…]: a new cluster with these voters.
sites_found() {
    local site=$1 ids=() id list=
    shift
    while [ $# -gt 0 ] && [ "$1" != -- ]; do
        ids+=("$1")
        member_ports[$1]=$(free_port)
        list+=${list:+,}$1=127.0.0.1:${member_ports[$1]}
        shift
    done
    [ $# -eq 0 ] || shift
    for id in "${ids[@]}"; do
        member_start "$id" --site "$site" --initial-cluster "$list" "$@"
    done
}

# sites_add VIA SITE ID [OPTION…]: a standby that joins through member VIA and has caught up.
sites_add() {
    local via=$1 site=$2 id=$3 index member
    shift 3
    member_ports[id]=$(free_port)
    member_start "$id" --site "$site" --join "$(sites_endpoints "$via")" "$@"
    vxc -e "$(sites_endpoints "$via")" --timeout "${hang_seconds}s" member add --standby --id "$id" \
        "127.0.0.1:${member_ports[$id]}" >"$work/add.log" 2>&1 || give_up "member $id is added" "$(cat "$work/add.log")"
    wait_until "$hang_seconds" site_is_recorded "$id" "$site" || give_up "the site of member $id is recorded" ""
    # A member that restarts without a primary knows only the sites that had reached LMDB.
    index=$(member_value "$id" last_index)
    for member in "$via" "$id"; do
        wait_until "$hang_seconds" site_says "$member" ".lmdb_applied_index >= $index" ||
            give_up "member $member commits the site to LMDB" ""
    done
}

site_is_recorded() {
    vxc dump --data "$work/$1" 2>/dev/null | grep -q "\"site_of_member\":$1,\"site\":\"$2\""
}
