#!/bin/bash
# A container hides the parent cgroups. The node finds their memory limit where the kernel reports it, and otherwise
# takes it from --memory. The cgroup files are imitated in a mount namespace, because a machine has only one version.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
use_hang_timeout

# start_in CGROUP_LINE [OPTION…]: with $work/cgroup as /sys/fs/cgroup.
start_in() {
    echo "$1" >"$work/own-cgroup"
    PATH=$work/bin:$PATH node_start "$work/data" "${@:2}"
    logged=$(grep -o 'limit_mib=.*' "$work/node.log")
}

mkdir -p "$work/bin" "$work/cgroup/memory"
cat >"$work/bin/vxcd" <<END
#!/bin/sh
exec unshare --mount sh -c 'mount --bind "$work/cgroup" /sys/fs/cgroup &&
    mount --bind "$work/own-cgroup" /proc/\$\$/cgroup && exec "\$0" "\$@"' "$(command -v vxcd)" "\$@"
END
chmod +x "$work/bin/vxcd"

echo 9223372036854771712 >"$work/cgroup/memory/memory.limit_in_bytes"
echo "hierarchical_memory_limit $((512 << 20))" >"$work/cgroup/memory/memory.stat"
start_in 4:memory:/task/container
equal 'version 1: the log names the limit and its source' \
    'limit_mib=512 limited_by="/sys/fs/cgroup/memory/memory.stat" may_be_hidden=no memory_mib=256' "$logged"
equal 'the row cache follows it' $((128 << 20)) "$(status_value bounds.clean_rows.limit)"
node_stop

echo domain >"$work/cgroup/cgroup.type"
echo max >"$work/cgroup/memory.max"
start_in 0::/
check 'version 2: the log warns that a limit may be hidden' grep may_be_hidden=yes <<<"$logged"
node_stop
start_in 0::/ --memory 200M
equal '--memory then sets it' 'limit_mib=400 limited_by="--memory" may_be_hidden=yes memory_mib=200' "$logged"
node_stop

echo $((1 << 30)) >"$work/cgroup/memory.max"
start_in 0::/ --memory 200M
equal 'but does not replace a visible limit' \
    'limit_mib=1024 limited_by="/sys/fs/cgroup/memory.max" may_be_hidden=no memory_mib=200' "$logged"
finish
