#!/usr/bin/env bats
# Snapshot commands that root runs for a node of another account, and on mounts.
load helper

setup_file() {
    cli_setup
    cli_start_node
    vxc map put m k v
    vxc snapshot save s.snap
    export SNAPSHOT=$PWD/s.snap
}

owners() { # DIRECTORY
    find "$1" -name lost+found -prune -o -printf '%U:%G\n' | sort -u
}

@test "the owner of an existing directory gets the files" {
    install -d -o 4001 -g 4002 volume extracted
    mkdir volume/lost+found
    exits 0 vxc snapshot restore "$SNAPSHOT" --data volume
    [ "$(owners volume)" = 4001:4002 ]
    [ "$(stat -c %u volume/lost+found)" = 0 ]
    exits 0 vxc snapshot extract "$SNAPSHOT" extracted
    [ "$(owners extracted)" = 4001:4002 ]
}

@test "the owner of a new directory is inferred, or given by --owner" {
    install -d -o 4003 -g 4003 parent
    exits 0 vxc snapshot restore "$SNAPSHOT" --data parent/d
    [ "$(owners parent/d)" = 4003:4003 ]
    echo 0123456789abcdef0123456789abcdef | install -o 4004 -g 4004 -m 600 /dev/stdin secret
    printf '%s\n' 'data = d' 'secret-file = secret' >vxcd.conf
    mkdir d # like the root of a new volume
    exits 0 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf --dry-run
    says 'would belong to 4004:4004 (the owner of the secret file)'
    [ "$(owners d)" = 0:0 ]
    exits 0 vxc snapshot restore "$SNAPSHOT" --config vxcd.conf
    [ "$(owners d)" = 4004:4004 ]
    exits 0 vxc snapshot restore "$SNAPSHOT" --data parent/given --owner 4005:4006
    [ "$(owners parent/given)" = 4005:4006 ]
    exits 2 vxc snapshot restore "$SNAPSHOT" --data unknown --owner no-such-user
    exits 0 vxc snapshot restore "$SNAPSHOT" --data unknown
    says 'chown -R USER: unknown'
}

@test "the packaged data directory goes to the service account, also on a new volume" {
    { grep -v ^vertx-cluster: /etc/passwd; echo 'vertx-cluster:x:4007:4008::/:/bin/false'; } >passwd
    echo 'data = /var/lib/vertx-cluster' >vxcd.conf
    # shellcheck disable=SC2016 # the inner shell expands it
    exits 0 unshare --mount sh -ec 'mount --bind passwd /etc/passwd; mount -t tmpfs none /var/lib
        mkdir /var/lib/vertx-cluster; mount -t tmpfs none /var/lib/vertx-cluster
        vxc snapshot restore "$SNAPSHOT" --config vxcd.conf >&2
        find /var/lib/vertx-cluster -printf "%U:%G\n" | sort -u'
    prints 4007:4008
}

@test "a dry run reports a disk that is too small" {
    mkdir small
    # shellcheck disable=SC2016 # the inner shell expands it
    exits 5 unshare --mount sh -ec 'mount -t tmpfs -o size=8k none small
        vxc snapshot restore "$SNAPSHOT" --data small/d --dry-run'
    says 'the state needs 1 MiB'
}

@test "a dump by root leaves no lock file that the node cannot open" {
    exits 0 vxc snapshot restore "$SNAPSHOT" --data d --owner 4001:4001
    rm d/state/lock.mdb
    exits 0 vxc dump --data d
    exits 0 vxc snapshot save again.snap --data d
    [ "$(owners d)" = 4001:4001 ]
}

@test "a bind-mounted file is overwritten, even in a read-only directory" {
    head -c 1000000 /dev/zero >host.snap
    mkdir container
    touch container/s.snap
    exits 0 unshare --mount sh -ec 'mount --bind -o ro container container
        mount --bind host.snap container/s.snap; vxc snapshot save container/s.snap'
    exits 0 vxc snapshot verify host.snap
}

@test "without unnamed files, temporary files are still removed" {
    mkdir scratch out
    export TMPDIR=$PWD/scratch
    # Unnamed files need /proc/self/fd. The sanitizers need the rest of /proc.
    # shellcheck disable=SC2016 # the inner shell expands it
    without_fd() { exits 0 unshare --mount sh -ec 'mount -t tmpfs none /proc/$$/fd; exec vxc snapshot "$@"' sh "$@"; }
    without_fd save out/s.snap
    without_fd inspect out/s.snap
    without_fd extract out/s.snap out/x
    [ "$(find out scratch -mindepth 1 | sort | xargs)" = 'out/s.snap out/x out/x/data.mdb' ]
}
