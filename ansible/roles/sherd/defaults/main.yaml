# Every variable of the role, with its default. What has none must be in the inventory.

# sherd_node:     number of the node, from 1 up. Required; never given to another node.
# sherd_password: password of the superuser sherd, or its SCRAM-SHA-256 verifier. Required.
# sherd_uid:      id of the user sherd; the same on all hosts that share a folder of backups. Default: any free one.

# What the playbooks log in with. Needed where sherd_password is a verifier and there are no certificates.
sherd_login_password: "{{ sherd_password | default('') | string }}"
# Log in from the machine that runs ansible, with the command in sherd_build_dir, instead of from a node.
sherd_login_from_control: false

sherd_group: sherd # the inventory group that is the cluster
sherd_cluster: sherd # its name

# The address or name at which other nodes and clients reach the node. The firewall resolves names at each deployment.
sherd_host: "{{ ansible_host | default(inventory_hostname) }}"
sherd_listen: "{{ '::' if ':' in sherd_host else '0.0.0.0' }}" # set "::" for a name with an IPv6 address
sherd_locality: ""
sherd_roles: [metadata, shard, router]
# A node that came later: it joins the cluster through the others instead of forming it with them.
sherd_joins: false

# The version of PostgreSQL that clients see: 15, 17 or 18 (docs/reference/sql/versions.md). pg_dump must be at least as new.
sherd_postgres_version: 15

sherd_sql_port: "{{ sherd_settings.ports.sql | default(7432) }}"
sherd_grpc_port: "{{ sherd_settings.ports.grpc | default(7433) }}"
sherd_raft_port: "{{ sherd_settings.ports.raft | default(7434) }}"
sherd_http_port: "{{ sherd_settings.ports.http | default(7435) }}"

# The folder with the authority and client.sherd.*, as an absolute path on the machine that runs ansible.
sherd_certs: ""
# true allows a cluster without sherd_certs. Whoever reaches its gRPC or Raft port can then read and change all data.
sherd_insecure: false
sherd_cert_names: [] # what clients call the node, beside sherd_host
# The authority's certificate revocation list in PEM form, on the machine that runs ansible.
sherd_crl_file: ""
# The bearer token that /metrics requires. Empty: none.
sherd_metrics_token: ""

# Of a standby pair (docs/operating/standby.md): the addresses of the other site's routers, which have the same
# sherd_sql_port and may reach this site's. With sherd_certs, also that site's ca.crt on the machine that runs ansible.
sherd_other_site: []
sherd_other_site_ca: "{{ sherd_certs }}/ca.crt"
# The standby's connection string for the primary. Default: to sherd_other_site, as sherd with sherd_login_password.
sherd_standby_connection: ""

# Any other key of config/sherd.yaml, by section: {storage: {cache_mb: 512}, raft: {election_ms: 1000}}.
sherd_settings: {}
# The files that those settings name. Each has dest, its path on the nodes, and either content or src, a file on the machine
# that runs ansible. Only the user sherd can read them.
sherd_files: []
# Environment variables of the server, such as AWS_ACCESS_KEY_ID. They are kept in a private file.
sherd_environment: {}
# The content of logger.yaml (config/logger.yaml documents it).
sherd_logger: {level: info}

# The folder that holds sherdd and sherd on the machine that runs ansible: what scripts/build.sh makes.
sherd_build_dir: "{{ playbook_dir }}/../build/release/bin"
# Instead: the Debian packages of this version, from that folder of the machine that runs ansible (what scripts/package.sh
# makes), or, where it is empty, from the hosts' apt repositories.
sherd_version: ""
sherd_package_dir: "{{ playbook_dir }}/../build/release/packages"
# Instead of both: the path of the tarball on the machine that runs ansible. It runs on any host with systemd and glibc 2.34 or later.
sherd_tarball: ""

# The keys that encrypt backups, and the text of the credentials file for S3-compatible stores (docs/operating/backup.md).
sherd_backup_keys: []
sherd_backup_credentials: ""
# The scheduled backups of archive.yaml. Each has a name, a url, and optionally the options of CREATE ARCHIVE.
sherd_archives: []
# The control files that extensions.yaml adds, on the machine that runs ansible. Their scripts lie beside them.
sherd_extensions: []
# The keys that encrypt the data directory; the first one is used (docs/operating/encryption.md).
sherd_storage_keys: []

sherd_bin_dir: "{{ '/usr/bin' if sherd_version else '/usr/local/bin' }}"
sherd_config_dir: /etc/sherd
sherd_data_dir: /var/lib/sherd
sherd_log_dir: /var/log/sherd
sherd_open_files: 524288
# A stop gives leaderships away and waits for transactions; after this it is killed (which loses nothing).
sherd_stop_timeout_s: 90

# nftables rules of the role's own table: gRPC, Raft and HTTP are for the nodes and these networks, SQL for those.
sherd_firewall: true
sherd_admin_networks: []
sherd_sql_networks: [0.0.0.0/0] # add "::/0" for clients with IPv6

# How long a node may take to serve, and its replicas to catch up.
sherd_ready_timeout_s: 120
sherd_caught_up_timeout_s: 600
# Restart, drain or remove a node, or finish an upgrade, although voters are down, lag or do not reach each other.
# A forced change is not rolled back.
sherd_force: false
