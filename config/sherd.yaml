# The configuration of one sherd node: sherdd --config config/sherd.yaml
#
# Every key is here, with its default as the value where it has one. An unknown key, a value of
# another type or out of range is refused at start, with file and line. Relative paths are relative
# to the directory in which the server is started.
#
# The variable SHERDD_NODE_ID=2 or the flag --set node.id=2 overrides a key, and with these no file
# is needed (docs/CONTAINERS.md).

cluster:
  # Name of the cluster. A node whose data belongs to a cluster of another name refuses to start.
  name: sherd
  # The servers that form the cluster at its very first start; the same list on each of them. After
  # that the cluster itself knows its members, and the list only helps to find them again.
  initial:
    - {node: 1, host: 127.0.0.1, grpc_port: 7433, raft_port: 7434}
  # Instead of `initial`: host:grpc_port of any node of an existing cluster that this node joins. Later starts
  # work without that node: the addresses that it told are kept.
  join:
  # A node that has been dead for this long loses its replicas: they are made anew on others. (Dead is who has been
  # silent for ten seconds.) The same on all nodes with the role metadata: that of their leader holds.
  replace_after: 5m
  # When one node has sent most of a shard's requests for this long, it gets the lead of that shard. 0s: leaders do
  # not follow the load. That of the metadata leader holds. A node also moves shards between its loops when their load
  # has been uneven for a tenth of this time. Hot shards are split, and busy nodes relieved, after a third of it.
  follow_after: 30s
  # Small neighbouring shards that were not written for this long become one; those of dropped tables after a twentieth
  # of it. 0: only by hand.
  merge_after: 10m

node:
  # Number of this node in the cluster, from 1 up. Required; never give it to another node.
  # With cluster.join and without certificates, 0 lets the cluster choose.
  id: 1
  # Instead of id: the id is this number plus the one that ends the first part of the host's name, so 1 makes
  # sherd-0.example node 1. cluster.initial and cluster.join may then both be given: a node that is not listed joins.
  ordinal_base:
  # The address at which other nodes and clients reach this node. Required.
  host: 127.0.0.1
  # The numeric address to listen on; 0.0.0.0 for all of the machine. Default: the host above.
  listen:
  # Further names or addresses under which browsers reach the console, separated by commas. The console refuses requests
  # for other hosts than these, the two above, the address that the request arrived at, and localhost.
  http_names:
  # What this node does: any of metadata, shard, router. Default: all three.
  roles: [metadata, shard, router]
  # Where it stands, from large to small; replicas are spread over these.
  locality: region=local,zone=a
  # Memory that this node may use, megabytes. Near it, statements that need more than 1 MB are refused (53200),
  # small ones go on. Default: half of the machine's, or of the limit of its container or systemd unit.
  memory_mb:
  # Event loops, 1 to 64. Each is a thread with its own sessions and shards, and starts when it is first needed.
  # Default: the cores that the process may use, by its affinity and the CPU quota of its container or systemd unit.
  # The environment variable SHERD_LOOPS replaces that default.
  loops:
  # false turns off polling gRPC's descriptor on the event loop, spinning for replies, and io_submit(). Try it if a
  # kernel, a sandbox or a newer gRPC misbehaves. Calls between nodes then take longer. Default: true.
  low_latency: true

ports:
  sql: 7432  # PostgreSQL clients
  grpc: 7433 # SDK, administration, other nodes
  raft: 7434 # replication between nodes
  http: 7435 # the console, metrics and health
  sdk:       # SQL over gRPC and nothing else, for applications. Default: none

storage:
  # The directory that holds this node's data. Required; made when it is not there.
  data_dir: data/node1
  # The most that the cache for blocks of the state store may hold, megabytes. It grows only with the data that is read.
  # Default: a third of what node.memory_mb has beyond 1024, and at least 32. Up to half as much again, or 16 by default,
  # holds short ranges that are often read.
  # cache_mb: 512
  # Memory that collects writes before they become a table file, megabytes. Default: 32, or 16 where node.memory_mb
  # leaves less than 512 beside the cache.
  # write_buffer_mb: 32
  # How long old row versions are kept for reads of the past: 90s, 15m, 25h, 7d.
  gc_ttl: 1h
  # How often the rows of a shard's replicas are compared in the background. 0s turns that off.
  replica_check_interval: 1d
  # A shard larger than this is split, megabytes.
  shard_max_mb: 256
  # With less than this free where data_dir is, megabytes, the node gives its leaderships away; shards with
  # a majority of such nodes take no new rows (SQLSTATE 53100). 0: only when no byte is left.
  reserve_mb: 128

