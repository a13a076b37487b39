# Removes what run.yaml has made. With a pattern, systemctl also succeeds on a host where the unit was never started.
- name: Clean up after the scaling benchmark
  hosts: "{{ query('inventory_hostnames', scale.nodes) + query('inventory_hostnames', scale.generators) if scale is defined else '!all' }}"
  become: true
  gather_facts: false
  tasks:
    - name: Stop the servers and delete their directory
      ansible.builtin.shell: systemctl stop '{{ scale.name }}*' && test ! -e {{ scale.dir }} # noqa: command-instead-of-module
      changed_when: true
