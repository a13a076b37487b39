# Makes this inventory's empty cluster a standby of sherd_other_site, and waits for the first copy
# (docs/operating/standby.md). Run again, it waits for the same copy and changes nothing.
#
#   ansible-playbook -i site-b.yaml standby.yaml [-e lag_by=1h]
- name: Make the cluster a standby
  hosts: "{{ groups['sherd'] | select('eq', via) | first if via is defined else 'sherd[0]' }}"
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Tell the cluster
      ansible.builtin.import_role:
        name: sherd
        tasks_from: standby
