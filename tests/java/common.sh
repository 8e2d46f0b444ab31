# shellcheck shell=bash
# Shared by the scripts in this directory.

# shellcheck source-path=SCRIPTDIR source=project.sh
. "$(dirname "${BASH_SOURCE[0]}")/project.sh"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' INT TERM

# Child JVMs inherit the options.
export JAVA_TOOL_OPTIONS="$jvm_options '-Djava.io.tmpdir=$work' ${JAVA_TOOL_OPTIONS:-}"

fail() {
    echo "not ok $*"
    exit 1
}

# check DESCRIPTION COMMAND...: prints one result line, and the command's output if it fails.
check() {
    if "${@:2}" >"$work/check.log" 2>&1 </dev/null; then
        echo "ok $1"
    else
        echo "not ok $1"
        tail -n 200 "$work/check.log" | awk '{ print "# " $0 }'
        return 1
    fi
}

# package DIRECTORY OPTION...: builds with Maven.
package() {
    maven -q -Pctest -DskipTests -f "$@" package
}

# manager GENERATION: prints the path of the jars that an application gets with vxc-vertxGENERATION.
manager() {
    local artifact
    for artifact in "vxc-vertx$1" vxc-vertx-common vxc-client; do
        echo "$project/$artifact/target/$artifact-$(property revision).jar"
    done | paste -sd :
}

# write_config FILE ALLOWED: writes a vxc.json whose manager starts its own vxcd and tolerates a busy machine.
write_config() {
    cat >"$1" <<END
{"server": {"binary": "$(realpath -m "${VXC_BIN:-$root/build/release}")/vxcd"}, "serialization": {"allow": ["$2"]},
 "timeoutMs": 60000, "joinTimeoutMs": 60000, "sessionTimeoutMs": 300000}
END
}

require_build() {
    [ -f "$tools/Runner.class" ] || fail "the Java tests are not built: run tests/java/build"
}
