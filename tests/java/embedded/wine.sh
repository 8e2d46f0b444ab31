# shellcheck shell=bash disable=SC2034,SC2120,SC2154 # it shares variables with common.sh and the scripts
# A Windows JDK under Wine, in a new prefix. The user's name has a space, and characters that the code page lacks.

# With address randomization, a new process sometimes has its heap at an address that Wine needs, and fails to start.
wine=(/usr/bin/setarch --addr-no-randomize /usr/lib/wine/wine64)
wine_user='Zoë 日本'
wine_profile=$work/wine/drive_c/users/$wine_user

# windows PATH: prints the path as Windows programs see it.
windows() {
    echo "Z:${1//\//\\}"
}

stop_wine() {
    stop_all
    env "${environment[@]}" timeout "$hang_seconds" /usr/lib/wine/wineserver -w # it exits after its last program
}

# start_wine [DIRECTORY...]: makes start run that JDK, with the directories in its PATH.
start_wine() {
    local package directory path=''
    package=$(CONDA_SUBDIR=win-64 conda_package openjdk=17) || give_up 'micromamba installs a JDK for Windows'
    for directory in "$package" "$@"; do path+="$(windows "$directory");"; done
    environment=("HOME=$home" "USER=$wine_user" LC_ALL=C.UTF-8 "WINEPREFIX=$work/wine" WINEDEBUG=-all
        'WINEDLLOVERRIDES=mscoree,mshtml=' "WINEPATH=${path%;}")
    windows_java=$package/Library/lib/jvm/bin/java.exe
    java=$work/java
    printf '#!/bin/sh\nexec %s %q "$@"\n' "${wine[*]}" "$windows_java" >"$java"
    chmod +x "$java"
    options=(-Dline.separator=$'\n')
    at_exit stop_wine
    required 'Wine creates a prefix' env -i "${environment[@]}" "${wine[@]}" wineboot --init
}

# The command lines have Windows paths, so the prefix in the environment identifies this test's nodes.
nodes() {
    local pid found=1
    for pid in $(pgrep -f -- '-jar .*vxcd-[0-9a-f]{16}[.]jar'); do
        grep -qsxzF "WINEPREFIX=$work/wine" "/proc/$pid/environ" && echo "$pid" && found=0
    done
    return "$found"
}
