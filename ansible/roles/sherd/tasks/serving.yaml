- name: Wait until the node serves
  ansible.builtin.uri:
    url: "http{{ 's' if sherd_certs else '' }}://{{ sherd_host | sherd_with_port(sherd_http_port) }}/health"
    ca_path: "{{ sherd_node_certs ~ '/ca.crt' if sherd_certs else omit }}"
  register: sherd_health
  until: sherd_health.status == 200
  retries: "{{ sherd_ready_timeout_s | int }}"
  delay: 1
  check_mode: false
