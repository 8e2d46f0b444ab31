apiVersion: v2
name: vertx-cluster
description: A Raft-based coordination service and cluster manager for Vert.x
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.25.0-0"
