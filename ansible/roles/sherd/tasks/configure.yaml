- name: Write the password of the superuser
  ansible.builtin.copy:
    content: "{{ sherd_password }}\n"
    dest: "{{ sherd_config_dir }}/password"
    owner: root
    group: sherd
    mode: "0640"
  no_log: true

- name: Bring the certificates
  ansible.builtin.import_tasks: certificates.yaml
  when: sherd_certs | length > 0
  tags: [certificates]

- name: Write the keys and credentials of backups
  ansible.builtin.copy:
    content: "{{ item.value }}\n"
    dest: "{{ sherd_config_dir }}/backup.{{ item.key }}"
    owner: sherd
    group: sherd
    mode: "0400"
  loop: "{{ sherd_backup_secrets }}"
  no_log: true

- name: Write the keys of the data directory
  ansible.builtin.copy:
    content: "{{ sherd_storage_keys | join('\n') }}\n"
    dest: "{{ sherd_config_dir }}/storage.keys"
    owner: sherd
    group: sherd
    mode: "0400"
  when: sherd_storage_keys | length > 0
  no_log: true

# The first release, to which an upgrade may go back, refuses the key "insecure".
- name: Ask whether the release has TLS
  ansible.builtin.command:
    argv: ["{{ sherd_bin_dir }}/sherd", help, cert]
  register: sherd_has_tls
  changed_when: false
  failed_when: false
  check_mode: false

- name: Write logger.yaml
  ansible.builtin.template:
    src: logger.yaml.j2
    dest: "{{ sherd_config_dir }}/logger.yaml"
    owner: root
    group: sherd
    mode: "0640"

- name: Write sherd.yaml
  ansible.builtin.template:
    src: sherd.yaml.j2
    dest: "{{ sherd_config_dir }}/sherd.yaml"
    owner: root
    group: sherd
    mode: "0640"
    validate: "{{ sherd_bin_dir }}/sherdd --check-config %s"

# Also what the file names and what was not written just now: a node is never restarted into a bad configuration.
- name: Check the configuration as a whole
  ansible.builtin.command:
    argv: ["{{ sherd_bin_dir }}/sherdd", --check-config, "{{ sherd_config_dir }}/sherd.yaml"]
  changed_when: false
