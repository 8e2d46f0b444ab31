#!/bin/bash
# Runs every procedure of docs/operators/security.md in the network of documents.sh; see security.py.
DOCUMENTS_PROGRAM=security.py exec "$(dirname "$0")/documents.sh" "$@"
