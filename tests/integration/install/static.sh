#!/bin/bash
# The output of tools/package static: its checksums and notices, and the programs in an empty root directory and
# among the modules of another Debian release. Needs root, and the Debian mirror on the first run.
top=$(cd "$(dirname "$0")/../../.." && pwd)
arch=$(uname -m)
other=$top/build/static/$arch/other-release

if [ "${1:-}" != alone ]; then
    # shellcheck source=../../../tools/lib/common.sh
    . "$top/tools/lib/common.sh"
    # shellcheck source=../../../tools/lib/platforms.sh
    . "$top/tools/lib/platforms.sh"
    # shellcheck source=../../../tools/lib/sysroot.sh
    . "$top/tools/lib/sysroot.sh"
    case $(debian_codename) in
    bookworm) sysroot "$other" trixie "$(dpkg --print-architecture)" libnss-myhostname openssl-provider-legacy ;;
    *) sysroot "$other" bookworm "$(dpkg --print-architecture)" libnss-myhostname libssl3 ;;
    esac || exit 1
    exec unshare --net --mount "$0" alone
fi
ip link set lo up
# shellcheck source=../../lib/node.sh
. "$top/tests/lib/node.sh"
static=$top/build/packages/static
debug=$top/build/packages/debug
cd "$work" || exit 1

fails_with() { # TEXT COMMAND…
    local said
    said=$("${@:2}" 2>&1 >/dev/null) && return 1
    echo "$said"
    [[ $said = *"$1"* ]]
}

# ---- the files ----

for a in "$static"/*; do
    a=${a##*/}
    notices=$static/$a/THIRD-PARTY-NOTICES
    equal "$a: the checksums match" 'vxcd: OK vxc: OK THIRD-PARTY-NOTICES: OK sbom.cdx.json: OK' \
        "$(cd "$static/$a" && sha256sum -c SHA256SUMS | paste -sd' ')"
    for program in vxcd vxc; do
        elf=$(readelf -W --file-header --program-headers --sections --dynamic "$static/$a/$program")
        check "$a: $program is position-independent" grep -q 'FLAGS_1.*PIE' <<<"$elf"
        equal "$a: $program has no loader, shared libraries or symbols" '' \
            "$(grep -E 'INTERP|NEEDED|\.symtab|\.debug_' <<<"$elf")"
        check "$a: $program has a build id" grep -q 'Build ID' <(readelf -n "$static/$a/$program")
        equal "$a: the debug symbols belong to $program" "$(readelf -n "$static/$a/$program" | grep 'Build ID')" \
            "$(readelf -n "$debug/$a/$program.debug" 2>/dev/null | grep 'Build ID')"
    done
    for package in libc6-dev libssl-dev libevent-dev libedit-dev uthash-dev; do
        read -r _ _ source version < <(grep "^$package " "$top/build/static/$a/sysroot/.packages")
        check "$a: the notices have $source $version" grep -qxF "$source $version ($package)" "$notices"
        equal "$a: so has the SBOM" "$version" \
            "$(jq -r --arg name "$source" '.components[] | select(.name == $name).version' "$static/$a/sbom.cdx.json")"
    done
    equal "$a: the SBOM has the libraries that the build compiles" \
        'pkg:github/cowsql/raft@v0.22.1 pkg:github/lmdb/lmdb@LMDB_0.9.31' \
        "$(jq -r '.components[].purl' "$static/$a/sbom.cdx.json" | grep '^pkg:github/' | xargs)"
    check "$a: no file contains a path of the checkout" \
        "$top/tests/integration/install/build_paths" "$top" "$static/$a" "$debug/$a"
    for text in 'apt-get source glibc=' 'libraft     0.22.1' 'LMDB        0.9.31' \
        'Version 2.1, February 1999' 'OpenLDAP Public License'; do
        check "$a: the notices contain '$text'" grep -qF "$text" "$notices"
    done
done
for program in vxcd vxc; do
    check "addr2line finds a line of $program" grep '^/usr/src/vertx-cluster/src/base/check[.]c:[1-9]' <(addr2line -ie \
        "$debug/$arch/$program.debug" "$(nm "$debug/$arch/$program.debug" | awk '$3 == "vxc_check_failed" { print $1 }')")
done
equal 'VERSION is the version of the programs' "vxcd $(cat "$static/$arch/VERSION")" \
    "$("$static/$arch/vxcd" --version | cut -d' ' -f1,2)"

