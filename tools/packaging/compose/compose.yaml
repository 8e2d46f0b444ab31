# A three-node cluster with TLS and authentication. See docs/operators/containers.md.
#
#   docker compose run --rm vxc cert init /etc/vertx-cluster/certs    # once
#   docker compose up --wait
#   docker compose run --rm vxc member list

x-container: &container
  image: ${VXC_IMAGE:-vertx-cluster:0.6.0}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  command:
    - --host=0.0.0.0
    - --discover=vxcd-1,vxcd-2,vxcd-3
    - --expect=3
    - --tls=/etc/vertx-cluster/certs/node
    # The cluster secret must be random and known only to the nodes, as their shared private key is.
    - --secret-file=/etc/vertx-cluster/certs/node/tls.key
    - --require-auth
    - --backup=/var/lib/vertx-cluster-backups
  healthcheck:
    test: [CMD, vxc, --tls=/etc/vertx-cluster/certs/node, check, ready]
    interval: 5s
    timeout: 10s # longer than the timeout of vxc, which reports the reason
    retries: 3
    start_period: 10m # for loading a large state
  restart: unless-stopped
  stop_grace_period: 1m
  mem_limit: 2g # a node uses up to half of its container's memory

x-node-environment: &node-environment
  VERTX_CLUSTER_CLUSTER_ID: # from .env, once the cluster exists
  TMPDIR: /var/lib/vertx-cluster-backups # for vxc, which copies a snapshot from standard input to a file

# Each node advertises its service name, because container addresses change.
services:
  vxcd-1:
    <<: *node
    environment:
      <<: *node-environment
      VERTX_CLUSTER_ADVERTISE: vxcd-1
    ports: ["127.0.0.1:7411:7400"]
    volumes:
      - data-1:/var/lib/vertx-cluster
      - backups:/var/lib/vertx-cluster-backups
      - node-tls:/etc/vertx-cluster/certs/node:ro

  vxcd-2:
    <<: *node
    environment:
      <<: *node-environment
      VERTX_CLUSTER_ADVERTISE: vxcd-2
    ports: ["127.0.0.1:7412:7400"]
    volumes:
      - data-2:/var/lib/vertx-cluster
      - backups:/var/lib/vertx-cluster-backups
      - node-tls:/etc/vertx-cluster/certs/node:ro

  vxcd-3:
    <<: *node
    environment:
      <<: *node-environment
      VERTX_CLUSTER_ADVERTISE: vxcd-3
    ports: ["127.0.0.1:7413:7400"]
    volumes:
      - data-3:/var/lib/vertx-cluster
      - backups:/var/lib/vertx-cluster-backups
      - node-tls:/etc/vertx-cluster/certs/node:ro

  # The administrator's client, and the only service that has the CA's key. The profile keeps `up` from starting it.
  vxc:
    <<: *container
    profiles: [tools]
    entrypoint: [vxc]
    environment:
      VERTX_CLUSTER_ENDPOINTS: vxcd-1:7400,vxcd-2:7400,vxcd-3:7400
      VERTX_CLUSTER_CLIENT_TLS: /etc/vertx-cluster/certs/admin
      TMPDIR: /var/lib/vertx-cluster-backups
    volumes:
      - backups:/var/lib/vertx-cluster-backups
      - certs:/etc/vertx-cluster/certs
      - node-tls:/etc/vertx-cluster/certs/node

volumes:
  data-1:
  data-2:
  data-3:
  backups:
  certs:
  node-tls:
