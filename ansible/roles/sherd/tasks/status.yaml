- name: Ask for the service and the cluster
  ansible.builtin.import_tasks: healthy.yaml
  vars:
    sherd_goal: status

- name: Tell the services
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }}, node {{ sherd_node }}: {{ sherd_health.service }}"

- name: Tell the cluster
  ansible.builtin.debug:
    msg: "{{ (['No node could tell the state of the cluster.'] if sherd_said.code else []) + sherd_said.text.splitlines() }}"
  failed_when: sherd_said.code != 0
  run_once: true
  vars:
    sherd_said: "{{ ansible_play_hosts | map('extract', hostvars, 'sherd_health') | sort(attribute='code') | first }}"
