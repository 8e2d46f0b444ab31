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

# class_path_with_vertx MODULE VERSION: prints the module's test class path with another release of Vert.x, and with
# that release's Netty and Jackson. It has only the Vert.x modules that tests/java/oldest/pom.xml lists.
class_path_with_vertx() {
    maven -q -f "$root/tests/java/oldest" "-Dvertx.version=$2" "-Dmdep.outputFile=$work/vertx-path" \
        dependency:build-classpath >&2 || return
    echo "$(<"$work/vertx-path"):$(tr : '\n' <"$project/$1/target/test-classpath" |
        grep -vE '/(io/vertx|io/netty|com/fasterxml)/' | paste -sd :)"
}

# write_config FILE ALLOWED: writes a vxc.json whose manager starts its own vxcd and tolerates a busy machine.
write_config() {
    cat >"$1" <<END
{"server": {"binary": "$(realpath -m "${VXC_BIN:-$root/build/release}")/vxcd", "directory": null},
 "serialization": {"allow": ["$2"]}, "timeoutMs": 60000, "joinTimeoutMs": 60000, "sessionTimeoutMs": 300000}
END
}

# run_junit NAME [VARIABLE=VALUE…] COMMAND…: runs a Runner that writes to /dev/fd/3.
run_junit() {
    # Results go to a pipe of their own, so that the output of tests cannot corrupt them.
    if ! env -C "$work" "${@:2}" 3>&1 >"$work/output" 2>&1 </dev/null | tee "$work/results"; then
        grep -q '^not ok' "$work/results" || echo "not ok $1: the JVM exited abnormally"
        tail -n 200 "$work/output" | awk '{ print "# " $0 }'
        return 1
    fi
    # A callback's failed assertion is only logged.
    if grep -a -m 1 -A 30 'state of the dispatcher is used on' "$work/output" | sed 's/^/# /' | grep -a .; then
        echo "not ok $1: thread confinement was violated"
        return 1
    fi
    grep -a '^# VXC_TEST_SEED=' "$work/output" || :
    grep -q '^1[.][.][1-9]' "$work/results" || fail "$1: the JVM exited before the last test"
}

# An embedded node exits shortly after its last JVM. Until then it writes to $work.
await_embedded_node() {
    local deadline=$((SECONDS + 60))
    while pgrep -f "(^|-jar )$work/.*/vxcd-" >/dev/null; do
        [ "$SECONDS" -lt "$deadline" ] || fail "the embedded node outlives the tests"
        sleep 0.05
    done
}

require_build() {
    [ -f "$tools/Runner.class" ] || fail "the Java tests are not built: run tests/java/build"
}
