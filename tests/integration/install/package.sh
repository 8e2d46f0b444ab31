#!/bin/bash
# The Debian packages, on a fresh copy of this Debian release: installed beside an init that is not systemd and
# used by an ordinary user, upgraded with their data, removed, purged without leftovers; then under systemd,
# where the node runs with the restrictions of its unit and is started anew when it hangs. Needs root.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

system=$work/system packages=$work/packages

quiet() { # COMMAND…: what it says is shown when it fails
    "$@" >"$work/quiet.log" 2>&1 </dev/null || give_up "$*" "$(tail -n 30 "$work/quiet.log")"
}

quiet "$repository/tools/package" --build "$VXC_BIN" --out "$packages" --no-install
for name in vertx-cluster libvxc1 libvxc-dev vertx-cluster-doc; do
    check "there is a package $name" compgen -G "$packages/${name}_*.deb"
    equal "$name carries the notice and licence texts" 4 \
        "$(dpkg-deb -c "$packages/${name}"_*.deb | grep -cE "/doc/$name/(NOTICE|licenses/(L?GPL-3.0|OLDAP-2.8).txt)$")"
done
check 'and a tarball, whose programs run where it is unpacked' eval "
    tar -C '$work' -xzf '$packages'/*.tar.gz &&
    [ \"\$('$work'/vertx-cluster-*/bin/vxcd --version)\" = \"\$('$VXC_BIN/vxcd' --version)\" ]"
check 'the tarball carries the LGPL' compgen -G "$work/vertx-cluster-*/share/doc/vertx-cluster/licenses/LGPL-3.0.txt"
equal 'the tarball has nothing below etc' '' "$(tar -tzf "$packages"/*.tar.gz | grep /etc/)"
check 'lintian has nothing to say' lintian --fail-on error,warning "$packages"/*.deb
check 'no package contains a path of the checkout' \
    "$repository/tests/integration/install/build_paths" "$repository" "$packages"

# ---- debug symbols ----

for file in "$packages"/{vertx-cluster,libvxc1}_*.deb "$packages"/debug/*.deb; do
    quiet dpkg-deb -x "$file" "$work/unpacked"
done
while read -r pattern function source; do
    file=$(compgen -G "$work/unpacked/usr/$pattern")
    symbols=$work/unpacked/usr/lib/debug/.build-id/$(readelf -n "$file" | sed -n 's|.*Build ID: \(..\)|\1/|p').debug
    check "the symbols with the build id of ${file##*/} resolve an address" grep "^/usr/src/vertx-cluster/$source" \
        <(addr2line -ie "$symbols" "$(nm "$symbols" | awk -v name="$function" '$3 == name { print $1 }')")
done <<'END'
bin/vxcd main tools/vxcd/
bin/vxc main tools/vxc/
lib/*/libvxc.so.*.* vxc_node_stop src/node/
lib/*/libvxc-client.so.*.* vxc_client_timeout_ms src/client/
END
DEB_BUILD_OPTIONS=noautodbgsym "$repository/tools/package" --build "$VXC_BIN" --out "$work/no-symbols" --no-install \
    >"$work/no-symbols.log" 2>&1
equal 'without the symbols, tools/package fails and writes no package' '1 ' "$? $(compgen -G "$work/no-symbols/*.deb")"
check 'it names the program' grep 'lacks the symbols of /usr/bin/vxc' "$work/no-symbols.log"

# The release before: the same programs with a lower number.
mkdir "$work/older"
for file in "$packages"/*.deb; do
    rm -rf "$work/package"
    dpkg-deb -R "$file" "$work/package"
    sed -i 's/^Version: .*/Version: 0.0.9/;s/(= [^)]*)/(= 0.0.9)/' "$work/package/DEBIAN/control"
    quiet dpkg-deb --root-owner-group -b "$work/package" "$work/older"
done

# ---- a fresh Debian ----

