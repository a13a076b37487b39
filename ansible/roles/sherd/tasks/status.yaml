- name: Ask for the services
  ansible.builtin.service_facts:

- name: Ask for the cluster
  ansible.builtin.command:
    argv: ["{{ sherd_bin_dir }}/sherd", status, -h, "{{ sherd_host }}", -p, "{{ sherd_grpc_port }}"]
  environment:
    SHERD_CERTS: "{{ sherd_node_certs }}"
  register: sherd_cluster_status
  changed_when: false
  check_mode: false
  failed_when: false

- name: Tell the services
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }}, node {{ sherd_node }}: {{ (ansible_facts.services['sherd.service'] | default({'state': 'not installed'})).state }}"

- name: Tell the cluster
  ansible.builtin.debug:
    msg: "{{ (sherd_said.stdout if sherd_said.rc == 0 else sherd_said.stderr).splitlines() }}"
  run_once: true
  vars:
    sherd_said: "{{ ansible_play_hosts | map('extract', hostvars, 'sherd_cluster_status') | sort(attribute='rc') | first }}"
