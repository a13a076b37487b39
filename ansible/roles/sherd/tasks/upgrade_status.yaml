- name: Ask for the cluster version
  ansible.builtin.command:
    argv: [sherd, upgrade, status, -h, "{{ sherd_host }}", -p, "{{ sherd_grpc_port }}", --json]
  environment:
    # On the way back from packages to binaries the program is not yet where the inventory says.
    PATH: "{{ sherd_bin_dir }}:/usr/local/bin:/usr/bin"
    SHERD_CERTS: "{{ sherd_node_certs }}"
  register: sherd_upgrade
  changed_when: false
  check_mode: false

- name: Note whether a node knows a newer one
  ansible.builtin.set_fact:
    sherd_is_upgrading: "{{ (sherd_upgrade.stdout | from_json).cluster_version < (sherd_upgrade.stdout | from_json).newest }}"
