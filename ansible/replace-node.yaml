# Adds a node (sherd_joins: true), gives it all that another one has, dead or alive, and removes that as remove-node.yaml does.
#
#   ansible-playbook replace-node.yaml -e node=db2 -e by=db4
- name: Let the new node in
  hosts: "sherd:!{{ by | default('none') }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the two nodes
      ansible.builtin.assert:
        that:
          - node is defined and node in groups['sherd']
          - by is defined and by in groups['sherd'] and by != node
          - hostvars[by].sherd_joins | default(false) | bool
        fail_msg: "Say -e node=OLD -e by=NEW, two hosts of group sherd, the new one with sherd_joins: true."
        quiet: true

    - name: Open the firewall for it
      ansible.builtin.import_role:
        name: sherd
        tasks_from: firewall
      when: inventory_hostname != node

- name: Let it reach the old node, if that answers
  hosts: "{{ node | default('none') }}"
  gather_facts: false
  tasks:
    - name: Try the host
      ansible.builtin.ping:
      ignore_unreachable: true
      register: sherd_ping

    - name: Open the firewall for it
      ansible.builtin.import_role:
        name: sherd
        tasks_from: firewall
      when: sherd_ping is reachable

- name: Install the new node and let it join
  hosts: "{{ by | default('none') }}"
  any_errors_fatal: true
  vars:
    sherd_leaving: "{{ node }}"
  tasks:
    - name: Install, configure and start
      ansible.builtin.import_role:
        name: sherd

    - name: Wait until it serves
      ansible.builtin.import_role:
        name: sherd
        tasks_from: serving

- name: Remove the old node
  ansible.builtin.import_playbook: remove-node.yaml
