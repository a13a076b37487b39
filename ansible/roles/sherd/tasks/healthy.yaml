# Waits until this node serves, all nodes of the inventory are up, and every shard has a leader and all its replicas,
# none far behind, and all links work.
- name: Wait for the node
  ansible.builtin.import_tasks: serving.yaml

- name: Wait until every shard has its replicas
  ansible.builtin.command:
    argv: ["{{ sherd_bin_dir }}/sherd", status, -h, "{{ sherd_host }}", -p, "{{ sherd_grpc_port }}", --json]
  environment:
    SHERD_CERTS: "{{ sherd_node_certs }}"
  register: sherd_status
  changed_when: false
  check_mode: false
  until: sherd_status.rc == 0 and not sherd_status.stdout | sherd_problems(sherd_running, sherd_founders | length)
  retries: "{{ sherd_caught_up_timeout_s | int }}"
  delay: 1
  ignore_errors: true # noqa: ignore-errors (the next task names the obstacle)
  vars: &sherd_counted
    # With its own number a play may count on fewer nodes than the inventory has.
    sherd_running: "{{ sherd_expected | default(sherd_members) | map('extract', hostvars, 'sherd_node') | map('int') }}"

- name: Name what is still amiss
  ansible.builtin.fail:
    msg: >-
      The cluster is not whole:
      {{ sherd_status.stdout | sherd_problems(sherd_running, sherd_founders | length) | join('; ')
         if sherd_status.rc | default(1) == 0 else sherd_status.stderr | default(sherd_status.msg) }}.
      Repair that first, or restart nodes regardless with -e sherd_force=true.
  when: sherd_status is failed
  vars: *sherd_counted
