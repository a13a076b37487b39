- name: Check the inventory
  ansible.builtin.assert:
    that:
      - sherd_node is defined and (sherd_node | int) > 0
      - sherd_ever | map('extract', hostvars, 'sherd_node') | map('int') | unique | length == sherd_ever | length
      - sherd_founders | length > 0
    fail_msg: >-
      Each host of group "{{ sherd_group }}" needs a number of its own, sherd_node, from 1 up; at least one
      forms the cluster (without sherd_joins).
    quiet: true

- name: Check the password
  ansible.builtin.assert:
    that: sherd_password | default('') | length > 0
    fail_msg: >-
      sherd_password is not set: the password of the superuser sherd, without which nobody could log in.
      Put it into the inventory with ansible-vault, or set SHERD_PASSWORD as inventory.example.yaml does.
    quiet: true

- name: Check that there are certificates or a trusted network
  ansible.builtin.assert:
    that: sherd_certs | length > 0 or sherd_insecure | bool
    fail_msg: >-
      Set sherd_certs as README.md describes under TLS, or "sherd_insecure: true" if only trusted machines can reach the
      nodes. A cluster that already runs without certificates needs the latter, because it must stop to begin using TLS.
    quiet: true

- name: Check the list of files
  ansible.builtin.assert:
    that:
      - sherd_files | map('list') | map('sort') | reject('in', [['dest', 'src'], ['content', 'dest']]) | list | length == 0
      - sherd_files | rejectattr('dest', 'match', '(/[-A-Za-z0-9_.+@=,:]+)+$') | list | length == 0
      - sherd_secrets | map(attribute='dest') | unique(case_sensitive=true) | list | length == sherd_secrets | length
    fail_msg: >-
      Each item of sherd_files has dest, and either src or content. dest is an absolute path of letters, digits and -_.+@=,:
      that neither another item nor a variable such as sherd_backup_keys writes.
    quiet: true

- name: Check that the files' contents are text
  ansible.builtin.assert:
    that: sherd_files | map(attribute='content', default='') | reject('string') | reject('vault_encrypted') | list | length == 0
    fail_msg: >-
      Ansible has parsed a content of sherd_files as a number or a structure, which can change it. Quote the text, and end
      its template with "| string".
    quiet: true

- name: Check the host
  ansible.builtin.assert:
    that:
      - sherd_tarball | length > 0 or sherd_is_known_debian | bool
    fail_msg: >-
      {{ inventory_hostname }} runs {{ ansible_facts.distribution }} {{ ansible_facts.distribution_version }}. The binaries
      and the packages need Debian 12 or 13. For other systems, set sherd_tarball.
    quiet: true

- name: Check that the release is named once
  ansible.builtin.assert:
    that: sherd_tarball | length == 0 or sherd_version | length == 0
    fail_msg: Set sherd_tarball or sherd_version, not both.
    quiet: true
