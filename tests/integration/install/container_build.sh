#!/bin/bash
# Podman builds the release artifacts with tools/packaging/Dockerfile. The base image comes from the Debian mirror, and
# the Maven image from this machine's JDK and Maven, so no registry is needed. Needs root, and PyPI and Maven downloads.
[ -n "${VXC_PRIVATE_MOUNTS:-}" ] || VXC_PRIVATE_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"
# shellcheck source=../../lib/sources.sh
. "$repository/tests/lib/sources.sh"

version=$(vxcd --version | cut -d ' ' -f 2)
out=$work/checkout/build/packages
mount -t tmpfs tmpfs /run || give_up 'a private mount namespace' 'this test needs root'

# Its storage is private, and it creates no cgroup.
engine() {
    BUILDAH_ISOLATION=chroot unshare --mount podman --root "$work/storage" --cgroup-manager cgroupfs \
        --events-backend none "$@"
}

# It trusts the same certificate authorities as this machine.
create_base() {
    mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io \
        --customize-hook='copy-in /usr/local/share/ca-certificates /usr/local/share' bookworm "$work/base.tar" &&
        engine import --change 'ENV PIP_CERT=/etc/ssl/certs/ca-certificates.crt' "$work/base.tar" debian:12
}

# It has the two directories of the official image that the build copies.
create_maven() {
    mvn -B --version >"$work/versions" &&
        mkdir -p "$work"/maven/{opt/java,usr/share} &&
        cp -rL "$(sed -n 's/^Java version: .* runtime: //p' "$work/versions")" "$work/maven/opt/java/openjdk" &&
        cp -rL "$(sed -n 's/^Maven home: //p' "$work/versions")" "$work/maven/usr/share/maven" &&
        : >"$work/maven/opt/java/openjdk/lib/security/cacerts" &&
        tar -C "$work/maven" -cf "$work/maven.tar" . &&
        engine import "$work/maven.tar" "$(sed -n 's/^ARG MAVEN=//p' "$repository/tools/packaging/Dockerfile")"
}

check 'the base image is created' create_base
check 'and the Maven image' create_maven
copy_checkout "$work/checkout"
cd "$work/checkout" || exit
chmod -R a+x . # as a Windows host presents the files
mkdir -p build/lto && echo 'from the host' >build/lto/build.ninja
exits_with 'a low limit of open files is refused at once' 2 'STEP "RUN ulimit' \
    engine build --pull=never --ulimit nofile=1024:1024 -f tools/packaging/Dockerfile .
read -r -a command < <(sed -n 's/^[$] docker build //p' docs/operators/build.md)
exits_with "the manual's command builds" 0 'portable, native x86_64, native aarch64' \
    engine build --pull=never "${command[@]}" || finish

for architecture in x86_64 aarch64; do
    check "the $architecture programs are complete" env -C "$out/static/$architecture" sha256sum -c SHA256SUMS
done
check 'no artifact contains a path of the build' "$repository/tests/integration/install/build_paths" /source "$out"
check 'the package has the server' grep bin/vxcd <(dpkg-deb -c "$out/vertx-cluster_${version}_"*.deb)
check 'so does the tarball' grep bin/vxcd <(tar -tf "$out/vertx-cluster-$version-linux-"*.tar.gz)
check 'the image loads' engine load -i "$out/image/vertx-cluster-$version-amd64.tar"
check 'the Maven repository has the embedded artifacts' ls "$out"/maven/io/bop/vxc-vertx{4,5}-embedded/"$version"/*.pom
PATH=$out/static/$(uname -m):$PATH node_start "$work/data"
check 'its vxc writes to the static vxcd' env XDG_CACHE_HOME="$work/cache" \
    java -jar "$out/maven/io/bop/vxc-cli/$version/vxc-cli-$version.jar" --timeout "${hang_seconds}s" map put m k v
finish
