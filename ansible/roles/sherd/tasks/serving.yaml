- name: Wait until the node serves
  ansible.builtin.import_tasks: healthy.yaml
  vars:
    sherd_goal: serving
  when: not ansible_check_mode
