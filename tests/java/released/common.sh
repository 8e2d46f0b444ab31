# shellcheck shell=bash disable=SC2034 # the variables are for the scripts
# Shared by the scripts that run the tests of a release against the current jars and server.

# shellcheck source-path=SCRIPTDIR source=../common.sh
. "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

# The test classes are in $output/VERSION/MODULE.
output=$project/target/released
exceptions_file=$root/tests/java/released/exceptions.txt

# releases: prints the commit and version of each release since 0.2.0, which has state format 4.
releases() {
    awk '/^[0-9a-f]/ && $3 >= 4 { print $1, $4 }' "$root/tests/lib/releases.txt"
}

# exceptions: prints the version, module and test of each exception.
exceptions() {
    awk '/^[^# ]/ { for (i = split($1, versions, ","); i > 0; i--) print versions[i], $2, $3 }' "$exceptions_file"
}

# class_path MODULE PATTERN: prints the module's test class path without our artifacts that match.
class_path() {
    tr : '\n' <"$project/$1/target/test-classpath" | grep -vE "/src/vertx/($2)/target/" | paste -sd :
}
