#!/bin/bash
# The systemd unit denies no system call of the node, which tolerates many failures and only becomes slower. systemd
# runs three instances of the unit in a container that has this machine's /usr and only loopback. Needs root.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/cluster.sh
. "$repository/tests/lib/cluster.sh"
# shellcheck source=../../lib/life_cycle.sh
. "$repository/tests/lib/life_cycle.sh"

if [ "${1:-}" != inside ]; then
    mkdir -m 755 "$work/lib" "$work/lib/vertx-cluster"
    cat >"$work/test.service" <<'END'
[Unit]
SuccessAction=poweroff-force
FailureAction=poweroff-force
[Service]
Type=oneshot
Environment=VXC_BIN=/build TMPDIR=/var/lib/vertx-cluster
ExecStart=/source/tests/integration/install/service_filter.sh inside
ExecStart=touch /var/lib/passed
StandardOutput=append:/var/lib/test.log
END
    timeout 800 systemd-nspawn --register=no --keep-unit --private-network --quiet --machine="vxc-test-$$" \
        --directory=/ --volatile=yes --bind-ro=/etc/alternatives --bind-ro="$repository:/source" \
        --bind-ro="$VXC_BIN:/build" --bind="$work/lib:/var/lib" \
        --bind-ro="$work/test.service:/etc/systemd/system/test.service" \
        --boot systemd.unit=test.service systemd.firstboot=off systemd.mask=network-online.target \
        systemd.show_status=error >"$work/boot.log" 2>&1 </dev/null
    cat "$work/lib/test.log"
    [ -e "$work/lib/passed" ] || not_ok 'the test in the container passes' "$(tail -n 20 "$work/boot.log")"
    finish
fi

# ---- members as services ----

# install_unit NAME: the shipped unit, with its own configuration file and log.
install_unit() {
    mkdir -p "/etc/$1/vertx-cluster" "/etc/systemd/system/$1.service.d"
    sed "s|@bindir@|$VXC_BIN|; s|@sysconfdir@|/etc/$1|" "$repository/tools/packaging/system/vertx-cluster.service.in" \
        >"/etc/systemd/system/$1.service"
    printf '[Service]\nRestart=no\nStandardError=truncate:%s\n' "$work/${1#member}.log" \
        >"/etc/systemd/system/$1.service.d/test.conf"
}

member_start() {
    printf '%s = %s\n' data "$work/$1" node-id "$1" port "${member_ports[$1]}" "${@:2}" |
        sed 's/^--//' >"/etc/member$1/vertx-cluster/vxcd.conf"
    chown -fhR vertx-cluster: "$work"
    systemctl start "member$1" || give_up "member $1 starts" "$(cat "$work/$1.log")"
    member_pids[$1]=$(systemctl show -P MainPID "member$1")
}

member_stop() {
    systemctl stop "member$1"
    member_status=0
    ! systemctl -q is-failed "member$1" || member_status=$(systemctl show -P Result "member$1")
}

# ---- denied calls ----

# denied_calls PREFIX: of the threads whose names start with it. Every restriction of the unit returns one of these
# errors, except that of clone3(), for which the C library has a fallback.
denied_calls() {
    sed -nE "s/^[0-9]+<$1[^>]*> +(<... )?([a-z_0-9]+)[( ].* = -1 (EPERM|EAFNOSUPPORT) .*/\2/p" /var/lib/trace |
        sort -u | xargs
}

systemd-sysusers "$repository/tools/packaging/system/sysusers.conf" 2>/dev/null
chown -R vertx-cluster: /var/lib/vertx-cluster
for name in member1 member2 member3 control; do install_unit $name; done
printf 'Type=oneshot\nExecStart=\nExecStart=-taskset 1 true\n' >>/etc/systemd/system/control.service.d/test.conf
systemctl daemon-reload

# Following systemd covers each node from its first call, with its threads and children.
strace --follow-forks --failed-only --decode-pids=comm --quiet=all --output=/var/lib/trace --attach=1 &
tracer=$!
wait_until "$hang_seconds" grep -q "^TracerPid:.$tracer\$" /proc/1/status || give_up 'strace follows systemd'
systemctl start control
life_cycle

check 'the certificate is renewed' vxc cert issue "$work/certs" node --new-key
chown -hR vertx-cluster: "$work/certs"
echo 'slow-request = 2s' >>/etc/member1/vertx-cluster/vxcd.conf
check 'member 1 reloads' systemctl reload member1
logs 1 options_read
logs 1 tls_files_read
stops 1 2 3
kill $tracer && wait $tracer

equal 'a denied call is detected' sched_setaffinity "$(denied_calls taskset)"
check 'the nodes were traced' grep -q '^[0-9]*<vxcd>' /var/lib/trace
equal 'no call of a node was denied' '' "$(denied_calls vxc)"
finish
