#!/bin/bash
# fresh_machine.sh SUITE root|sudo: the README's two commands pass in a minimal Debian chroot with CMake and Python,
# from a source tree without git history, as root or as a user with sudo. Needs root, micromamba and a Debian mirror.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/sources.sh
. "$repository/tests/lib/sources.sh"

suite=${1:?the Debian suite} privilege=${2:?root or sudo}
system=$work/system user=root extra=()
[ "$privilege" = root ] || user=contributor extra=(--include=sudo)

# in_system COMMAND: runs in the source tree with a login environment. Its mounts and processes end with it.
in_system() {
    # shellcheck disable=SC2016 # expanded by the inner shell
    unshare --mount --pid --fork --kill-child sh -ec '
        mount --bind "$1" "$1"
        mount -t proc proc "$1/proc"
        mount -t sysfs -o ro sysfs "$1/sys"
        mount -t devpts -o newinstance,ptmxmode=666 devpts "$1/dev/pts"
        chroot "$1" su --login "$2" --command "cd /srv && $3"' sh "$system" "$user" "$1"
}

# passes NAME COMMAND
passes() {
    in_system "$2" >"$work/output" 2>&1 || give_up "$1" "$(tail -n 200 "$work/output")"
    ok "$1"
    tail -n 2 "$work/output" | sed 's/^/# /'
}

unshare --mount mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io "${extra[@]}" "$suite" "$system" \
    >"$work/output" 2>&1 || give_up "Debian $suite is installed" "$(tail -n 30 "$work/output")"
echo "127.0.0.1 localhost $HOSTNAME" >"$system/etc/hosts"
micromamba create -y -q -p "$system/opt/tools" --relocate-prefix /opt/tools -c conda-forge cmake=4.4 python=3.15 \
    >"$work/output" 2>&1 || give_up 'conda-forge provides CMake and Python' "$(tail -n 30 "$work/output")"
ln -s /opt/tools/bin/{cmake,ctest,python3} "$system/usr/local/bin"
copy_checkout "$system/srv"
if [ "$user" != root ]; then
    chroot "$system" useradd --create-home "$user"
    echo "$user ALL=NOPASSWD: ALL" >"$system/etc/sudoers.d/$user"
fi
chroot "$system" chown -R "$user:" /srv

apt_sources() {
    find "$system/etc/apt" -type f \( -path '*/sources.list*' -o -path '*/preferences*' \) -exec sha256sum {} + | sort
}

sources_before=$(apt_sources)
passes './tools/up' './tools/up'
check 'it installed and used clang-22' grep -q 'compiler identification is Clang 22' "$system/srv/build/release-configure.log"
check 'libraft was built from source' grep -q 'libraft: building from' "$system/srv/build/release-configure.log"
lmdb=using
[ "$suite" != bookworm ] || lmdb='building from'
check 'LMDB was built from source only on Debian 12' grep -q "LMDB: $lmdb" "$system/srv/build/release-configure.log"
passes 'cmake --install after ./tools/up' \
    'cmake --install build/release --prefix /tmp/prefix && /tmp/prefix/bin/vxcd --version'
passes './tools/test' './tools/test'
check 'its last line counts the tests' grep -qxE '[1-9][0-9]+ passed, 0 failed' <(tail -n 1 "$work/output")
equal "apt's sources and preferences are unchanged" "$sources_before" "$(apt_sources)"
passes 'the packages of other tiers were not installed' \
    '! which git java go gcc clang-tidy-22 chromium prometheus systemctl | grep .'
finish
