# Waits until this node serves, all nodes of the inventory are up, and every shard has a leader and all its replicas,
# none far behind.
- name: Wait until the node serves
  ansible.builtin.uri:
    url: "http{{ 's' if sherd_certs else '' }}://{{ sherd_host }}:{{ sherd_http_port }}/health"
    ca_path: "{{ sherd_node_certs ~ '/ca.crt' if sherd_certs else omit }}"
  register: sherd_health
  until: sherd_health.status == 200
  retries: "{{ sherd_ready_timeout_s | int }}"
  delay: 1

- name: Wait until every shard has its replicas
  ansible.builtin.command:
    argv: ["{{ sherd_bin_dir }}/sherd", status, -h, "{{ sherd_host }}", -p, "{{ sherd_grpc_port }}", --json]
  environment:
    SHERD_CERTS: "{{ sherd_node_certs }}"
  register: sherd_status
  changed_when: false
  until: sherd_status.rc == 0 and not sherd_status.stdout | sherd_problems(sherd_running, sherd_founders | length)
  retries: "{{ sherd_caught_up_timeout_s | int }}"
  delay: 1
  vars:
    # With its own number a play may count on fewer nodes than the inventory has.
    sherd_running: "{{ sherd_expected | default(sherd_members) | map('extract', hostvars, 'sherd_node') | map('int') }}"
