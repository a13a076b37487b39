- name: Restore the backup
  ansible.builtin.import_tasks: command.yaml
  vars:
    sherd_command: "{{ ['restore', place] + sherd_scope + (['--as', new_name] if new_name is defined else [])
      + (['--at', moment] if moment is defined else []) }}"
