# shellcheck shell=bash disable=SC2034 # some variables are for the scripts
# Shared by the tests of the embedded artifacts. They build app/ outside the checkout, and run it with a temporary home
# directory and no vxcd in PATH. Run tools/package static and tests/java/build first.

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source-path=SCRIPTDIR source=../../lib/node.sh
. "$here/../../lib/node.sh"
# shellcheck source-path=SCRIPTDIR source=../project.sh
. "$here/../project.sh"

version=$(property revision)
gradle_version=9.3.1 # Debian has only 4.4
java=$(command -v java)
home=$work/home
data=$home/.local/state/vertx-cluster/node
node_pattern="(^|-jar )$work/.*/vxcd-" # the command line of this test's nodes
declare -A jvms=()                     # process ids by application name
mkdir "$home" "$work/tmp"
export MAVEN_OPTS="$jvm_options ${MAVEN_OPTS:-}"

# What start runs; the tests change these.
launcher=()                                     # a prefix such as nsenter
environment=("HOME=$home")                      # all variables
options=("-Djava.io.tmpdir=$work/tmp")          # of the JVM
program=(-cp "$work/app/lib/*" app.App)

# ---- builds ----

# create_repository: a local Maven repository without io.bop. It shares the downloads of the real one.
create_repository() {
    local real entry
    real=$(tr : '\n' <"$project/vxc-testing/target/test-classpath" | sed -n 's|/org/junit/.*||p' | head -n 1)
    [ -n "$real" ] || give_up 'the Java modules are built' 'run tests/java/build'
    mkdir -p "$work/repository/io"
    for entry in "$real"/* "$real"/io/*; do
        case $entry in "$real/io" | "$real/io/bop") ;; *) ln -s "$entry" "$work/repository/${entry#"$real"/}" ;; esac
    done
    MAVEN_OPTS+=" -Dmaven.repo.local=$work/repository"
}

# install_artifacts: puts the output of tests/java/build there. `mvn install` would rewrite jars that other tests read.
install_artifacts() {
    local artifact target directory
    create_repository
    for artifact in vxc-{parent,client,vertx-common,node} vxc-vertx{4,5}{,-embedded}; do
        target=$project/${artifact#vxc-parent}/target
        directory=$work/repository/io/bop/$artifact/$version
        mkdir -p "$directory"
        cp "$target/flattened-pom.xml" "$directory/$artifact-$version.pom" ||
            give_up "$artifact is built" 'run tools/package static, then tests/java/build'
        find "$target" -maxdepth 1 -name "$artifact-$version.*" -exec cp -t "$directory" {} +
    done
}

# clone DIRECTORY [ATTRIBUTES]: checks out the working tree's files, as a new clone would have them. ATTRIBUTES is a
# line that overrides .gitattributes.
clone() {
    local git=(git -C "$root" "--git-dir=$work/git")
    git init -q --bare "$work/git" && "${git[@]}" "--work-tree=$root" add -A && mkdir -p "$1" "$work/git/info" &&
        echo "${2:-}" >"$work/git/info/attributes" && "${git[@]}" "--work-tree=$1" checkout-index -a -f
}

# required NAME COMMAND...: a check that ends the test if it fails, and shows the applications' output.
required() {
    local failed_before=$checks_failed
    check "$@"
    [ "$checks_failed" -gt "$failed_before" ] || return 0
    tail -n 15 "$work"/{app,first,second,once,crashing}*.out 2>/dev/null | sed 's/^/#   /'
    finish
}

# build_app GENERATION [MAVEN-OPTION...]: puts the application and its class path in $work/app/lib.
build_app() {
    rm -rf "$work/app"
    cp -r "$here/app" "$work/app" &&
        maven -q -f "$work/app" "-Dvxc.artifact=vxc-vertx$1-embedded" "-Dvxc.version=$version" "${@:2}" \
            -DoutputDirectory="$work/app/lib" compiler:compile dependency:copy-dependencies &&
        jar -c -f "$work/app/lib/app.jar" -C "$work/app/target/classes" .
}

# build_with_gradle GENERATION [GRADLE-OPTION...]: the same with Gradle, which micromamba installs unless GRADLE is set.
build_with_gradle() {
    local gradle=${GRADLE:-$(conda_package "gradle=$gradle_version" --no-deps)/bin/gradle}
    rm -rf "$work/app"
    cp -r "$here/app" "$work/app" &&
        "$gradle" -q --no-daemon -g "$root/build/gradle-home" -p "$work/app" "-Dmaven.repo.local=$work/repository" \
            "-PvxcArtifact=vxc-vertx$1-embedded" "-PvxcVersion=$version" "${@:2}" libraries
}

# ---- applications ----

# start NAME [JVM-OPTION...]: starts an application in the background. Its output is $work/NAME.out.
start() {
    : >"$work/$1.out"
    # shellcheck disable=SC2086 # a list of options
    "${launcher[@]}" env -i -C / PATH=/nonexistent "${environment[@]}" \
        "$java" $jvm_options "${options[@]}" "${@:2}" "${program[@]}" "$1" >>"$work/$1.out" 2>&1 &
    jvms[$1]=$!
}

has_exited() {
    ! kill -0 "${jvms[$1]}" 2>/dev/null
}

# reap NAME: waits until the application exits, and returns its status.
reap() {
    wait_until "$hang_seconds" has_exited "$1" || return
    local pid=${jvms[$1]}
    unset "jvms[$1]"
    wait "$pid"
} 2>/dev/null

# run_once [JVM-OPTION...]: runs one round, prints the output and returns the exit status.
run_once() {
    local status=0
    start once "$@"
    reap once || status=$?
    cat "$work/once.out"
    return "$status"
}

# fails_with PATTERN [JVM-OPTION...]
fails_with() {
    ! run_once "${@:2}" && grep -q '^cannot join' "$work/once.out" && grep -q -- "$1" "$work/once.out"
}

kill_app() {
    kill -9 "${jvms[$1]}"
    reap "$1"
}

# printed_after NAME PATTERN COUNT: succeeds if more than COUNT lines match, or the application has exited.
printed_after() {
    [ "$(grep -c -- "$2" "$work/$1.out")" -gt "$3" ] || has_exited "$1"
}

# prints NAME PATTERN: waits for a matching line that the application prints from now on.
prints() {
    wait_until "$hang_seconds" printed_after "$1" "$2" "$(grep -c -- "$2" "$work/$1.out")" && ! has_exited "$1"
}

# exchange NAME NAME: each application writes to the cluster and receives the other's messages.
exchange() {
    prints "$1" "^received $2$" && prints "$2" "^received $1$"
}

# counts NAME...: prints the counter values that the applications have seen, in ascending order.
counts() {
    local name
    for name; do sed -n 's/^count //p' "$work/$name.out"; done | sort -n
}

# ---- nodes ----

nodes() {
    pgrep -f -- "$node_pattern"
}

no_node_runs() {
    ! nodes >/dev/null
}

node_exits() {
    wait_until "$hang_seconds" no_node_runs
}

# The nodes are not in the test's process group.
stop_all() {
    # shellcheck disable=SC2046 # a list of process ids
    kill -9 "${jvms[@]}" $(nodes)
    [ "${#jvms[@]}" -eq 0 ] || wait "${jvms[@]}"
} 2>/dev/null
at_exit stop_all