raft:
  # A leader is heard of at least this often, milliseconds.
  heartbeat_ms: 100
  # A leader that is not heard of for this long is replaced, milliseconds; at least twice the above.
  election_ms: 500

sql:
  # The version of PostgreSQL that clients see, 15 or 17. Give all nodes the same one. The setting sherd.postgres_version
  # overrides it for the cluster, a database, a role or a connection (docs/sql/versions.md).
  postgres_version: 15
  # Connections of SQL clients at one time.
  connections_max: 1000
  # How many of these are kept for superusers.
  superuser_reserved_connections: 3
  # Memory that one session may use, megabytes: its statement, open cursors, the rows that a transaction keeps. Beyond
  # it the statement ends with 53200. Default: a quarter of node.memory_mb, at most 1024.
  session_memory_mb:
  # Temporary files that one session may have in storage.data_dir, megabytes: sorts, joins, groups and cursors beyond a
  # quarter of session_memory_mb. Beyond it the statement ends with 53400. 0: no files, all stays in memory.
  session_temp_mb: 16384
  # Largest text of a statement, megabytes.
  statement_mb: 16
  # Memory of one transaction in each shard, megabytes. From cluster version 3 on, writes beyond 1 MB leave it.
  workspace_mb: 256
  # Locks that one transaction may keep in the memory of each shard. Large transactions need about 60000.
  transaction_locks: 2000000
  # How clients log in: scram (password), or trust (no password; only when listening on loopback).
  # Default: trust on loopback without password_file and tls.dir, else scram.
  auth: trust
  # A file whose first line is the password of the superuser sherd, or its verifier as PostgreSQL writes it
  # (SCRAM-SHA-256$4096:...); the same on all nodes with the role router. It is read at start and must be
  # closed to other users of the machine (mode 0600 or 0640). Without it sherd needs a certificate, or ALTER ROLE.
  password_file:
  # The folder of the Unix socket, or off. Default: /var/run/postgresql, where Debian's psql looks without -h, if the
  # server may write there, else /tmp; off when the node starts with tls.dir or sql.access.
  # Logins are checked as on the port, but need no TLS, and no rule that names a network fits them.
  socket_dir:
  # Rules for logins, in place of auth; the first that fits decides (docs/SECURITY.md). For example:
  #   - {network: 10.0.0.0/16, user: app, database: shop, method: scram}
  access:

tls:
  # The folder with ca.crt, node.<id>.crt and node.<id>.key ("sherd cert"). With it all ports speak only TLS.
  dir:

# true lets a new node listen beyond loopback without certificates. Whoever reaches its ports can do everything.
insecure: false

backup:
  # Folders of backups must lie below one of these, which all routers share (docs/BACKUP.md). Default: none.
  directories: []
  # Keys of 64 hexadecimal digits, one a line: the first encrypts, all decrypt. Default: no encryption.
  key_file:
  # For S3-compatible stores: [profile], aws_access_key_id = ..., aws_secret_access_key = ...
  credentials_file:
  # The certificate authorities of https:// endpoints, in PEM. Default: those of the system (ca-certificates).
  ca_file:

log:
  # Directory of system.log, error.log and audit.log. Default: <data_dir>/log.
  dir: data/node1/log
  # Levels, format and rotation: see that file. Default: level info, as text, 5 files of 64 MB.
  config: config/logger.yaml

# Logins, schema changes, privileges and administration are always audited (docs/AUDIT.md). SIGHUP reads these anew.
audit:
  enabled: true
  # Also all statements of these kinds: a list of read, write, other, all.
  statements:
  # Also all statements of these roles, and all that use these tables: [ann], [salaries, shop.cards].
  roles:
  tables:
  # false leaves the constants out of all statements, here and in the log of slow statements.
  literals: true
  # Memory for lines that are not on disk yet. When it fills up: drop lines and count them, or refuse work.
  queue: 32MB
  overload: drop
  # At this size audit.log becomes audit.log.1; so many older files are kept.
  size: 64MB
  keep: 15
