#!/bin/bash
# sources.sh cmake|maven: both build tools obtain and verify the third-party sources by the same rules. Runs in private
# namespaces, on a system that is not Debian and has only loopback. Needs root and tests/java/build.
[ -n "${SOURCES_INSIDE:-}" ] || SOURCES_INSIDE=yes exec unshare --net --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/sources.sh
. "$repository/tests/lib/sources.sh"

tool=${1:?cmake or maven} checkout="$work/Zoë's checkout"
for id in $(listed source); do
    unset "VXC_${id}_SOURCE"
    check "$id has origins on two hosts" test "$(listed url "$id" | cut -d / -f 3 | sort -u | wc -l)" -ge 2
done
unset VXC_DEBIAN_MIRROR {http,https,no,all}_proxy {HTTP,HTTPS,NO,ALL}_PROXY
echo ID=fedora >"$work/os-release"
{ ip link set lo up && mount -t tmpfs tmpfs /etc/apt && mount --bind "$work/os-release" /etc/os-release; } ||
    give_up 'private namespaces' 'this test needs root'
serve_sources "$work"
copy_checkout "$checkout"
export https_proxy=$proxy SSL_CERT_FILE=$work/ca.pem LC_ALL=C.UTF-8 ZIG=${ZIG:-$repository/build/zig/ziglang/zig}
export MAVEN_OPTS="${MAVEN_OPTS:-} -Djavax.net.ssl.trustStore=$work/cacerts -Djavax.net.ssl.trustStorePassword=changeit"
archive=$checkout/build/downloads/$(basename "$(listed debian LMDB)")
first=$(origin_file LMDB 1) last=$(origin_file LMDB '$')
success='LMDB: building from' unpacked=$checkout/build/lmdb/source
[ "$tool" = cmake ] || success='BUILD SUCCESS' unpacked=$checkout/src/vertx/vxc-portable/target/libraries/LMDB

again() {
    : >"$work/served.log"
    case $tool in
    cmake) cmake -G Ninja -S "$checkout/tools/packaging/liblmdb" -B "$checkout/build/lmdb" -DVXC_SYSTEM_LMDB=OFF ;;
    maven) mvn -B -f "$checkout/src/vertx" -DskipQuarkus -pl vxc-portable validate "$@" ;;
    esac
}

obtain() {
    rm -rf "$archive" "$unpacked"
    again "$@"
}

# ---- verification ----

regenerate LMDB "$first" touch libraries/liblmdb/stdio.h
cp "$first" "$served/good.tar.gz"
exits_with "upstream's regenerated archive is accepted" 0 "$success" obtain
equal 'only the listed files are unpacked' 'lmdb.h mdb.c midl.c midl.h' \
    "$(find "$unpacked" -type f ! -name '.*' -printf '%f\n' | sort | xargs)"
https_proxy='' exits_with 'the next build needs no network' 0 "$success" again
truncate -s 1000 "$archive"
exits_with 'a corrupt download is replaced' 0 "$success" again
check 'with the original' cmp "$first" "$archive"

regenerate LMDB "$first" sed -i 1d libraries/liblmdb/midl.h
cp "$first" "$served/bad.tar.gz"
exits_with 'a changed file is refused' 1 'libraries/liblmdb/midl.h has the wrong SHA-256' obtain
for text in "$(listed url LMDB | tail -n 1): HTTP status 404" 'Set VXC_LMDB_SOURCE'; do
    check "the error says '$text'" grep -F "$text" "$work/output"
done
equal 'nothing of it is kept' '' "$(find "$unpacked" "$archive" "${archive%/*}"/*.partial 2>/dev/null)"
regenerate LMDB "$first" rm libraries/liblmdb/midl.h
exits_with 'a missing file is refused' 1 'cannot unpack libraries/liblmdb/midl.h' obtain

# ---- origins ----

echo '<html>Sign in</html>' >"$first"
regenerate LMDB "$last"
exits_with 'after a web page and an error, the last origin is used' 0 "$success" obtain
rm "$last"
echo "$proxy/good.tar.gz" >"$first.redirect"
exits_with 'a redirect is followed' 0 "$success" obtain
VXC_DEBIAN_MIRROR=$proxy/debian exits_with 'a mirror without the file is skipped' 0 "$success" obtain
check 'after it was asked' grep -a 'GET /debian/pool/main/l/lmdb/' "$work/served.log"

https_proxy='' VXC_LMDB_SOURCE=$served/good.tar.gz exits_with 'a local file needs no network' 0 "$success" obtain
VXC_LMDB_SOURCE=$served/bad.tar.gz exits_with 'a wrong file is not ignored' 1 'wrong SHA-256' again
check 'and does not replace the download' cmp "$served/good.tar.gz" "$archive"
VXC_LMDB_SOURCE=$work/absent exits_with 'nor is a missing one' 1 "$work/absent" again
VXC_LMDB_SOURCE=${proxy/:\/\//://user:secret@}/bad.tar.gz exits_with 'a URL replaces all origins' 1 'wrong SHA-256' obtain
equal 'its password is not printed' 0 "$(grep -c secret "$work/output")"

# ---- proxies ----

https_proxy=user:secret@127.0.0.1:9 exits_with 'an unreachable proxy is named' 1 'the proxy 127.0.0.1:9)' obtain
echo 'user:p@ss+word' >"$served/password"
exits_with 'a proxy that wants a password is reported' 1 407 obtain
authenticated=${proxy/:\/\//://user:p%40ss+word@}
unset https_proxy
for variable in https_proxy HTTPS_PROXY all_proxy; do
    export "$variable=$authenticated"
    no_proxy='example.org, 127.0.0.1' exits_with "$variable works with a password and no_proxy" 0 "$success" obtain
    unset "$variable"
done
regenerate LMDB "$served/files.example/lmdb.tar.gz"
http_proxy=$authenticated VXC_LMDB_SOURCE=http://files.example/lmdb.tar.gz \
    exits_with 'http_proxy works' 0 "$success" obtain
[ "$tool" = maven ] || finish

cat >"$work/settings.xml" <<END
<settings><proxies><proxy>
  <host>127.0.0.1</host><port>${proxy##*:}</port><username>user</username><password>p@ss+word</password>
  <nonProxyHosts>example.org|127.*</nonProxyHosts>
</proxy></proxies></settings>
END
exits_with "the proxy in Maven's settings works" 0 "$success" obtain -gs "$work/settings.xml"
exits_with "Maven's offline mode downloads nothing" 1 'offline mode' obtain -o -gs "$work/settings.xml"
rm "$served/password"
exits_with "the JVM's proxy works" 0 "$success" obtain -Dhttps.proxyHost=127.0.0.1 "-Dhttps.proxyPort=${proxy##*:}"

# ---- zig ----

# The output of "zig env" differs between releases, and escapes such a path.
# shellcheck disable=SC2016 # the script's own variables
printf '#!/bin/sh\ncase $* in env) exit 1 ;; *wasm32*) ;; *) exec "%s" "$@" ;; esac\n' "$ZIG" >"$checkout/zig"
chmod +x "$checkout/zig"
ZIG=$checkout/zig exits_with "the build does not need the location of zig's files" 0 "$success" again initialize
mkdir -p "$checkout/build/zig/ziglang" && cp "$checkout/zig" "$checkout/build/zig/ziglang"
ZIG='' exits_with 'an empty ZIG counts as unset' 0 "$success" again
ZIG=$work/absent exits_with 'tools/up vertx reports a missing zig' 2 'Cannot run' "$checkout/tools/up" vertx --no-install
check 'before it compiles anything' test ! -e "$checkout/build/release"
finish
