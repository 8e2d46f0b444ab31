# shellcheck shell=sh
# For tools/up vertx: installs the Java artifacts, and runs two Vert.x applications that use the embedded node.

: "${root:?}" "${logs=}" "${no_install=}" "${once=}" "${bold=}" "${plain=}" # of tools/up
example=$root/src/vertx/example/target/example.jar
applications='' # process ids
demo_state=''   # temporary directory that replaces ~/.local/state
PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH # the applications run on Maven's JDK

run_maven() {
    quietly "$logs/java.log" mvn -B -f "$root/src/vertx" -DskipQuarkus "$@"
}

# Finds what would stop the command before anything is compiled.
prepare_java() {
    case $(uname -m) in
    x86_64 | aarch64) ;;
    *) die 2 "the artifacts have no native node for $(uname -m): build the portable one (docs/developers/portable.md)" ;;
    esac
    command -v pgrep >/dev/null || die 2 "pgrep is not in PATH: run this command without --no-install"
    [ -z "${JAVA_HOME:-}" ] || [ -x "$JAVA_HOME/bin/java" ] || die 2 "JAVA_HOME is $JAVA_HOME, which has no bin/java"
    has_dependency jdk:25 || die 2 "java and javac must be those of a JDK 25 or newer: set JAVA_HOME to one"
    require_tools mvn
    [ -n "$no_install${ZIG:-}" ] || install_zig || die 2 "cannot install zig: install it and set ZIG to its path"
    step "checking Maven and zig, and downloading the third-party sources"
    mkdir -p "$logs"
    run_maven -q -pl vxc-portable validate || die 2 "the Java modules cannot be built: see the error above"
}

# stage_dynamic DIRECTORY: the programs of build/release, in the layout of the static ones.
stage_dynamic() (
    rm -rf "$1"
    mkdir -p "$1/$(uname -m)"
    cd "$1/$(uname -m)" || exit
    for program in vxcd vxc; do strip -o $program "$root/build/release/$program"; done
    cat "$root/tools/packaging/NOTICE" "$root"/tools/packaging/licenses/* >THIRD-PARTY-NOTICES
    sha256sum vxcd vxc THIRD-PARTY-NOTICES >SHA256SUMS
    built_version "$root/build/release" >VERSION
)

build_java() {
    if can_build_static; then
        "$root/tools/package" ${no_install:+--no-install} --quick static || die 1 "the build of the static programs failed"
        build_release
        programs=static
    else
        build_release
        programs=dynamic
        stage_dynamic "$root/build/packages/dynamic"
    fi
    step "installing the Java artifacts in the local Maven repository"
    started=$(now_ms)
    run_maven -DskipTests -Dmaven.test.skip -Djavadoc.phase=none -Pcli -Dvxc.programs=$programs install ||
        die 1 "the build of the Java modules failed"
    grep -o 'vxc-node includes.*' "$logs/java.log"
    [ $programs = static ] || say "The native node needs this system's shared libraries. For other machines and" \
        'images, see docs/operators/build.md, "Build in a container".'
    say "installed in $(seconds_since "$started")"
}

# await DESCRIPTION COMMAND…: polls until the command succeeds.
await() {
    awaited=$1 waited=0
    shift
    until "$@"; do
        waited=$((waited + 1))
        [ "$waited" -lt 1200 ] || die 1 "waited 60 s for $awaited: see $logs/example-*.log"
        sleep 0.05
    done
}

# start_application NUMBER: sets $application to its process id.
start_application() {
    printf '%s$ java -jar %s &%s\n' "$bold" "$example" "$plain"
    : >"$logs/example-$1.log"
    java -jar "$example" >>"$logs/example-$1.log" 2>&1 &
    application=$!
    applications="$applications $application"
}

# kill_application SIGNAL PID
kill_application() {
    show kill "-$1" "$2"
    wait "$2" 2>/dev/null || true
    applications=$(printf '%s\n' "$applications" | sed "s/ $2\\b//")
}

# has_printed NUMBER PID PATTERN
has_printed() {
    grep -q "$3" "$logs/example-$1.log" && return 0
    kill -0 "$2" 2>/dev/null || { cat "$logs/example-$1.log" >&2 && die 1 "application $1 exited"; }
    return 1
}

# The name that starts the application's lines.
name_of() {
    sed -n 's/  joined the cluster.*//p' "$logs/example-$1.log"
}

node_has_exited() {
    ! pgrep -f "vxcd-.* $demo_state/" >/dev/null
}

stop_demo() {
    trap - EXIT
    for application in $applications; do
        kill "$application" 2>/dev/null || true
        wait "$application" 2>/dev/null || true
    done
    await "the node to exit" node_has_exited
    rm -rf "$demo_state"
}

demonstrate_vertx() {
    # The demo must not reach the user's cluster, or write to the user's embedded node.
    for variable in $(env | sed -n 's/^\(VERTX_CLUSTER_[A-Z_]*\)=.*/\1/p'); do unset "$variable"; done
    demo_state=$(mktemp -d)
    export XDG_STATE_HOME="$demo_state" XDG_CACHE_HOME="$demo_state"
    VERTX_CLUSTER_ADMIN=$(admin_address 7390)
    export VERTX_CLUSTER_ADMIN VERTX_CLUSTER_STANDALONE=true # one node is intended, even in a container
    trap stop_demo EXIT
    trap 'printf "\n"; exit 130' INT
    trap 'exit 143' TERM HUP

    step "an application with the dependency vxc-vertx5-embedded starts a node"
    start_application 1
    first=$application
    await "the first call" has_printed 1 "$first" 'call .*fencing token'
    cat "$logs/example-1.log"
    grep '^web UI: ' "$demo_state/vertx-cluster/node.log"

    step "a second application finds that node, and calls the first"
    start_application 2
    second=$application
    await "a reply from the first application" has_printed 2 "$second" "this is $(name_of 1)"
    cat "$logs/example-2.log"
    show java -jar "$root"/src/vertx/vxc-cli/target/vxc-cli.jar \
        -e "$(cat "$demo_state/vertx-cluster/node/endpoint")" node list

    step "kill -9 of the first: the second continues, and gets the lock after the session timeout"
    kill_application 9 "$first"
    await "the second application to lead" has_printed 2 "$second" "; leader $(name_of 2)"
    sed -n '/has left/p; /is the leader/,$p' "$logs/example-2.log"

    step "stopping the second: the node exits with its last application"
    kill_application TERM "$second"
    await "the node to exit" node_has_exited
    say "no process is left"

    step "the data is durable: the next application continues the count"
    if [ -n "$once" ]; then
        show java -jar "$example" --once
    else
        say "stop with Ctrl-C; in another terminal:  export XDG_STATE_HOME=$demo_state VERTX_CLUSTER_STANDALONE=true"
        say "then, for example:  java -jar $example ; $root/build/release/vxc node list"
        say "web UI: http://$VERTX_CLUSTER_ADMIN/"
        trap 'printf "\n"' INT # interrupts the wait
        java -jar "$example" &
        applications=$!
        wait "$applications" || [ $? -eq 130 ] || die 1 "the application failed"
    fi
    stop_demo
    step "stopped; the demo's data is deleted"
    say "next: add io.bop:vxc-vertx5-embedded or io.bop:vxc-vertx4-embedded to your project (docs/developers/vertx.md)"
}
