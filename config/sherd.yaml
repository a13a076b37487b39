# The configuration of one sherd node: sherdd --config config/sherd.yaml
#
# Every key is listed here, with its default as the value if it has one. The server refuses to start
# with an unknown key or an invalid value, and reports the file and line. Relative paths are relative
# to the directory in which the server is started.
#
# The variable SHERDD_NODE_ID=2 or the flag --set node.id=2 overrides a key, and with these no file
# is needed (docs/operating/containers.md). A few keys must be equal on all nodes (docs/operating/equal-keys.md).

cluster:
  # Name of the cluster. A node whose data belongs to a cluster of another name refuses to start.
  name: sherd
  # The nodes that form the cluster at its first start. Give each of them the same list. Afterwards
  # the cluster keeps track of its members, and the list only serves to find them.
  initial:
    - {node: 1, host: 127.0.0.1, grpc_port: 7433, raft_port: 7434}
  # Instead of `initial`: host:grpc_port of any node of an existing cluster that this node joins. Later starts
  # work without that node, because the addresses of the other nodes are stored.
  join:
  # The replicas of a node that has been dead for this long are rebuilt on other nodes. A node is dead after ten seconds
  # without a heartbeat. The metadata leader's value applies, so give all nodes with the role metadata the same one.
  replace_after: 5m
  # When one node has sent most requests of a database or a shard for this long, it becomes its leader. A lead node that
  # has been full for this long gives load away. With 0s there is no lead node, and leaders are spread evenly.
  # The metadata leader's value applies. A node also moves shards between its event loops when their load has
  # been uneven for a tenth of this time. Hot shards are split, and load is moved off busy nodes, after a third of it.
  follow_after: 30s
  # Small adjacent shards are merged when they have had no writes for this long, and those of dropped tables after a
  # twentieth of it. 0 turns automatic merges off.
  merge_after: 10m

node:
  # The id of this node, 1 or higher. Required. Never reuse it for another node.
  # With cluster.join and without certificates, 0 lets the cluster choose.
  id: 1
  # Instead of id: the id is this number plus the number that ends the first label of node.host, so 1 makes
  # sherd-0.example node 1. cluster.initial and cluster.join may then both be given: a node that is not listed joins.
  ordinal_base:
  # The address at which other nodes and clients reach this node. Required.
  host: 127.0.0.1
  # The numeric address to listen on; 0.0.0.0 for all interfaces. Default: node.host.
  listen:
  # Further names or addresses under which browsers reach the console, separated by commas. The console refuses requests
  # for any host other than these, node.host, node.listen, the address that the request arrived at, and localhost.
  http_names:
  # A private file whose first line is a token. /metrics then requires "Authorization: Bearer TOKEN". Without it, the
  # metrics are public, with the names of roles and databases in their labels. SIGHUP reads it again.
  metrics_token_file:
  # The roles of this node: any of metadata, shard, router. Default: all three.
  roles: [metadata, shard, router]
  # The failure domains of this node, from the largest to the smallest. Replicas are spread over them.
  locality: region=local,zone=a
  # The memory limit of this node, in megabytes. Near the limit, statements that need more than 1 MB are refused (53200),
  # and small ones still run. Default: half of the machine's memory, or of the limit of its container or systemd unit.
  memory_mb:
  # The number of event loops, 1 to 64. Each is a thread with its own sessions and shards, and starts when it is first needed.
  # Default: the cores that the process may use, by its affinity and the CPU quota of its container or systemd unit.
  # With little memory there are fewer (docs/operating/scaling.md). The environment variable SHERD_LOOPS replaces that default.
  loops:
  # false turns off polling gRPC's descriptor on the event loop, spinning for replies, and io_submit(). Try it if a
  # kernel, a sandbox or a newer gRPC misbehaves. Calls between nodes then take longer. Default: true.
  low_latency: true
  # While the link to another node is broken or lossy, its traffic goes through a third node, and calls to a node that
  # has gone silent end early. With false, this node only measures its links. Default: true.
  detours: true

