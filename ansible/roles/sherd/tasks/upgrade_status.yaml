- name: Ask for the cluster version
  ansible.builtin.import_tasks: command.yaml
  vars:
    sherd_command: [upgrade, status, --json]
    sherd_only_reads: true

- name: Note whether a node knows a newer one
  ansible.builtin.set_fact:
    sherd_is_upgrading: "{{ (sherd_done.stdout | from_json).cluster_version < (sherd_done.stdout | from_json).newest }}"
