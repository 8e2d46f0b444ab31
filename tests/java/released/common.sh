# shellcheck shell=bash disable=SC2034 # the variables are for the scripts
# Shared by the scripts that run the tests of a release against the current jars and server.

# shellcheck source-path=SCRIPTDIR source=../common.sh
. "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

# The test classes are in $output/VERSION/MODULE.
output=$project/target/released
exceptions_file=$root/tests/java/released/exceptions.txt

# releases: prints the commit and version of each supported release.
releases() {
    awk '/^[0-9a-f]/ { print $1, $4 }' "$root/tests/lib/releases.txt"
}

# exceptions: prints the version, module and test of each exception.
exceptions() {
    awk '/^[^# ]/ { print $1, $2, $3 }' "$exceptions_file"
}

# class_path MODULE PATTERN: prints the module's test class path without our artifacts that match.
class_path() {
    tr : '\n' <"$project/$1/target/test-classpath" | grep -vE "/src/vertx/($2)/target/" | paste -sd :
}