ports:
  sql: 7432  # PostgreSQL clients
  grpc: 7433 # SDK, administration, other nodes
  raft: 7434 # replication between nodes
  http: 7435 # the console, metrics and health
  sdk:       # SQL over gRPC and nothing else, for applications. Default: none

storage:
  # The directory that holds this node's data. Required. It is created if it does not exist.
  data_dir: data/node1
  # The maximum size of the block cache, in megabytes. It grows only with the data that is read.
  # Default: a third of what node.memory_mb has beyond 1024, and at least 32. Up to half as much again, or 16 by default,
  # caches short key ranges that are read often.
  # cache_mb: 512
  # The size of the memtable, which buffers writes until they are flushed, in megabytes. Default: 32, or 16 where node.memory_mb
  # leaves less than 512 beside the cache. On a large node it is node.memory_mb / (32 * node.loops), up to 64.
  # write_buffer_mb: 32
  # How long old row versions are kept for historical reads, such as 90s, 15m, 25h, 7d.
  gc_ttl: 1h
  # How often the rows of a shard's replicas are compared in the background. 0s turns that off.
  replica_check_interval: 1d
  # A shard larger than this is split, in megabytes. 0 means 256, or 4096 while every node holds every shard.
  shard_max_mb: 0
  # Whether large key ranges are deleted, received and loaded as whole table files. With false, this is done key by key.
  whole_files: true
  # With less room than this in data_dir, in megabytes, the node transfers its leaderships to other nodes. A shard that
  # needs such nodes for a majority accepts no new rows (SQLSTATE 53100). The default follows from the sizes of the stores,
  # and the reserve is never less than compactions need (docs/operating/disk-space.md#the-reserve).
  # reserve_mb: 4096
  # What the disk can read and write, in megabytes a second. Background work shares a quarter of it: comparing replicas,
  # encrypting existing files, and, while there are clients, backups and copying replicas. Raise it for a local SSD.
  disk_mb_per_s: 125
  # A file of keys, one to a line, from "openssl rand -hex 32". With it, the stores and temporary files are encrypted, and
  # the node cannot start without it. To rotate, put a new key on the first line and send SIGHUP (docs/operating/encryption.md).
  key_file:

raft:
  # The interval between a leader's heartbeats, in milliseconds.
  heartbeat_ms: 100
  # The election timeout, in milliseconds. It must be at least twice heartbeat_ms, and should be so for the heartbeat_ms
  # of every other node too. Nodes may differ in it, so it can be changed one node at a time.
  election_ms: 500
  # If the connection to a leader's node is lost too, as when its process has died, an election begins after 60 % of
  # election_ms. With false, this node waits for the whole timeout. Default: true.
  early_elections: true
  # The node relies on no lease, and has a majority confirm each read and timestamp, which costs round trips. That is safe
  # even if the machine is paused with its clock stopped and the other nodes' notices are lost. A node does this by itself
  # for an hour after its clock was seen to stop (docs/operating/production.md#clocks).
  quorum_reads: false