notices_with() { # ARCHIVE: as if vxcd had taken a member from it
    local map=$top/build/static/$arch/cmake/vxcd.map line
    line=$(grep -m 1 -F '/libc.a(' "$map")
    { cat "$map" && echo "${line%%/*}$1(member.o):(.text)"; } >vxcd.map
    "$top/tools/packaging/static/contents" "$top/build/static/$arch/sysroot" vxcd.map
}
check 'an archive of a package without a notice fails the build' fails_with 'source package libxcrypt' \
    notices_with "$top/build/static/$arch/sysroot/usr/lib/$arch-linux-gnu/libcrypt.a"
check 'so does an archive of the build machine' \
    fails_with 'from no package of the sysroot' notices_with "/usr/lib/$arch-linux-gnu/libz.a"

# The directories of the architectures select the same kind of build as before.
for a in "$static"/*; do mkdir -p "again/static/${a##*/}"; done
check 'a repeated build needs no network' "$top/tools/package" --no-install --quick --out again static
check 'and gives the same files' diff -r "$static" again/static
rm -rf again
check '--build is rejected for static programs' fails_with "only to 'debian'" "$top/tools/package" --build . static
check 'so is --version' fails_with "only to 'debian'" "$top/tools/package" --version 1 static

# ---- an empty root directory ----

user=54321
jail=$work/empty
# The node is started through this array too, so that $! is its process id.
jailed=(env -i TERM=xterm-unknown "$(command -v chroot)" "--userspec=$user:$user" "$jail")
new_jail() { # DIR
    jail=$1 jailed[-1]=$1
    install -d -m 755 "$jail"
    install -d -o "$user" "$jail/home"
    install -m 755 "$static/$arch"/{vxcd,vxc} "$jail"
}
start() { # DATA [OPTION…]
    : >"$node_log"
    "${jailed[@]}" /vxcd --data "$1" --port 7400 "${@:2}" >"$node_log" 2>&1 &
    node=$!
    wait_until "$hang_seconds" node_said_ready
    kill -0 "$node" || give_up "vxcd starts in $jail"
}
endpoint=localhost:7400
client() {
    "${jailed[@]}" /vxc --timeout "${hang_seconds}s" -e "$endpoint" --tls /home/certs/admin "$@"
}
https() { # PATH
    curl -fsS --max-time "$hang_seconds" --retry 20 --retry-delay 1 --cacert "$jail/home/certs/admin/ca.crt" \
        --cert "$jail/home/certs/admin/tls.crt" --key "$jail/home/certs/admin/tls.key" \
        --connect-to node.vxc.internal:7402:127.0.0.1:7402 "https://node.vxc.internal:7402$1"
}
secure=(--tls /home/certs/node --admin 0.0.0.0:7402)

new_jail "$work/empty"
check 'vxc creates certificates in an empty root' "${jailed[@]}" /vxc cert init /home/certs
start /home/data "${secure[@]}"
check 'vxc writes over TLS to localhost, without /etc/hosts' client map put fruit apple red
check 'the admin port serves metrics over HTTPS' grep -q '^vxc_up' <<<"$(https /metrics)"
check 'a snapshot is saved' client snapshot save /home/saved.snap
client map put fruit pear green
node_kill
start /home/data "${secure[@]}"
equal 'the data survives kill -9' green "$(client map get fruit pear)"
node_stop
equal 'the node shuts down cleanly' 0 "$node_status"
check 'the snapshot is restored' "${jailed[@]}" /vxc snapshot restore /home/saved.snap --data /home/restored
start /home/restored "${secure[@]}"
equal 'the restored node has its contents' $'apple\tred' "$(client map entries fruit)"

# The dynamic vxc, which has the machine's locale files, is the reference.
client map put wide 日本語 a
client map put wide $'e\xcc\x81' b
options=(--timeout "${hang_seconds}s" -e "$endpoint" --tls)
table=$("$top/tests/lib/terminal.py" 80 env TERM=xterm vxc "${options[@]}" "$jail/home/certs/admin" map entries wide)
wide_columns_align() {
    [[ $table = *日本語* ]] &&
        diff <(echo "$table") <("$top/tests/lib/terminal.py" 80 "${jailed[@]}" /vxc "${options[@]}" /home/certs/admin \
            map entries wide)
}
check 'wide and combining characters align without locale files' wide_columns_align
# The left arrow key moves over a whole character.
shell_edits() {
    "$top/tests/lib/talk.py" 'vxc.*> ' 'map put edited k \xe9\u65e5\x1bOD-\n' '\n.*vxc.*> ' '\x04' -- \
        "${jailed[@]}" /vxc "${options[@]}" /home/certs/admin shell >shown &&
        ! grep -ai 'terminal settings' shown && [ "$(client map get edited k)" = 'é-日' ]
}
check 'the shell edits UTF-8 text without locale or terminfo files' shell_edits

