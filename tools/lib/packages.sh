# shellcheck shell=sh disable=SC2034 # install_packages reads the groups by name
# The packages that the project needs, in groups, and their installation on Debian, Ubuntu and their derivatives.
# platforms.sh covers other systems. Nothing is downloaded when all packages are installed, and apt's
# configuration is never changed. Needs tools/lib/common.sh.
#
# Debian's CMake, Python, JDK, Maven, Go and Node.js are too old: see require_tools in platforms.sh.
#
# A package with CLANG in its name is needed only if the compiler is clang-VERSION, and gets that version.

# shellcheck source=platforms.sh
. "${root:?the top of the checkout}/tools/lib/platforms.sh"

# The C programs and the tools that read their data. CMake obtains libraft, and LMDB if the packaged one is too old
# (tools/packaging/dependency.cmake). A compiler is added if the machine has none that suffices.
packages_build='libc6-dev ninja-build ca-certificates
    liblmdb-dev lmdb-utils libuv1-dev zlib1g-dev liblz4-dev libssl-dev liburing-dev libdeflate-dev
    libxxhash-dev libjansson-dev uthash-dev libevent-dev libedit-dev'
# On Ubuntu 22.04, pkgconf conflicts with pkg-config, which works as well.
command -v pkg-config >/dev/null || packages_build="$packages_build pkgconf"

# The static programs: one toolchain for both architectures. Their libraries come from a sysroot.
packages_static='clang-22 lld-22 llvm-22 binutils jq'

# The Debian packages.
packages_debian='debhelper lld-CLANG'

# The container image.
packages_image='umoci skopeo jq'

# The Java modules.
packages_java='procps python3-venv'
# The compiler of the portable node, from its makers' Python package: Debian has none.
zig=ziglang==0.17.1
packages_sanitizers='libclang-rt-CLANG-dev'

# The test tiers. Each also gets the groups build and default.
packages_default='libcmocka-dev bats jq python3 openssl'
packages_lint="clang-22 clang-format-22 clang-tidy-22 shellcheck python3-venv $packages_java"
packages_extended='curl strace less shellcheck zsh fish'
packages_system="curl rclone procps iproute2 mount e2fsprogs btrfs-progs xfsprogs strace $packages_sanitizers
    $packages_java"
packages_compatibility="git gcc abigail-tools iproute2 mount xz-utils $packages_java"
packages_installation="g++ make mandoc systemd $packages_static $packages_image"
packages_full="$packages_extended $packages_system $packages_compatibility $packages_installation
    haproxy openssh-client dropbear-bin"
packages_packaging="git prometheus chromium $packages_debian lintian mmdebstrap podman runsc systemd-container
    python3-yaml qemu-user-static wine64 $packages_extended $packages_system $packages_installation"
packages_soak="clang-22 clang-tidy-22 libclang-rt-22-dev e2fsprogs spin $packages_sanitizers $packages_compatibility"
packages_search=$packages_soak
packages_limits="$packages_full $packages_packaging"

# The Python linters, which install_linters puts into build/lint: Debian has old ones or none.
linters='ruff==0.17.8 mypy==2.5.0'

# What tools/test coverage needs.
packages_coverage='gcovr'

# The peers and tools of tests/bench/run. It builds etcd and obtains Valkey itself, because Debian's are too old.
packages_bench="lmdb-utils lz4 zookeeper
    libzookeeper-mt-dev libnghttp2-dev linux-perf iproute2 mount e2fsprogs util-linux python3 $packages_java"

# install_packages GROUP…: installs the missing packages of the groups. On a system without apt, it names them and
# exits with status 2.
install_packages() {
    wanted=''
    for group in "$@"; do
        eval "wanted=\"\$wanted \${packages_$group?no such package group}\""
    done
    require_supported_platform
    if [ "$(distribution_family)" != debian ]; then
        require_dependencies "$@"
        return
    fi
    install_log=''
    if compiler=$(find_compiler); then
        require_compiler
    else
        say "no compiler in PATH is $compiler_needed"
        update_package_lists
        compiler=$(offered_compiler) ||
            die 2 "the source needs $compiler_needed, but apt offers none of $versioned_compilers:" \
                "install one from another source and set CC; $compiler_remedy"
        wanted="$compiler $wanted"
    fi
    # shellcheck disable=SC2046 # a list of words
    missing=$(missing_packages $(for_compiler "$compiler" "$wanted"))
    [ -n "$missing" ] || return 0
    say "missing packages: ${missing% }"
    install_missing
}

