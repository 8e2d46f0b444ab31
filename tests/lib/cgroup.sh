# shellcheck shell=bash disable=SC2154 # work and hang_seconds come from node.sh
# Memory and read limits that the kernel enforces, with cgroup v1 or v2. Unlike --memory, they also bound the page
# cache. Source this after node.sh. It needs root, and TMPDIR on a block device.
#
#   cgroup_create a && cgroup_limit_memory a 128 && cgroup_limit_reads a 3000
#   in_cgroup a node_start "$work/data"        # or member_start, or vxc
#
# A cached page counts against the cgroup that first used it, so evict the files that were written outside.

# cgroup_path NAME CONTROLLER: a child of the test's cgroup. In v2, a cgroup that has processes cannot delegate
# controllers, so the parent is the nearest one that does.
cgroup_path() {
    local parent
    parent=$(sed -n "s,^[0-9]*:$2:,/sys/fs/cgroup/$2,p" /proc/$$/cgroup)
    if [ -z "$parent" ]; then
        parent=$(sed -n 's,^0::,/sys/fs/cgroup,p' /proc/$$/cgroup)
        while [[ $parent == /sys/fs/cgroup/* ]] && ! grep -qsE '\bio .*\bmemory\b' "$parent/cgroup.subtree_control"; do
            parent=${parent%/*}
        done
    fi
    echo "${parent%/}/vxc-test-$$-$1"
}

# shellcheck disable=SC2317 # called at the end of the test
cgroup_try_remove() {
    xargs -r kill -9 <"$1/cgroup.procs"
    rmdir "$1"
} 2>/dev/null

# cgroup_create NAME: without limits. The end of the test kills its processes and removes it.
cgroup_create() {
    local controller path program joins=''
    for controller in memory blkio; do
        path=$(cgroup_path "$1" $controller)
        [ ! -d "$path" ] || continue
        mkdir "$path" || give_up "create the cgroup $path" 'this test needs root'
        at_exit "wait_until $hang_seconds cgroup_try_remove ${path@Q}"
        joins+="echo \$\$ >${path@Q}/cgroup.procs && "
    done
    mkdir "$work/cgroup-$1"
    for program in vxcd vxc; do
        # shellcheck disable=SC2016 # the wrapper removes its own directory from PATH
        printf '#!/bin/sh\n%sPATH=${PATH#*:} exec %s "$@"\n' "$joins" $program >"$work/cgroup-$1/$program"
        chmod +x "$work/cgroup-$1/$program"
    done
}

# in_cgroup NAME COMMAND…: every vxcd and vxc that the command or function starts runs in the cgroup.
in_cgroup() {
    PATH=$work/cgroup-$1:$PATH "${@:2}"
}

# cgroup_limit_memory NAME MIB: can change while a node runs.
cgroup_limit_memory() {
    local path file=memory.max
    path=$(cgroup_path "$1" memory)
    [ -e "$path/$file" ] || file=memory.limit_in_bytes
    echo $(($2 << 20)) >"$path/$file" || give_up "limit $path to $2 MiB"
}

# cgroup_limit_reads NAME IOPS: on the disk of $work; 0 removes the limit.
cgroup_limit_reads() {
    local path device
    path=$(cgroup_path "$1" blkio)
    device=$(stat -c %Hd:%Ld "$work")
    [ ! -e "/sys/dev/block/$device/partition" ] || device=$(<"/sys/dev/block/$device/../dev")
    if [ -e "$path/io.max" ]; then
        echo "$device riops=${2/#0/max}" >"$path/io.max"
    else
        echo "$device $2" >"$path/blkio.throttle.read_iops_device"
    fi || give_up "limit the reads of $path" 'this test needs TMPDIR on a block device'
}

# evict PATH…: removes these files and directories from the page cache, except for pages that a process has mapped.
evict() {
    find "$@" -type f -exec sync {} \; -exec dd if={} iflag=nocache count=0 status=none \;
}

# read_kib PID: what the process, and the children that it has waited for, have read from the disk.
read_kib() {
    awk '$1 == "read_bytes:" { print int($2 / 1024) }' "/proc/$1/io"
}

# fill_randomly KEYS [VALUE_SIZE]: writes the keys of `vxc bench --no-fill --keys KEYS --value-size 900` in random order
# and in ten or more commits, so that key order and file order differ. The state file grows by about 2 KB per key.
fill_randomly() {
    local part
    python3 -c 'import random, sys
keys, size = map(int, sys.argv[1:])
for key in random.Random(1).sample(range(keys), keys):
    print("{\"key\":\"key:%012d\",\"value\":\"%0*d\"}" % (key, size, key % 10))' "$1" "${2:-900}" |
        split -l $((($1 + 9) / 10)) - "$work/fill."
    for part in "$work"/fill.*; do
        { vxc -q --timeout "${hang_seconds}s" map import bench "$part" &&
            vxc -q --timeout "${hang_seconds}s" status --checkpoint >/dev/null; } || give_up 'fill the state'
        rm "$part"
    done
}
