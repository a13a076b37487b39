# Restores a whole cluster into an empty one, or a database or a table. It overwrites no table (docs/operating/backup.md).
# Restored jobs and row TTLs are paused. The output has the statements that resume them.
#
#   ansible-playbook restore.yaml -e place=URL_OR_ARCHIVE [-e database=shop] [-e table=orders] [-e new_name=before]
#                                 [-e moment=2026-12-18T10:05:00Z]
- name: Restore a backup
  hosts: "{{ groups['sherd'] | select('in', [via] if via is defined else groups['sherd']) | first }}"
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Tell the cluster
      ansible.builtin.import_role:
        name: sherd
        tasks_from: restore
