# What the release binaries load, as Debian 12 names it: the packages of the libraries that
# `readelf -d sherdd sherd libproj.so.25` lists as NEEDED; apt adds what those need. test/hosts/test_playbooks.py compares.
sherd_packages:
  - libc-ares2
  - libc6
  - libcjose0
  - libcrypt1
  - libcurl4
  - libedit2
  - libgcc-s1
  - libgmp10
  - libisal2
  - libjansson4
  - liblz4-1
  - libmicrohttpd12
  - libmpfr6
  - libexpat1
  - libpq5
  - libprotobuf-c1
  - libsnappy1v5
  - libsqlite3-0
  - libssl3
  - libstdc++6
  - libuv1
  - libxxhash0
  - libyaml-0-2
  - libzstd1
  - zlib1g
# By the host's release of Debian: what binaries that were built on Debian 13 load besides.
sherd_other_packages:
  "12": []
  "13": [libgrpc29]
sherd_is_known_debian: "{{ ansible_facts.distribution == 'Debian' and ansible_facts.distribution_major_version in sherd_other_packages }}"
sherd_releases_dir: /opt/sherd
# The oldest cluster version from which a rolling upgrade starts: VERSION_FROM of base/include/base/version.h.
sherd_rolling_from: 12

sherd_node_certs: "{{ sherd_config_dir ~ '/certs' if sherd_certs else '' }}"
sherd_members: "{{ groups[sherd_group] }}"
sherd_member_hosts: "{{ sherd_members | sherd_hosts(hostvars) }}"
sherd_ever: "{{ sherd_members + groups[sherd_group ~ '_removed'] | default([]) }}"
# The nodes that form the cluster at its first start.
sherd_founders: "{{ sherd_ever | reject('in', sherd_joiners) }}"
sherd_joiners: "{{ sherd_ever | map('extract', hostvars) | selectattr('sherd_joins', 'defined')
  | selectattr('sherd_joins', 'truthy', true) | map(attribute='inventory_hostname') }}"

sherd_node_cert_files: [ca.crt, "node.{{ sherd_node }}.crt", "node.{{ sherd_node }}.key"]
# Between packages and binaries, the command is not always where the inventory says.
sherd_path: "{{ sherd_bin_dir }}:/usr/local/bin:/usr/bin:/bin"
sherd_architecture: "{{ ansible_facts.architecture | default('') | replace('x86_64', 'amd64') | replace('aarch64', 'arm64') }}"
sherd_package_version: "{{ sherd_version | replace('-rc.', '~rc.') }}"
sherd_package_suffix: "{{ sherd_package_version }}_{{ sherd_architecture }}.deb"
sherd_installed: "{{ sherd_dpkg.stdout_lines | select('match', 'installed ') | join(' ') | replace(',', ' ') | split }}"
sherd_wanted_packages: "{{ ([] if sherd_version or sherd_tarball else sherd_packages + sherd_other_packages[ansible_facts.distribution_major_version])
  + ['ca-certificates'] + (['nftables'] if sherd_firewall | bool else []) }}"

sherd_config: "{{ lookup('template', 'sherd.yaml.j2') | from_yaml }}"
# The settings may give a file of keys or credentials another name in the directory of the configuration.
sherd_own_path: "{{ sherd_config_dir | regex_escape }}/[^/]+$"
sherd_key_files:
  storage: "{{ [sherd_settings.storage.key_file | default('', true), sherd_config_dir ~ '/storage.keys'] | select('match', sherd_own_path) | first }}"
  backup: "{{ [sherd_settings.backup.key_file | default('', true), sherd_config_dir ~ '/backup.key_file'] | select('match', sherd_own_path) | first }}"
  credentials: "{{ [sherd_settings.backup.credentials_file | default('', true), sherd_config_dir ~ '/backup.credentials_file']
    | select('match', sherd_own_path) | first }}"
# Unless a template ends with the filter string, Ansible parses text that looks like a list or a dictionary.
sherd_own_secrets:
  - {dest: "{{ sherd_config_dir }}/password", content: "{{ (sherd_password ~ '\n') | string }}", owner: root, mode: "0640"}
  - {dest: "{{ sherd_key_files.storage }}", content: "{{ sherd_storage_keys | join('\n') }}\n"}
  - {dest: "{{ sherd_key_files.backup }}", content: "{{ sherd_backup_keys | join('\n') }}\n", is_read_at_use: true}
  - {dest: "{{ sherd_key_files.credentials }}", content: "{{ sherd_backup_credentials }}\n", is_read_at_use: true}
  - {dest: "{{ sherd_config_dir }}/metrics.token", content: "{{ (sherd_metrics_token ~ '\n') | string }}"}
  - {dest: "{{ sherd_config_dir }}/ca.crl", content: "{{ lookup('file', sherd_crl_file) if sherd_crl_file else '' }}\n"}
  - {dest: "{{ sherd_config_dir }}/environment", content: "{{ sherd_environment | sherd_environment_file }}\n", owner: root, mode: "0640"}
sherd_secrets: "{{ sherd_own_secrets | rejectattr('content', 'in', ['', '\n']) | list + sherd_files }}"
sherd_secrets_of_start: "{{ sherd_secrets | rejectattr('is_read_at_use', 'defined') | map(attribute='dest') }}"

# What a rollback restores. The package manager restores what is under /usr.
sherd_copied_bin_dir: "{{ '/usr/local/bin' if sherd_version else sherd_bin_dir }}"
sherd_replaced_paths:
  - "{{ sherd_config_dir }}"
  - "{{ sherd_copied_bin_dir }}/sherdd"
  - "{{ sherd_copied_bin_dir }}/sherd"
  - "{{ sherd_copied_bin_dir | dirname }}/lib/sherd/spatial"
  - "{{ sherd_copied_bin_dir | dirname }}/share/sherd/proj"
  - "{{ sherd_releases_dir }}/current"
  - /var/cache/sherd-server.deb
  - /var/cache/sherd-client.deb
  - /etc/systemd/system/sherd.service
  - /etc/systemd/system/nftables.service.d/sherd.conf
sherd_rolled_back: "{{ sherd_restored.results | default([]) | select('changed') | map(attribute='item') }}"
sherd_must_restart: "{{ sherd_before.is_stale or sherd_restart | default(false) | bool }}"
# Check mode writes nothing, so it goes by the results of the tasks.
sherd_release_changes: "{{ [sherd_binaries.results[0] | default({}), sherd_links | default({}), sherd_new_packages | default({})]
  | select('changed') | list | length > 0 }}"
sherd_start_files_change: "{{ ([sherd_wrote_config | default({}), sherd_wrote_logger | default({}), sherd_wrote_unit | default({}),
  sherd_made_cert | default({})] + (sherd_wrote_certs.results | default([]))[:2]
  + sherd_wrote_secrets.results | default([]) | selectattr('item', 'in', sherd_secrets_of_start) | list)
  | select('changed') | list | length > 0 }}"

sherd_is_refused: "{{ sherd_settings.sql.access | default([], true) | length > 0
  and sherd_done.stderr | default('') is search('sql.access|authentication failed|could not check the credentials') }}"
sherd_login_advice: >-
  The playbooks that administer the cluster log in as sherd. Let a rule of sql.access admit that role from the nodes, or
  from the control machine with sherd_login_from_control: true.
sherd_scope: "{{ (['--database', database] if database is defined else []) + (['--table', table] if table is defined else []) }}"
sherd_force_flag: "{{ ['--force'] if sherd_force | bool else [] }}"
