# Switches on what is new in the release that deploy.yaml has brought to all nodes. There is no way back after it.
#
#   ansible-playbook finish-upgrade.yaml
- name: Finish the upgrade
  hosts: "{{ groups['sherd'] | select('in', [via] if via is defined else groups['sherd']) | first }}"
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Ask how far it is
      ansible.builtin.import_role:
        name: sherd
        tasks_from: upgrade_status

    - name: Finish it
      ansible.builtin.import_role:
        name: sherd
        tasks_from: command
      vars:
        sherd_command: "{{ ['upgrade', 'finish'] + sherd_force_flag }}"
      when: sherd_is_upgrading
