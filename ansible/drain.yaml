# Takes a node out of service for a while, before its host is rebooted. A restart of the node ends that, too.
#
#   ansible-playbook drain.yaml -e node=db2 [-e duration=2h]
#   ansible-playbook drain.yaml -e node=db2 -e undo=true
- name: Drain a node, or take that back
  hosts: "{{ groups['sherd'] | reject('eq', node | default('')) | select('in', [via] if via is defined else groups['sherd']) | first }}"
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Tell the cluster
      ansible.builtin.import_role:
        name: sherd
        tasks_from: node
      vars:
        sherd_action: "{{ ['keep'] if undo | default(false) | bool else ['drain', '--for', duration | default('30m')] }}"
