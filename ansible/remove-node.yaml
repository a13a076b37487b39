# Takes a node, dead or alive, out of the cluster for good. Its files stay. Afterwards move its host from the group sherd
# to the group sherd_removed, and run deploy.yaml.
#
#   ansible-playbook remove-node.yaml -e node=db2
- name: Move all that the node has to others
  hosts: "{{ groups['sherd'] | reject('eq', node | default('')) | select('in', [via] if via is defined else groups['sherd']) | first }}"
  gather_facts: false
  tasks:
    - name: Tell the cluster
      ansible.builtin.import_role:
        name: sherd
        tasks_from: node
      vars:
        sherd_action: "{{ ['replace', '--by', hostvars[by].sherd_node] if by is defined else ['remove'] }}"

    - name: Keep its service from starting again, if its host answers
      ansible.builtin.systemd:
        name: sherd.service
        state: stopped
        enabled: false
      delegate_to: "{{ node }}"
      ignore_unreachable: true
