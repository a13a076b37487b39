# Brings all nodes to what the inventory says: the first deployment, every change of the configuration, every upgrade of
# the binaries. Run again, it changes nothing.
#
#   ansible-playbook deploy.yaml
- name: Install and configure all nodes
  hosts: sherd
  any_errors_fatal: true
  tasks:
    - name: Install, configure and start
      ansible.builtin.import_role:
        name: sherd

- name: Restart those that run with something else, one at a time
  hosts: sherd
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Restart the node if it must be
      ansible.builtin.import_role:
        name: sherd
        tasks_from: restart
      tags: [restart]

- name: See that the cluster works
  hosts: sherd
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Look at the node
      ansible.builtin.import_role:
        name: sherd
        tasks_from: verify
      tags: [verify]
