# Runs sherd_query, also in check mode. Its rows are in sherd_done.stdout.
- name: Run a query
  ansible.builtin.import_tasks: command.yaml
  vars:
    sherd_command: [sql, -At, -c, "{{ sherd_query }}"]
    sherd_only_reads: true
