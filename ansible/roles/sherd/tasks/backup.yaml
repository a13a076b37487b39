- name: Take the backup
  ansible.builtin.import_tasks: command.yaml
  vars:
    sherd_command: "{{ ['backup', 'run', place] + sherd_scope + (['--full'] if full | default(false) | bool else []) }}"
