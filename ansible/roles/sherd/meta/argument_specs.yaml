# Checked before the tasks of the same name. The defaults are in defaults/main.yaml.
# No option has no_log, with which Ansible 2.14 rejects a value from ansible-vault encrypt_string. This check prints no secret.
argument_specs:
  main:
    short_description: A node of a sherd cluster
    options:
      sherd_node: {type: int, description: Number of the node}
      sherd_password: {type: str, description: Password of the superuser or its verifier}
      sherd_login_password: {type: str, description: What the playbooks log in with}
      sherd_uid: {type: int, description: Id of the user sherd}
      sherd_group: {type: str, description: Inventory group of the cluster}
      sherd_cluster: {type: str, description: Name of the cluster}
      sherd_host: {type: str, description: Address at which others reach the node}
      sherd_listen: {type: str, description: Address to listen on}
      sherd_locality: {type: str, description: Where the node stands}
      sherd_roles: {type: list, choices: [metadata, shard, router], description: What the node does}
      sherd_joins: {type: bool, description: It came after the cluster was formed}
      sherd_postgres_version: {type: int, choices: [15, 17, 18], description: Version of PostgreSQL that clients see}
      sherd_sql_port: {type: int, description: Port for PostgreSQL clients}
      sherd_grpc_port: {type: int, description: Port for gRPC}
      sherd_raft_port: {type: int, description: Port for Raft}
      sherd_http_port: {type: int, description: Port for health and metrics}
      sherd_certs: {type: str, description: Local folder of the certificates}
      sherd_insecure: {type: bool, description: Whether the network is trusted so that no certificates are needed}
      sherd_cert_names: {type: list, description: More names in the node's certificate}
      sherd_crl_file: {type: str, description: Local path of the certificate revocation list}
      sherd_metrics_token: {type: str, description: Bearer token for the metrics}
      sherd_settings: {type: dict, description: Other keys of sherd.yaml}
      sherd_files: {type: list, description: Files that the settings name}
      sherd_environment: {type: dict, description: Environment variables of the server}
      sherd_login_from_control: {type: bool, description: Whether the playbooks log in from the control machine}
      sherd_standby_connection: {type: str, description: The standby's connection string}
      sherd_extensions: &extensions {type: list, elements: str, description: Control files of extensions}
      sherd_archives: &archives
        type: list
        elements: dict
        description: Scheduled backups of the cluster
        options:
          name: {type: str, required: true, description: The name of the archive}
          url: {type: str, required: true, description: The backup location}
          options: {type: dict, description: Options of CREATE ARCHIVE}
      sherd_logger: {type: dict, description: Content of logger.yaml}
      sherd_build_dir: {type: str, description: Local folder of the binaries}
      sherd_version: {type: str, description: Version of the Debian packages}
      sherd_package_dir: {type: str, description: Local folder of the packages}
      sherd_tarball: {type: str, description: Local path of the tarball}
      sherd_backup_keys: {type: list, description: Keys that encrypt backups}
      sherd_backup_credentials: {type: str, description: Credentials for S3-compatible stores}
      sherd_storage_keys: {type: list, description: Keys that encrypt the data directory}
      sherd_bin_dir: {type: str, description: Folder of the binaries}
      sherd_config_dir: {type: str, description: Folder of the configuration}
      sherd_data_dir: {type: str, description: Folder of the data}
      sherd_log_dir: {type: str, description: Folder of the logs}
      sherd_open_files: {type: raw, description: Limit of open files}
      sherd_stop_timeout_s: {type: int, description: Time for a stop}
      sherd_firewall: {type: bool, description: Whether the role closes the ports}
      sherd_admin_networks: {type: list, description: Who reaches all ports}
      sherd_sql_networks: {type: list, description: Who reaches the SQL port}
      sherd_other_site: {type: list, description: The routers of the other site of a standby pair}
      sherd_other_site_ca: {type: str, description: That site's certificate authority}
      sherd_ready_timeout_s: {type: int, description: Time for a node to serve}
      sherd_caught_up_timeout_s: {type: int, description: Time for replicas to catch up}
      sherd_force: {type: bool, description: Whether to go ahead in a weakened cluster}
  archive:
    short_description: Schedule backups
    options:
      sherd_archives: *archives
  extensions:
    short_description: Add extensions
    options:
      sherd_extensions: *extensions
  backup:
    short_description: Take a backup
    options:
      place: &place {type: str, required: true, description: A URL or the name of an archive}
      database: &database {type: str, description: Only this database}
      table: &table {type: str, description: Only this table}
      full: {type: bool, description: A full backup of the archive}
  restore:
    short_description: Restore a backup
    options:
      place: *place
      database: *database
      table: *table
      new_name: {type: str, description: Another name for the database or table}
      moment: {type: str, description: A time or a value of sherd_snapshot()}
  standby:
    short_description: Make the cluster a standby
    options:
      lag_by: {type: str, description: The delay with which it shows changes}
