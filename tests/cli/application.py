#!/usr/bin/env python3
"""Joins as an application node, like a Vert.x instance, and stays until it is killed.

usage: application.py [--released] ENDPOINT NAMESPACE NODE [ADDRESS…]     --released reports no process
"""
import json
import os
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "lib"))
import wire

LIFETIME_SECONDS = 600


def main():
    released = sys.argv[1] == "--released"
    endpoint, namespace, node, *addresses = sys.argv[2 if released else 1:]
    process = {} if released else {"program": "shop.jar", "host": "web-1", "pid": 4711}
    connection = wire.Connection(endpoint)
    connection.ask("hello", version_min=1, version_max=1, client_name="vertx", namespace_name=namespace, **process)
    connection.ask("session_open", timeout_ms=LIFETIME_SECONDS * 1000, name="vertx")
    connection.ask("node_join", node_id=node, info=json.dumps({"host": "10.0.0.7", "port": 4242}))
    for seq, address in enumerate(addresses):
        connection.ask("registration_add", address=address, node_id=node, seq=seq)
    print("ready", flush=True)
    time.sleep(LIFETIME_SECONDS)


main()
