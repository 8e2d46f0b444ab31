# shellcheck shell=sh disable=SC2030,SC2031 # the functions below sysroot() run inside its subshell
# Debian packages of any architecture, unpacked into a directory. Needs tools/lib/common.sh and platforms.sh.
#
# apt runs with the machine's sources, keys and proxy settings, but with its own state, so this needs neither root
# nor multiarch and changes nothing outside the directory.

# sysroot DIR CODENAME ARCHITECTURE PACKAGE…: unpacks the packages and their dependencies, without running their
# scripts. Does nothing if DIR already holds them. DIR also gets:
#
#   .packages   one line per package: name, version, source package, source version
#   .files      one line per file: package, path
#   .request    the arguments; written last, so an interrupted run starts over
sysroot() (
    directory=$1 codename=$2 architecture=$3
    shift 3
    request="$codename $architecture $*"
    [ "$(cat "$directory/.request" 2>/dev/null)" != "$request" ] || exit 0

    say "downloading Debian $codename packages for $architecture"
    state=$directory/.apt log=$directory.log
    rm -rf "$directory"
    sysroot_configure_apt || exit 1
    export APT_CONFIG="$state/apt.conf"
    quietly "$log" apt-get update ||
        die 1 "apt-get update failed: check the network connection and the machine's apt sources"
    quietly "$log" apt-get install -y --download-only --no-install-recommends "$@" ||
        die 1 "cannot download the packages: the machine's apt sources must offer Debian $codename for $architecture"
    for package in "$state"/cache/archives/*.deb; do
        sysroot_unpack "$package" || die 1 "cannot unpack ${package##*/} into $directory"
    done
    rm -rf "$state"
    echo "$request" >"$directory/.request"
)

# sysroot_is_stale DIR: it was last compared with the mirror more than a day ago.
sysroot_is_stale() {
    [ -n "$(find "$1/.request" -mtime +0)" ]
}

# sysroot_update DIR CODENAME ARCHITECTURE PACKAGE…: replaces DIR if the mirror has other versions of its packages.
# A failure leaves DIR unchanged.
sysroot_update() (
    current=$1
    shift
    rm -rf "$current.new"
    sysroot "$current.new" "$@" || exit
    if cmp -s "$current/.packages" "$current.new/.packages"; then
        rm -rf "$current.new" && touch "$current/.request"
    else
        rm -rf "$current" && mv "$current.new" "$current"
    fi
)

sysroot_configure_apt() {
    mkdir -p "$state/lists/partial" "$state/cache/archives/partial" "$state/empty" "$state/sources" || return 1
    : >"$state/status"
    # Only this release of Debian: no backports, and no third-party build of a library.
    cat >"$state/preferences" <<TEXT
Package: *
Pin: release o=Debian,n=/^$codename(-updates|-security)?\$/
Pin-Priority: 500

Package: *
Pin: release *
Pin-Priority: -1
TEXT
    # The machine's settings without its hooks, which act on the system's apt state.
    apt-config dump | grep -E '^(Acquire::|Dir::Etc::(sourcelist|sourceparts|netrc|trusted))' >"$state/apt.conf"
    cat >>"$state/apt.conf" <<TEXT
Dir::Etc::main "/dev/null";
Dir::Etc::parts "$state/empty";
Dir::Etc::preferences "$state/preferences";
Dir::Etc::preferencesparts "$state/empty";
Dir::State "$state";
Dir::State::status "$state/status";
Dir::Cache "$state/cache";
Dir::Log "$state";
APT::Architecture "$architecture";
APT::Architectures { "$architecture"; };
Acquire::Languages "none";
Acquire::Retries "3";
TEXT
    own=$(debian_codename)
    [ "$codename" != "$own" ] || return 0
    # Another release comes from the same mirrors.
    for file in /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources; do
        [ ! -f "$file" ] || sed -E "s/([[:space:]])$own/\\1$codename/g" "$file" >"$state/sources/${file##*/}"
    done
    printf 'Dir::Etc::sourcelist "/dev/null";\nDir::Etc::sourceparts "%s";\n' "$state/sources" >>"$state/apt.conf"
}

# sysroot_unpack FILE
sysroot_unpack() {
    # shellcheck disable=SC2016 # dpkg-deb's own variables
    fields=$(dpkg-deb -W --showformat '${Package} ${Version} ${source:Package} ${source:Version}' "$1") &&
        dpkg-deb -X "$1" "$directory" >"$state/files" &&
        echo "$fields" >>"$directory/.packages" &&
        sed -n "s|^\\.\\(/.*[^/]\\)\$|${fields%% *} \\1|p" "$state/files" >>"$directory/.files"
}
