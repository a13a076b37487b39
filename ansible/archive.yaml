# Creates the scheduled backups of sherd_archives with weekly trial restores, or changes their options
# (docs/operating/backup.md). It drops no archive. Of a standby pair, run it on the primary.
#
#   ansible-playbook archive.yaml
- name: Schedule backups
  hosts: "{{ groups['sherd'] | select('eq', via) | first if via is defined else 'sherd[0]' }}"
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Tell the cluster
      ansible.builtin.import_role:
        name: sherd
        tasks_from: archive
