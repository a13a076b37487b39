# Takes a full backup to a URL, or brings an archive up to now (docs/operating/backup.md).
#
#   ansible-playbook backup.yaml -e place=file:///mnt/backup/once [-e database=shop] [-e table=orders]
#   ansible-playbook backup.yaml -e place=NAME_OF_AN_ARCHIVE [-e full=true]
- name: Take a backup
  hosts: "{{ groups['sherd'] | select('in', [via] if via is defined else groups['sherd']) | first }}"
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Tell the cluster
      ansible.builtin.import_role:
        name: sherd
        tasks_from: backup
