# shellcheck shell=bash disable=SC2034 # the variables are for the scripts
# Locates the Maven project and runs Maven.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
project=$root/src/vertx
tools=$project/target/tools

# Use the same JDK as Maven.
PATH=${JAVA_HOME:+$JAVA_HOME/bin:}$PATH
# These JVMs are too short-lived to repay the CPU cost of C2 and G1.
jvm_options='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData'

# property NAME: prints a property of the parent POM.
property() {
    sed -n "s|.*<$1>\(.*\)</$1>.*|\1|p" "$project/pom.xml"
}

# core_version 4|5: the release of vertx-core that the manager is built against.
core_version() {
    property "vertx$1.core.version" | grep . || property "vertx$1.version"
}

# maven ARGUMENT...: the lock serializes downloads into the local repository, which Maven 3.8 does not protect.
maven() {
    mkdir -p "$project/target"
    flock "$project/target/maven.lock" mvn -B "$@"
}

# conda_package NAME=VERSION [OPTION...]: installs it from conda-forge below build/, once, and prints the directory.
conda_package() {
    local directory=$root/build/conda/${1/=/-}${CONDA_SUBDIR:+-$CONDA_SUBDIR}
    mkdir -p "$root/build/conda"
    # shellcheck disable=SC2016 # for the inner shell
    flock "$root/build/conda/lock" sh -c '[ -f "$0/complete" ] || { rm -rf "$0" &&
        micromamba create -y -q -p "$0" -c conda-forge "$@" && : >"$0/complete"; }' \
        "$directory" ${CONDA_SUBDIR:+--platform "$CONDA_SUBDIR"} "$@" >&2 && echo "$directory"
}