# Prints the best compiler that apt can install. Fails if there is none.
offered_compiler() {
    for candidate in $versioned_compilers; do
        LC_ALL=C apt-cache policy "^$candidate\$" | grep -q 'Candidate: [0-9]' && echo "$candidate" && return
    done
    return 1
}

# for_compiler COMPILER PACKAGES: prints the packages, with those of CLANG resolved or omitted.
for_compiler() {
    case $1 in
    clang-[0-9][0-9]) echo "$2" | sed "s/CLANG/${1#clang-}/g" ;;
    *) echo "$2" | sed 's/[^ ]*CLANG[^ ]*//g' ;;
    esac
}

# install_linters FOLDER: in a virtual environment of their own.
install_linters() {
    [ -x "$1/bin/ruff" ] && [ -x "$1/bin/mypy" ] && return 0
    mkdir -p "$1"
    # shellcheck disable=SC2086 # a list of words
    quietly "$1.log" python3 -m venv "$1" &&
        quietly "$1.log" "$1/bin/pip" --disable-pip-version-check install $linters
}

# install_zig: into build/zig, where src/vertx/vxc-portable/build.xml finds it.
install_zig() {
    [ ! -d "$root/build/zig/ziglang-${zig#*==}.dist-info" ] || return 0
    say "installing $zig in build/zig"
    partial=$root/build/zig.partial
    rm -rf "$partial"
    mkdir -p "$root/build"
    quietly "$root/build/zig.log" python3 -m venv "$partial/venv" &&
        quietly "$root/build/zig.log" "$partial/venv/bin/pip" --disable-pip-version-check install \
            --no-compile --target "$partial" "$zig" &&
        rm -rf "$partial/venv" "$root/build/zig" && mv "$partial" "$root/build/zig"
}

# Those of the named packages that are not installed.
missing_packages() {
    # shellcheck disable=SC2016 # dpkg-query's own variables
    dpkg-query -W -f='${Package} ${db:Status-Status}\n' "$@" 2>/dev/null |
        awk -v wanted="$*" '
            $2 == "installed" { there[$1] = 1 }
            END {
                count = split(wanted, name, " ")
                for (i = 1; i <= count; i++) if (!there[name[i]]++) printf "%s ", name[i]
            }'
}

# Once per installation.
update_package_lists() {
    [ -z "$install_log" ] || return 0
    become_root
    install_log=$(mktemp)
    started=$(now_ms)
    apt_get update || die 2 "apt-get update failed: check the network connection (log: $install_log)"
}

install_missing() {
    update_package_lists
    # shellcheck disable=SC2086
    apt_get install --no-install-recommends --no-remove $missing ||
        die 2 "apt-get install failed (log: $install_log)"
    rm -f "$install_log"
    say "installed in $(seconds_since "$started")"
}

# Sets as_root, the prefix of commands that change the system.
become_root() {
    as_root=''
    [ "$(id -u)" -ne 0 ] || return 0
    command -v sudo >/dev/null || die 2 "installing packages needs root or sudo: run once as root," \
        "or install the packages named above and use --no-install"
    proxies=$(env | sed -nE 's/^((https?|no)_proxy)=.*/\1/p' | paste -sd ,)
    as_root="sudo${proxies:+ --preserve-env=$proxies}"
}

apt_get() {
    # shellcheck disable=SC2086
    quietly "$install_log" $as_root env DEBIAN_FRONTEND=noninteractive apt-get -y \
        -o Acquire::Retries=3 -o DPkg::Lock::Timeout=300 "$@"
}
