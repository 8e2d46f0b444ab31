#!/bin/bash
# The programs, the changelog and the manual agree with the one file that holds the version.
# shellcheck source=../../lib/node.sh
. "$(dirname "$0")/../../lib/node.sh"

cd "$repository" || exit
version=$(sed -n 's|.*<revision>\(.*\)</revision>.*|\1|p' src/vertx/pom.xml)
reported=$(sed -n 's/^VXC_BUILD_VERSION:STRING=//p' "$VXC_BIN/CMakeCache.txt")
equal 'vxcd reports the version' "vxcd ${reported:=$version}" "$(vxcd --version)"
equal 'vxc reports the version' "$reported" "$(vxc version -o json | jq -r .vxc)"
equal 'the changelog starts with the version' "## $version" "$(grep -m 1 '^## ' docs/changelog.md)"
equal "the manual's Maven coordinates have the version" "$version" \
    "$(grep -ohP '(io\.bop:[\w-]+:|<version>|vxc-cli-)\K\d+\.\d+\.\d+' README.md \
        docs/{operators,developers}/*.md | sort -u)"
finish