# A name server that answers every query for an IPv4 address with 127.0.0.1.
python3 -c '
import socket
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.2", 53))
print("bound", flush=True)
while True:
    query, peer = server.recvfrom(512)
    answer = bytes.fromhex("c00c000100010000000000047f000001") if query[-4:-2] == b"\0\1" else b""
    counts = bytes([0, 1, 0, bool(answer), 0, 0, 0, 0])
    server.sendto(query[:2] + b"\x81\x80" + counts + query[12:] + answer, peer)' >dns &
at_exit "kill $!"
wait_until "$hang_seconds" test -s dns || give_up 'the name server starts'
add_names() {
    install -d -m 755 "$jail/etc"
    install -m 644 <(echo 'nameserver 127.0.0.2') "$jail/etc/resolv.conf"
    install -m 644 <(echo '127.0.0.1 in-file') "$jail/etc/hosts"
}
add_names
endpoint=in-dns.test:7400 check 'a name in the DNS is resolved' client ping
rm "$jail/etc/resolv.conf"
endpoint=in-file:7400 check 'so is a name in /etc/hosts' client ping
node_stop

mkdir "$jail/proc"
mount -t proc proc "$jail/proc" || give_up '/proc is mounted'
at_exit "umount '$jail/proc'"
start /home/data
check 'with /proc, the node enables huge pages' grep -qa 'GLIBC_TUNABLES=glibc.malloc.hugetlb=1' "/proc/$node/environ"
node_stop
loader=$(readelf -l "$VXC_BIN/vxcd" | sed -n 's/.*interpreter: \(.*\)]/\1/p')
check 'a dynamic vxcd still starts through its loader' "$loader" "$VXC_BIN/vxcd" --data data --help

# ---- the modules of another glibc and OpenSSL ----

mv "$jail/home/certs" .
cp -a "$other" foreign
new_jail "$work/foreign"
mv certs "$jail/home"
add_names
install -m 644 <(printf 'hosts: myhostname files dns\npasswd: compat\ngroup: compat\n') "$jail/etc/nsswitch.conf"
install -m 644 <(echo "keeper:x:$user:$user::/home:") "$jail/etc/passwd"
install -m 644 <(echo "keepers:x:$user:") "$jail/etc/group"
install -D -m 644 /dev/stdin "$jail/usr/lib/ssl/openssl.cnf" <<'END'
openssl_conf = init
[init]
providers = providers
[providers]
default = active
legacy = active
[active]
activate = 1
END
install -D -m 644 <(echo 'not a locale of this glibc') "$jail/usr/lib/locale/C.utf8/LC_CTYPE"

start /home/data "${secure[@]}"
endpoint=in-dns.test:7400 check 'among foreign modules, vxc resolves a name and uses TLS' client map put wide 日本語 a
client map put wide $'e\xcc\x81' b
check 'the admin port serves HTTPS' https /readyz
check 'wide characters align' wide_columns_align
check 'the shell edits UTF-8 text' shell_edits
client -q snapshot save /home/saved.snap
check 'vxc resolves users and groups' \
    "${jailed[@]}" /vxc snapshot restore /home/saved.snap --data /home/restored --owner keeper:keepers
equal 'the node has mapped no shared object' '' "$(grep '\.so' "/proc/$node/maps")"

# The control: a copy of vxc in which one constructor returns at once loads the modules. Whether it then crashes
# depends on the two versions of glibc, so the check is that it opens them.
disable() { # FUNCTION
    local address offset start instruction='\xc3'
    [ "$arch" = x86_64 ] || instruction='\xc0\x03\x5f\xd6'
    address=$(nm "$debug/$arch/vxc.debug" | awk -v name="$1" '$3 == name { print $1 }')
    read -r offset start < <(readelf -lW "$static/$arch/vxc" | awk '$1 == "LOAD" && / R E / { print $2, $3 }')
    install -m 755 "$static/$arch/vxc" "$jail/vxc"
    printf '%b' "$instruction" | dd of="$jail/vxc" bs=1 seek=$((16#$address - start + offset)) conv=notrunc status=none
}
opens_module() { # PATTERN
    (ulimit -c 0 && strace -f -z -e trace=openat -o calls "${jailed[@]}" /vxc -e in-dns.test:7400 \
        --tls /home/certs/admin ping) >/dev/null 2>&1
    echo "# $1: $(tail -n 1 calls)" >>outcomes
    grep "$1" calls
}
disable use_built_in_services
check 'control: without names.c, vxc loads a foreign NSS module' opens_module libnss_myhostname.so
disable skip_host_configuration
check 'control: without openssl.c, vxc loads a foreign provider' opens_module legacy.so
cat outcomes
finish
