# shellcheck shell=sh
# What each system can build, and what those without apt call the dependencies. Nothing is installed
# there. Needs tools/lib/common.sh.

# Columns: the group in packages.sh, how the dependency is detected, and its package on Fedora, Arch and openSUSE.
dependencies='
build   compiler:clang>=19        clang               gcc         clang
build   header:stdio.h            glibc-devel         glibc       glibc-devel
build   program:cmake             cmake               cmake       cmake
build   program:ninja             ninja-build         ninja       ninja
build   program:pkg-config        pkgconf-pkg-config  pkgconf     pkgconf-pkg-config
build   program:awk               gawk                gawk        gawk
build   program:tar               tar                 tar         tar
build   program:gzip              gzip                gzip        gzip
build   program:mdb_dump          lmdb                lmdb        lmdb
build   module:libuv              libuv-devel         libuv       libuv-devel
build   module:zlib               zlib-devel          zlib        zlib-devel
build   module:liblz4             lz4-devel           lz4         liblz4-devel
build   module:libssl>=3          openssl-devel       openssl     libopenssl-3-devel
build   module:liburing           liburing-devel      liburing    liburing-devel
build   module:libdeflate         libdeflate-devel    libdeflate  libdeflate-devel
build   module:libxxhash          xxhash-devel        xxhash      xxhash-devel
build   module:jansson            jansson-devel       jansson     libjansson-devel
build   module:libevent_openssl   libevent-devel      libevent    libevent-devel
build   module:libedit            libedit-devel       libedit     libedit-devel
build   header:uthash.h           uthash-devel        uthash      uthash-devel
default module:cmocka             libcmocka-devel     cmocka      libcmocka-devel
default program:bats              bats                bats        bats
default program:jq                jq                  jq          jq
default program:python3           python3             python      python3
default program:openssl           openssl             openssl     openssl
default program:cmp               diffutils           diffutils   diffutils
default program:find              findutils           findutils   findutils
default program:flock             util-linux          util-linux  util-linux
java    program:mvn               maven               maven       maven
java    jdk:25                    java-devel          jdk-openjdk java-devel
java    program:python3           python3             python      python3
java    program:pgrep             procps-ng           procps-ng   procps'

# Prints debian, fedora, rhel, arch, suse, alpine or other.
distribution_family() {
    # shellcheck disable=SC1091 # the system's file
    for name in $([ -r /etc/os-release ] && . /etc/os-release && echo "${ID:-} ${ID_LIKE:-}"); do
        case $name in
        debian | ubuntu) echo debian && return ;;
        rhel | centos) echo rhel && return ;;
        fedora | arch) echo "$name" && return ;;
        suse | opensuse* | sles) echo suse && return ;;
        alpine) echo alpine && return ;;
        esac
    done
    echo other
}

# Prints the codename of this Debian release, or nothing on another system.
debian_codename() {
    # shellcheck disable=SC1091 # the machine's file
    (. /etc/os-release && [ "${ID:-}" = debian ] && echo "${VERSION_CODENAME:-}") 2>/dev/null || true
}

# The static programs are linked from the packages of these releases (tools/packaging/static/licenses.txt).
can_build_static() {
    case $(debian_codename) in bookworm | trixie) ;; *) return 1 ;; esac
}

# Exits with status 2 on a system where the C code does not compile.
require_supported_platform() {
    case $(uname -s) in
    Linux) ;;
    MINGW* | MSYS* | CYGWIN* | Windows*)
        die 2 "the server needs Linux: run this command in WSL 2, or use the container image" \
            "(docs/operators/containers.md). For Vert.x, use the Maven command in docs/developers/vertx.md."
        ;;
    *)
        die 2 "the server needs Linux: run this command in a Linux virtual machine, or use the container image" \
            "(docs/operators/containers.md). For Vert.x, use the Maven command in docs/developers/vertx.md."
        ;;
    esac
    if [ "$(distribution_family)" = alpine ] || ldd --version 2>&1 | grep -q musl; then
        die 2 "the source does not compile with musl: use the static programs" \
            '(docs/operators/build.md, "Build in a container")'
    fi
}

