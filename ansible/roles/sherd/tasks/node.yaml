- name: Check the name of the node
  ansible.builtin.assert:
    that: node is defined and node in sherd_members
    fail_msg: "Say -e node=NAME, one of {{ sherd_members | join(', ') }}."
    quiet: true

- name: Change the node
  ansible.builtin.import_tasks: command.yaml
  vars:
    sherd_command: "{{ ['node'] + sherd_action + [hostvars[node].sherd_node] + sherd_force_flag }}"