# Names of the packages that ours need; they come with the system, for in it there is no network.
needed=$(for file in "$packages"/*.deb; do dpkg-deb -f "$file" Pre-Depends Depends; done |
    sed 's/^[A-Za-z-]*: *//' | tr ',|' '\n' | sed 's/(.*//;s/ //g' | grep -v vxc | sort -u | paste -sd,)
included=$needed,systemd-sysv,dbus,iproute2,procps
# PACKAGE_SYSTEM: a tar archive of that system, for the next run; it is made when there is none with these packages.
base=${PACKAGE_SYSTEM:-$work/system.tar}
if [ "$(cat "$base.packages" 2>/dev/null)" != "$included" ]; then
    quiet mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io --include="$included" \
        "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" "$base"
    echo "$included" >"$base.packages"
fi
mkdir "$system"
quiet tar -C "$system" -xf "$base"
mkdir "$system/packages" "$system/older"
cp "$packages"/*.deb "$system/packages"
cp "$work"/older/*.deb "$system/older"

# in_system SCRIPT: its functions ok and not_ok report here; loopback is its only network.
cat >"$system/checks.sh" <<'END'
export LC_ALL=C DEBIAN_FRONTEND=noninteractive HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin
check() {
    name=$1
    shift
    if "$@" >/tmp/check.out 2>&1 </dev/null; then
        echo "ok $name"
    else
        echo "not ok $name"
        sed 's/^/#   /' /tmp/check.out
    fi
}
user() { # COMMAND: as an ordinary user, elsewhere than the data
    su nobody -s /bin/sh -c "cd / && $1"
}
add_user() { # GRANT: the ordinary user gets a token, as the manual describes
    rm -f /tmp/user.token
    vxc user add ordinary --grant "$1" --token-out /tmp/user.token && chown nobody /tmp/user.token
}
user_vxc() { # ARGUMENTS
    user "vxc --token-file /tmp/user.token $1"
}
says() { # TEXT COMMAND…
    text=$1
    shift
    "$@" >/tmp/says.out 2>&1
    cat /tmp/says.out
    grep -qF -- "$text" /tmp/says.out
}
not() {
    ! "$@"
}
eventually() {
    for _ in $(seq 600); do
        "$@" && return
        sleep 0.1
    done
    return 1
}
configure_discovery() {
    printf 'discover = 127.0.0.1:7400,127.0.0.1:7410\nexpect = 2\n' >>/etc/vertx-cluster/vxcd.conf
}
ip link set lo up
END

report() { # FILE: what a script has said
    cat "$1"
    checks_failed=$((checks_failed + $(grep -c '^not ok' "$1")))
    grep -q '^finished$' "$1" || not_ok 'the script comes to its end' "$(tail -n 20 "$1")"
}

# ---- without systemd ----

cat >"$system/without.sh" <<'END'
. /checks.sh
left() { # what is there, but for what dpkg and apt write of themselves
    find / -xdev \( -path /proc -o -path /tmp -o -path /run/adduser -o -path /var/cache -o -path /var/lib/apt \
        -o -path /var/lib/dpkg -o -path /var/log/apt -o -path /var/log/dpkg.log \) -prune -o -print | sort
    cut -d: -f1 /etc/passwd /etc/group
}
left >/tmp/before
check 'installed, beside an init that is not systemd' apt-get install -y /older/*.deb
check 'an ordinary user is told to get a token' says 'vxc user add' user 'vxc map get fruit apple'
check 'root gives one' add_user write:
check 'with which the user finds the node' user_vxc status
check 'and uses it' user_vxc 'map put fruit apple red'
check 'its data are for nobody else' not user 'ls /var/lib/vertx-cluster'
check 'the account has no rights but its own' says vertx-cluster ps -o user:20= -C vxcd
older=$(pgrep -x vxcd)
check 'one node runs' test "$older" -gt 1
check 'upgraded' apt-get install -y /packages/*.deb
check 'the node of the release before has ended' not kill -0 "$older"
check 'the data are there' says red user_vxc 'map get fruit apple'
check 'the new release runs' pgrep -x vxcd
check 'the service restarts' service vertx-cluster restart
check 'and says that it runs' service vertx-cluster status
check 'a second start is none' says 'already running' service vertx-cluster start
echo 'port = 7400, or so' >>/etc/vertx-cluster/vxcd.conf
check 'with a wrong option it says which, and where' \
    says 'vxcd.conf' sh -c '! service vertx-cluster restart'
sed -i '$d' /etc/vertx-cluster/vxcd.conf
check 'started again' service vertx-cluster start
printf 'host = 10.0.0.1\ni-accept-plaintext-on = 10.0.0.1\n' >>/etc/vertx-cluster/vxcd.conf
check 'the init script does not wait for a late address' service vertx-cluster restart
ip address add 10.0.0.1/32 dev lo
check 'the node starts when it is assigned' eventually grep -q 'listening on 10.0.0.1' /var/log/vertx-cluster/vxcd.log
sed -i '/^host =/d;/^i-accept/d' /etc/vertx-cluster/vxcd.conf
check 'removed' apt-get remove -y vertx-cluster
check 'nothing runs any more' not pgrep -x vxcd
check 'the data stay' test -d /var/lib/vertx-cluster/state
check 'installed again' apt-get install -y /packages/*.deb
check 'with the same data' says red user_vxc 'map get fruit apple'
check 'the log has no failed notification' not grep manager_not_told /var/log/vertx-cluster/vxcd.log
check 'purged' apt-get purge -y vertx-cluster libvxc1 libvxc-dev vertx-cluster-doc
left >/tmp/after
check 'nothing is left' diff /tmp/before /tmp/after
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
check 'where policy-rc.d forbids a start, that is told' \
    says 'service vertx-cluster start' apt-get install -y /packages/*.deb
check 'and followed' not pgrep -x vxcd
check 'vxc says how to start it' says 'service vertx-cluster start' user 'vxc status'
rm /usr/sbin/policy-rc.d
configure_discovery
check 'the init script does not wait for discovery' service vertx-cluster start
check 'nor does dpkg' dpkg -i /packages/vertx-cluster_*.deb
check 'purged again' apt-get purge -y vertx-cluster libvxc1 libvxc-dev vertx-cluster-doc
echo finished
END
timeout 200 unshare --net --mount --pid --fork --kill-child \
    sh -c "mount -t proc proc '$system/proc' && exec chroot '$system' sh /without.sh" >"$work/without.log" 2>&1 </dev/null
report "$work/without.log"

# ---- under systemd ----

cat >"$system/with.sh" <<'END'
exec >/with.log 2>&1
. /checks.sh
property() {
    systemctl show -P "$1" vertx-cluster
}
is_new() { # PID: another process is ready in its place
    for _ in $(seq 200); do
        [ "$(property MainPID)" != "$1" ] && [ "$(property ActiveState)" = active ] && return
        sleep 0.1
    done
    systemctl status vertx-cluster
    return 1
}
cd / # as it stands in docs/operators/install.md: nothing is asked, and the node is there when apt ends
check 'installed under systemd' sh -c 'apt-get install ./packages/*.deb && vxc status'
check 'the service is ready' systemctl is-active vertx-cluster
check 'and will be after a boot' systemctl is-enabled vertx-cluster
check 'systemctl status says its role' says 'primary, node 1 of 1' systemctl status vertx-cluster
check 'an ordinary user becomes an operator' add_user operator
check 'and writes' user_vxc 'map put fruit pear green'
check 'the restrictions of the unit are in force' grep -q '^Seccomp:.2' "/proc/$(property MainPID)/status"
check 'its log is written through io_uring all the same' says '"io":"io_uring"' vxc status -o json
check 'a snapshot can be saved' user_vxc 'snapshot save /tmp/s.snap'
check 'reloaded' systemctl reload vertx-cluster
mkdir -p /etc/systemd/system/vertx-cluster.service.d
printf '[Service]\nWatchdogSec=2s\n' >/etc/systemd/system/vertx-cluster.service.d/test.conf
systemctl daemon-reload
check 'restarted' systemctl restart vertx-cluster
hanging=$(property MainPID)
[ "$hanging" -gt 1 ] && kill -STOP "$hanging"
check 'a node that hangs is started anew' is_new "$hanging"
check 'because the watchdog was not fed' says 'Watchdog timeout' journalctl --no-pager -u vertx-cluster
check 'with its data' says green user_vxc 'map get fruit pear'
printf '[Service]\nReadWritePaths=-/srv/backups\n' >/etc/systemd/system/vertx-cluster.service.d/test.conf
systemctl daemon-reload
sed -i 's/^#backup /backup /' /etc/vertx-cluster/vxcd.conf
check 'it starts while a directory of ReadWritePaths is missing' systemctl restart vertx-cluster
check 'the suggested backup line works' eventually sh -c 'ls /var/lib/vertx-cluster-backups/*.snap'
printf 'host = 10.0.0.1\ni-accept-plaintext-on = 10.0.0.1\n' >>/etc/vertx-cluster/vxcd.conf
check 'it does not start without its address' not systemctl restart vertx-cluster
check 'and its status says so' eventually says 'no network interface has this address' property StatusText
ip link add net0 type veth peer name net1 && ip link set net0 up && ip address add 10.0.0.1/24 dev net0
check 'it starts when the address is assigned' eventually systemctl is-active vertx-cluster
sed -i 's/= 10.0.0.1$/= 0.0.0.0/' /etc/vertx-cluster/vxcd.conf
check 'it starts on all addresses' systemctl restart vertx-cluster
check 'and discovers its own' eventually says 'address=10.0.0.1:7400 why' journalctl --no-pager -u vertx-cluster
echo 'nonsense = 1' >>/etc/vertx-cluster/vxcd.conf
check 'a wrong option is not tried again and again' not systemctl restart vertx-cluster
check 'but told' says 'unknown option "nonsense"' journalctl --no-pager -u vertx-cluster
check 'purged' apt-get purge -y vertx-cluster
check 'without its data' not test -e /var/lib/vertx-cluster
check 'but with its backups' sh -c 'ls /var/lib/vertx-cluster-backups/*.snap'
check 'and its account' not getent passwd vertx-cluster

check 'installed as the first machine of a cluster' apt-get install -y /packages/*.deb
printf '[Service]\nWatchdogSec=2s\n' >/etc/systemd/system/vertx-cluster.service.d/test.conf
systemctl daemon-reload
configure_discovery
check 'the restart does not wait for the other machine' systemctl restart vertx-cluster
check 'nor does dpkg' dpkg -i /packages/vertx-cluster_*.deb
check 'the status names it' eventually says 'found 1 of 2 nodes; 127.0.0.1:7410' property StatusText
waiting=$(property MainPID)
check 'a waiting node reloads' systemctl reload vertx-cluster
sleep 3 # longer than WatchdogSec
check 'the watchdog does not kill it' test "$(property MainPID)" = "$waiting"
check 'it stops' systemctl stop vertx-cluster
check 'without a failure' says success property Result
check 'and starts' systemctl start vertx-cluster
setpriv --reuid vertx-cluster --regid vertx-cluster --clear-groups vxcd --config /etc/vertx-cluster/vxcd.conf \
    --data /tmp/second --port 7410 --admin 127.0.0.1:7412 >/tmp/second.log 2>&1 &
check 'the second machine completes the cluster' eventually vxc map put fruit plum blue
check 'and the status follows' eventually says 'node 1 of 2' property StatusText
kill $!
echo finished
systemctl poweroff
END
cat >"$system/etc/systemd/system/test.service" <<'END'
[Unit]
After=multi-user.target
[Service]
Type=oneshot
ExecStart=/bin/sh /with.sh
END
mkdir -p "$system/etc/systemd/system/multi-user.target.wants"
ln -s ../test.service "$system/etc/systemd/system/multi-user.target.wants"
timeout 200 systemd-nspawn --register=no --keep-unit --private-network --quiet -bD "$system" \
    >"$work/boot.log" 2>&1 </dev/null || not_ok 'systemd boots in a container' "$(tail -n 20 "$work/boot.log")"
touch "$system/with.log"
report "$system/with.log"
finish
