# Three nodes on one machine, for development (docs/operating/containers.md). From the top of the checkout:
#   SHERD_PASSWORD=secret docker compose -f config/package/compose.yaml up
#   psql -h 127.0.0.1 -p 7432 -U sherd sherd
name: sherd

x-environment: &environment
  SHERDD_NODE_ORDINAL_BASE: "1"
  SHERDD_NODE_LISTEN: 0.0.0.0
  # The nodes share the machine. By default each would plan with all of its cores and half of its memory.
  SHERDD_NODE_LOOPS: ${SHERD_LOOPS:-1}
  SHERDD_NODE_MEMORY_MB: ${SHERD_MEMORY_MB:-1024}
  SHERDD_CLUSTER_INITIAL: >-
    [{node: 1, host: sherd-0, grpc_port: 7433, raft_port: 7434},
    {node: 2, host: sherd-1, grpc_port: 7433, raft_port: 7434},
    {node: 3, host: sherd-2, grpc_port: 7433, raft_port: 7434}]
  SHERDD_CLUSTER_JOIN: sherd-0:7433 # for a service sherd-3 that you add later
  SHERDD_STORAGE_DATA_DIR: /var/lib/sherd
  SHERDD_LOG_DIR: /var/lib/sherd/log
  SHERDD_SQL_PASSWORD: ${SHERD_PASSWORD:?choose the password of the user sherd}
  SHERD_PASSWORD: ${SHERD_PASSWORD} # for the sherd command in the container
  # There is no TLS. The ports on which the nodes talk to each other are not published.
  SHERDD_INSECURE: "true"

x-node: &node
  image: sherd
  command: [sherdd]
  restart: on-failure
  stop_grace_period: 90s
  healthcheck:
    test: [CMD, sherd, sql, -c, SELECT 1]
    interval: 5s
    start_period: 30s

services:
  sherd-0:
    <<: *node
    build: {context: ../.., dockerfile: config/package/Containerfile}
    pull_policy: build
    environment: {<<: *environment, SHERDD_NODE_HOST: sherd-0}
    ports: ["127.0.0.1:7432:7432", "127.0.0.1:7435:7435"]
    volumes: ["data-0:/var/lib/sherd"]
  sherd-1:
    <<: *node
    pull_policy: never # sherd-0 builds the image
    environment: {<<: *environment, SHERDD_NODE_HOST: sherd-1}
    ports: ["127.0.0.1:7442:7432", "127.0.0.1:7445:7435"]
    volumes: ["data-1:/var/lib/sherd"]
  sherd-2:
    <<: *node
    pull_policy: never
    environment: {<<: *environment, SHERDD_NODE_HOST: sherd-2}
    ports: ["127.0.0.1:7452:7432", "127.0.0.1:7455:7435"]
    volumes: ["data-2:/var/lib/sherd"]

volumes:
  data-0:
  data-1:
  data-2:
