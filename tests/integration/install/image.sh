#!/bin/bash
# image.sh [full]: the build of the container image, which containers.sh runs.
# With "full", the image has both architectures and is scanned, which needs micromamba; otherwise it has only this
# machine's.
if [ "${IMAGE_INSIDE:-}" != yes ]; then
    IMAGE_INSIDE=yes exec unshare --mount "$0" "$@"
fi
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

size_max=15000000 # bytes to download, for each architecture
image_programs=$repository/build/packages/static
image_version=$(vxcd --version | cut -d ' ' -f 2)
mount -t tmpfs tmpfs /run || give_up 'a private mount namespace' 'this test needs root'
cd "$work" || exit

# fails STATUS TEXT COMMAND…: the command exits with STATUS and prints TEXT.
fails() {
    local status=0
    "${@:3}" >"$work/fails.out" 2>&1 || status=$?
    cat "$work/fails.out"
    [ "$status" -eq "$1" ] && grep -qF -e "$2" "$work/fails.out"
}

# unpack ARCH
unpack() {
    image_root=$work/root-$1 image_config=$work/$1.json
    skopeo --insecure-policy --override-arch "$1" copy "oci:image/oci:$image_version" "oci:$1:image" &&
        skopeo inspect --config "oci:$1:image" >"$image_config" && umoci raw unpack --image "$1:image" "$image_root"
}

# syft COMMAND SOURCE: the Debian packages that Syft finds, if it also recognizes the release, as its advisories require.
syft() {
    SYFT_CHECK_FOR_APP_UPDATE=false XDG_CACHE_HOME=$work "$work/syft/bin/syft" "$@" --quiet --output syft-json |
        jq -r 'select(.distro.id == "debian" and (.distro.versionID | test("^1[23]$"))) |
            .artifacts[] | select(.type == "deb") | "\(.name) \(.version)"' | sort
}

mkdir dpkg
[ "${1:-}" != full ] || check 'conda-forge provides Syft' micromamba create -y -q -p "$work/syft" -c conda-forge syft
pairs='amd64:x86_64 arm64:aarch64' platforms='linux/amd64 linux/arm64' foreign=''
if [ "${1:-}" != full ]; then
    pairs=$(dpkg --print-architecture):$(uname -m) platforms=linux/$(dpkg --print-architecture)
    mkdir native && cp -r "$image_programs/$(uname -m)" native
    image_programs=$work/native
fi
check 'the image builds' "$repository/tools/packaging/image/build" "$image_programs" image "$image_version"
equal 'the index has each architecture' "$platforms" \
    "$(skopeo inspect --raw "oci:image/oci:$image_version" |
        jq -r '[.manifests[].platform | "\(.os)/\(.architecture)"] | join(" ")')"
for pair in $pairs; do
    architecture=${pair%:*} programs=$image_programs/${pair#*:}
    check "$architecture: the image unpacks" unpack "$architecture"
    size=$(skopeo inspect --raw "oci:$architecture:image" | jq '[.config, .layers[] | .size] | add')
    echo "# $architecture: $size bytes compressed, $(du -sb "$image_root" | cut -f1) unpacked"
    check "$architecture: the image is smaller than 15 MB" [ "$size" -lt "$size_max" ]
    equal "$architecture: platform, user and version" "$architecture 7400:7400 $image_version" "$(jq -r \
        '"\(.architecture) \(.config.User) \(.config.Labels["org.opencontainers.image.version"])"' "$image_config")"
    equal "$architecture: its only programs are the static ones" "$(cd "$programs" && sha256sum vxc vxcd)" \
        "$(find "$image_root" -type f -perm /111 -printf '%f\n' | sort | (cd "$image_root/usr/bin" && xargs sha256sum))"
    for file in "$programs"/{THIRD-PARTY-NOTICES,sbom.cdx.json} "$repository"/LICENSE-*; do
        check "$architecture: it has ${file##*/}" cmp "$file" "$image_root/usr/share/doc/vertx-cluster/${file##*/}"
    done
    libraries=$(jq -r '.components[] | select(.purl // "" | startswith("pkg:deb/")) | "\(.name) \(.version)"' \
        "$programs/sbom.cdx.json" | sort)
    cat "$image_root"/var/lib/dpkg/status.d/* | sed '1!s/^Package:/\n&/' >"$work/dpkg/status"
    equal "$architecture: its package database has the Debian libraries" "$libraries" \
        "$(dpkg-query --admindir "$work/dpkg" --show --showformat '${Package} ${Version}\n' 2>/dev/null | sort)"
    check "$architecture: it contains no path of the checkout" \
        "$repository/tests/integration/install/build_paths" "$repository" "$image_root" "$image_config"
    archive=image/vertx-cluster-$image_version-$architecture.tar
    equal "$architecture: the archive has the same image" "$(jq -cS '.rootfs, .config' "$image_config")" \
        "$(skopeo inspect --config "docker-archive:$archive:vertx-cluster:$image_version" | jq -cS '.rootfs, .config')"
    if [ "${1:-}" = full ]; then
        equal "$architecture: a scanner finds the libraries in the image" "$libraries" \
            "$(syft scan "docker-archive:$archive")"
        equal "$architecture: and in the SBOM" "$libraries" "$(syft convert "$programs/sbom.cdx.json")"
    fi
    [ "$architecture" = "$(dpkg --print-architecture)" ] || foreign=$pair
done

# A copy of the sources in /run, which another user can reach. Its two builds differ in user, umask and file times.
copy='/run/a copy:2'
mkdir -p "$copy/tools/packaging" && cp -r "$image_programs" "$copy/static" && cp "$repository"/LICENSE-* "$copy"
cp -r "$repository/tools/lib" "$copy/tools"
cp -r "$repository"/tools/packaging/{image,licenses,NOTICE} "$copy/tools/packaging"
check 'the image builds without git' "$copy/tools/packaging/image/build" "$copy/static" reference "$image_version"
chown -R 65534:65534 "$copy" && find "$copy" -exec touch -d 2001-02-03 {} +
build_copy() (
    cd "$copy" && umask 077 && HOME=$copy TMPDIR=$copy \
        setpriv --reuid 65534 --regid 65534 --clear-groups tools/packaging/image/build static "${2:-out}" "$1"
)
check 'an ordinary user builds the image' build_copy "$image_version"
check 'the build is reproducible' diff -r reference "$copy/out"

check 'another version is rejected' fails 2 'is not version 9.9.9' build_copy 9.9.9
check 'an invalid tag is rejected' fails 2 'not a valid image tag' build_copy 1+2
mkdir "$copy/full" && mount -t tmpfs -o size=1m tmpfs "$copy/full" && echo previous >"$copy/full/oci"
check 'a full disk fails the build' fails 1 'No space left' build_copy "$image_version" full
equal 'and leaves only the previous result' 'oci previous' "$(ls -A "$copy/full") $(cat "$copy/full/oci")"
programs=$copy/static/$(uname -m)
# replace_vxc FILE: with a matching checksum.
replace_vxc() {
    cp "$1" "$programs/vxc" && (cd "$programs" && sha256sum vxcd vxc >SHA256SUMS)
}
echo >>"$programs/vxc"
check 'a changed program is rejected' fails 2 '/vxc does not match its checksum' build_copy "$image_version"
if [ -n "$foreign" ]; then
    replace_vxc "$copy/static/${foreign#*:}/vxc"
    check 'the wrong architecture is rejected' fails 2 "is not a program for $(uname -m)" build_copy "$image_version"
fi
replace_vxc /bin/true
check 'a dynamic program is rejected' fails 2 'vxc is linked dynamically' build_copy "$image_version"
rm "$programs/THIRD-PARTY-NOTICES"
check 'missing notices are rejected' fails 2 'THIRD-PARTY-NOTICES is missing' build_copy "$image_version"
check 'failed builds keep the previous image' diff -r reference "$copy/out"
umount "$copy/full" && rm -r "$copy"

equal 'the manual and the Compose file name this version' "$image_version" \
    "$(cd "$repository" && grep -ohP '(vertx-cluster[:-]|oci:)\K\d+\.\d+\.\d+' docs/operators/containers.md \
        tools/packaging/compose/compose.yaml | sort -u)"
finish
