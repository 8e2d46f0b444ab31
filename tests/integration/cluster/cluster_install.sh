#!/usr/bin/env bash
# Three nodes: a backup that was down for too long gets an image, which is interrupted.
# CLUSTER_SECONDS (default 2) for each scenario; see tests/cluster/README.md.
exec "$(dirname "$0")/../../cluster/run" --group install --seconds "${CLUSTER_SECONDS:-2}"