# require_tools PROGRAM…: exits with status 2 if one is missing or too old. The scripts install none of them.
require_tools() {
    for tool; do
        case $tool in
        cmake) tool_name=CMake minimum=4.4 ;;
        go) tool_name=Go minimum=1.27 ;;
        mvn) tool_name=Maven minimum=3.10 ;;
        node) tool_name=Node.js minimum=26 ;;
        python3) tool_name=Python minimum=3.15 ;;
        esac
        found=$({ "$tool" --version || "$tool" version; } 2>/dev/null | grep -oE '[0-9]+[.][0-9]+' | sed -n 1p)
        printf '%s\n' "$minimum" "$found" | sort -C -V ||
            die 2 "$tool_name $minimum or newer is needed as $tool in PATH, found ${found:-none}:" \
                'see "Requirements" in docs/operators/build.md'
    done
}

# The compilers that Debian and Ubuntu may offer besides their default one, best first. Each is also a package's name.
versioned_compilers='gcc-16 clang-22 clang-21 clang-20 clang-19'
compiler_needed='GCC 16, Clang 19 or newer' # as in CMakeLists.txt
compiler_remedy='see "Requirements" in docs/operators/build.md'

# compiler_suffices COMMAND
compiler_suffices() {
    # shellcheck disable=SC2086 # a command and its options
    printf '#if __GNUC__ < 16 && __clang_major__ < 19\n#error\n#endif\n' | $1 -E -x c - >/dev/null 2>&1
}

# Prints CC if that is set, and otherwise the first compiler in PATH that suffices. Fails if there is none.
find_compiler() {
    [ -z "${CC:-}" ] || { echo "$CC" && return; }
    for candidate in cc gcc $versioned_compilers clang; do
        compiler_suffices "$candidate" && echo "$candidate" && return
    done
    return 1
}

# Exports a compiler that suffices as CC, or exits with status 2.
require_compiler() {
    CC=$(find_compiler) || die 2 "the source needs $compiler_needed, but PATH has no such compiler:" \
        "install one or set CC; $compiler_remedy"
    compiler_suffices "$CC" || die 2 "the source needs $compiler_needed, but CC is '$CC':" \
        "change or unset CC; $compiler_remedy"
    export CC
}

# has_dependency KIND:NAME
has_dependency() {
    case $1 in
    compiler:*) find_compiler || command -v clang ;; # require_compiler reports one that is too old
    program:*) command -v "${1#*:}" ;;
    jdk:*) (PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH && java --version && javac --release "${1#*:}" --version) ;;
    module:*) pkg-config --exists "$(echo "${1#*:}" | sed 's/>=/ >= /')" ;;
    header:*)
        # shellcheck disable=SC2086 # a command and its options
        echo "#include <${1#*:}>" | $(find_compiler || echo cc) ${CFLAGS:-} -E -x c -
        ;;
    esac >/dev/null 2>&1
}

# missing_dependencies FAMILY GROUP: the family's package names, one per line. An unknown family gets the names of
# the programs, headers and pkg-config modules.
missing_dependencies() {
    echo "$dependencies" | while read -r row_group probe fedora arch suse; do
        if [ "$row_group" != "$2" ] || has_dependency "$probe"; then continue; fi
        case $1 in
        fedora) echo "$fedora" ;;
        rhel) echo "$fedora" | sed 's/^java-devel/java-25-openjdk-devel maven-openjdk25/' ;; # not Java 8
        arch) echo "$arch" ;;
        suse) echo "$suse" ;;
        *) echo "$probe" | sed 's/^jdk:/JDK>=/; s/.*://' ;;
        esac
    done
}

# require_dependencies GROUP…: exits with status 2 and an installation command if a dependency is missing.
require_dependencies() {
    family=$(distribution_family)
    for group; do
        echo "$dependencies" | grep -q "^$group " ||
            say "not checking the package group '$group': tools/lib/packages.sh lists its Debian packages"
    done
    missing=$(for group; do missing_dependencies "$family" "$group"; done | sort -u | paste -sd ' ')
    [ -n "$missing" ] || return 0
    case $family in
    fedora) say "dnf install $missing" ;;
    rhel)
        say "# Needs release 9.4 or newer, with the CRB and EPEL repositories. On 8, use the static programs."
        say "dnf install $missing"
        ;;
    arch) say "pacman -S --needed $missing" ;;
    suse) say "zypper install $missing" ;;
    *) die 2 "missing programs, headers or pkg-config modules: $missing. Install their packages and try again." ;;
    esac
    die 2 "dependencies are missing: run the command above as root and try again"
}
