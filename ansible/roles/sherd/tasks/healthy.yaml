# Waits until this node serves, all nodes of the inventory are up, and every shard has a leader and all its replicas,
# none far behind, and all links work. sherd_goal asks for less (library/sherd_health.py). sherd_in_force is the
# configuration that the node runs with, where that is not the inventory's.
- name: Check the health of the node and its cluster
  sherd_health:
    goal: "{{ sherd_goal | default('whole') }}"
    node: "{{ sherd_node }}"
    host: "{{ sherd_in_force.node.host | default(sherd_host) }}"
    grpc_port: "{{ sherd_in_force.ports.grpc | default(sherd_grpc_port) }}"
    http_port: "{{ sherd_in_force.ports.http | default(sherd_http_port) }}"
    certs: "{{ sherd_node_certs }}"
    path: "{{ sherd_path }}"
    # With its own number a play may count on fewer nodes than the inventory has.
    expected: "{{ sherd_expected | default(sherd_members) | map('extract', hostvars, 'sherd_node') | map('int') }}"
    founders: "{{ sherd_founders | length }}"
    is_restarted: "{{ sherd_is_restarted | default(false) }}"
    ready_timeout_s: "{{ sherd_ready_timeout_s }}"
    caught_up_timeout_s: "{{ sherd_caught_up_timeout_s }}"
  register: sherd_health
