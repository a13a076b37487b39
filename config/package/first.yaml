# One node on loopback. /usr/share/sherd/sherd.yaml explains every key. Edit this before the first start, which forms the
# cluster.
cluster:
  name: sherd
  initial:
    - {node: 1, host: 127.0.0.1, grpc_port: 7433, raft_port: 7434}
node:
  id: 1
  host: 127.0.0.1
storage:
  data_dir: /var/lib/sherd
log:
  dir: /var/log/sherd
