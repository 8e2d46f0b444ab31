#!/usr/bin/env bats
# Tests of vxc doctor that need root, mount namespaces, cgroups or a well-configured machine.
load helper
load doctor

@test "a well-configured machine has no findings" {
    cli_wait_until answered
    finds_only
    jq -e '.well[] | select(.check == "room")' <<<"$report"
}

@test "memory in place of a disk, little room, a disk that became read-only" {
    unshare --map-root-user --mount true 2>/dev/null || skip "no name space of mounts here"
    mkdir small
    # shellcheck disable=SC2016 # the shell inside expands it
    unshare --map-root-user --mount sh -c 'mount -t tmpfs -o size=60m none small && mkdir "small/a b" &&
        vxc -o json doctor --data "small/a b" >one; mount -o remount,ro small && vxc -o json doctor --data small >two' ||
        [ $? -eq 1 ]
    report=$(cat one)
    finds 'file system' 'in memory \(tmpfs\)' critical
    finds room '60 MiB free' critical
    jq -e ".findings[] | select(.check == \"room\") | .command | contains(\"a b'\")" one
    report=$(cat two)
    finds 'file system' 'read-only' critical
}

@test "the layer of a container is no place for data" {
    mkdir below above work container
    # shellcheck disable=SC2016 # the shell inside expands it
    unshare --map-root-user --mount sh -c 'mount -t overlay -o lowerdir=below,upperdir=above,workdir=work none container' ||
        skip "no overlay here"
    # shellcheck disable=SC2016 # the same
    unshare --map-root-user --mount sh -c 'mount -t overlay -o lowerdir=below,upperdir=above,workdir=work none container
        vxc -o json doctor --data container >one' || [ $? -eq 1 ]
    report=$(cat one)
    finds 'file system' 'writable layer \(overlay\)' critical
}

@test "--memory beyond what the group of the process has" {
    local group=/sys/fs/cgroup/memory/vxc-test-$$ limit=memory.limit_in_bytes
    [ -d /sys/fs/cgroup/memory ] || { group=/sys/fs/cgroup/vxc-test-$$ && limit=memory.max; }
    mkdir "$group" 2>/dev/null || skip "no groups can be made here"
    echo 268435456 >"$group/$limit" || { rmdir "$group"; skip "no limit of memory can be set here"; }
    # shellcheck disable=SC2016 # the shell inside expands it
    sh -c 'echo $$ >"$0/cgroup.procs" && exec vxcd --data bound --memory 1G' "$group" >bound.log 2>&1 3>&- &
    local bound=$!
    cli_wait_until grep -qw ready bound.log
    cli_wait_until answered --data bound
    end_another "$bound"
    cli_wait_until rmdir "$group"
    finds memory 'may use 1.0 GiB, but only 256 MiB is available' critical
}

@test "plain fuse is not mistaken for a container's writable layer" {
    unshare --map-root-user --mount true 2>/dev/null || skip "mount namespaces are not available"
    mkdir -p disk proc/self
    python3 -I -S -c 'import os
device = os.stat("disk").st_dev
print(f"1 1 {os.major(device)}:{os.minor(device)} / / rw - fuse none rw")' >proc/self/mountinfo
    unshare --map-root-user --mount sh -c 'mount --bind proc /proc && vxc -o json doctor --data disk >one' ||
        [ $? -eq 1 ]
    report=$(cat one)
    finds 'file system' 'is on fuse, which may lose data' warning
}

@test "low space does not hide a shortage of inodes" {
    unshare --map-root-user --mount true 2>/dev/null || skip "mount namespaces are not available"
    mkdir small
    unshare --map-root-user --mount sh -c 'mount -t tmpfs -o size=900m,nr_inodes=50 none small &&
        vxc -o json doctor --data small >one' || [ $? -eq 1 ]
    report=$(cat one)
    finds room 'only [0-9]+ free inodes' critical
}

# examine_while_locked MOUNTS FILE: runs the commands MOUNTS in a mount namespace, and examines the
# directory "data" while a process that is limited to 700 open files holds a lock on FILE. From its own
# user namespace, vxc cannot inspect that process's descriptors, as with the process of another user.
examine_while_locked() {
    unshare --map-root-user --mount true 2>/dev/null || skip "mount namespaces are not available"
    # shellcheck disable=SC2016 # the shell inside expands it
    unshare --map-root-user --mount bash -c 'eval "$1" && ulimit -Sn 700 &&
        flock -o "$2" prlimit --nofile=900 unshare --map-root-user vxc -o json doctor --data data >one' - "$@" ||
        [ $? -eq 1 ]
    report=$(cat one)
}

@test "a lock on the same inode number of another device does not identify the node" {
    mkdir data other
    examine_while_locked 'mount -t tmpfs none data && mount -t tmpfs none other && touch data/lock other/lock &&
        stat -c %i data/lock other/lock >inodes' other/lock
    [ "$(uniq inodes | wc -l)" -eq 1 ] || skip "tmpfs shares its inode numbers before Linux 5.9"
    finds 'open files' 'only 900'
}

@test "the lock holder is found if stat and /proc/locks report different devices" {
    mkdir data lower upper
    examine_while_locked 'mount -t tmpfs none upper && mkdir upper/files upper/work &&
        mount -t overlay -o lowerdir=lower,upperdir=upper/files,workdir=upper/work,xino=off none data' data/lock
    finds 'open files' 'only 700'
}