sql:
  # The version of PostgreSQL that clients see, 15, 17 or 18. Give all nodes the same one. The setting
  # sherd.postgres_version overrides it for the cluster, a database, a role or a connection
  # (docs/reference/sql/versions.md).
  postgres_version: 15
  # The maximum number of concurrent SQL connections.
  connections_max: 1000
  # How many of connections_max are reserved for superusers.
  superuser_reserved_connections: 3
  # The memory limit of one session, in megabytes, for its statement, its open cursors and the rows that its transaction
  # keeps. A statement that exceeds it fails with 53200. Default: a quarter of node.memory_mb, at most 1024.
  session_memory_mb:
  # The limit on one session's temporary files in storage.data_dir, in megabytes. Sorts, joins, aggregates and cursors spill
  # to them above a quarter of session_memory_mb. A statement that exceeds it fails with 53400. 0 turns spilling off.
  session_temp_mb: 16384
  # The maximum length of a statement's text, in megabytes.
  statement_mb: 16
  # The memory limit of one transaction in each shard, in megabytes. From cluster version 3 on, writes beyond 1 MB go to
  # disk and do not count.
  workspace_mb: 256
  # The maximum number of row locks of one transaction in each shard. Large transactions need about 60000.
  transaction_locks: 2000000
  # How clients log in: scram (password), or trust (no password; only when listening on loopback).
  # Default: trust on loopback without password_file and tls.dir, else scram.
  auth: trust
  # A file whose first line is the password of the superuser sherd, or its verifier as PostgreSQL writes it
  # (SCRAM-SHA-256$4096:...); the same on all nodes with the role router. It is read at start and must not
  # be accessible to other users of the machine (mode 0600 or 0640). Without it sherd needs a certificate, or ALTER ROLE.
  password_file:
  # The directory of the Unix socket, or off. Default: /var/run/postgresql, where Debian's psql looks without -h, if the
  # server may write there, else /tmp; off when the node starts with tls.dir or sql.access.
  # Logins are checked as on the port, but need no TLS, and no rule that names a network matches them.
  socket_dir:
  # A directory with further grids for ST_Transform, as GTX or NTv2 files (docs/reference/sql/spatial.md).
  # It is read at start, and must have the same files on all nodes.
  grids_dir:
  # Rules for logins, in place of auth; the first that matches applies (docs/operating/security.md). For example:
  #   - {network: 10.0.0.0/16, user: app, database: shop, method: scram}
  # The methods ldap, jwt and oauth have further keys (docs/operating/logins.md).
  access:
  # The addresses or networks of load balancers that send the PROXY protocol to the SQL port, such as [10.0.0.5]. Their
  # connections must begin with its header, and count as coming from the client that it names (docs/operating/production.md).
  proxies: []

tls:
  # The directory with ca.crt, node.<id>.crt and node.<id>.key ("sherd cert"). If it is set, all ports require TLS.
  dir:
  # Certificate revocation lists in PEM or DER form (docs/operating/security.md). SIGHUP reads the file again.
  crl_file:

# true lets the node listen beyond loopback without certificates. Anyone who reaches its ports has full access.
insecure: false

backup:
  # Backups to file:// URLs must be below one of these directories, which all routers share (docs/operating/backup.md). Default: none.
  directories: []
  # A file of encryption keys, with 64 hexadecimal digits on each line. The first key encrypts, and all keys decrypt.
  # Default: no encryption.
  key_file:
  # A file of credentials for S3-compatible stores: [profile], aws_access_key_id = ..., aws_secret_access_key = ...
  # Default: the AWS_* variables of the environment (docs/operating/backup.md).
  credentials_file:
  # The certificate authorities of https:// endpoints, in PEM. Default: those of the system (ca-certificates).
  ca_file:

log:
  # Directory of system.log, error.log and audit.log. Default: <data_dir>/log.
  dir: data/node1/log
  # The file that sets the levels, format and rotation of logs. Default: level info, as text, 5 files of 64 MB.
  config: config/logger.yaml

# Logins, schema changes, privileges and administration are always audited (docs/operating/audit.md). SIGHUP reloads these keys.
audit:
  # false turns the audit log off.
  enabled: true
  # Also audit all statements of these kinds: a list of read, write, other, all.
  statements:
  # Also audit all statements of these roles, and all that use these tables: [ann], [salaries, hr.reviews].
  roles:
  tables:
  # false leaves the constants out of all statements, here and in the log of slow statements.
  literals: true
  # The memory for lines that are not on disk yet.
  queue: 32MB
  # What happens when the queue is full: drop (discard lines and count them), or refuse (reject statements).
  overload: drop
  # true syncs a line before each audited statement runs, so that no crash or power failure can hide it.
  write_ahead: false
  # At this size audit.log is rotated to audit.log.1.
  size: 64MB
  # The number of rotated files that are kept.
  keep: 15
