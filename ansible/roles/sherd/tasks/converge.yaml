# Runs sherd_create if sherd_query has no row, and otherwise sherd_alter, which counts as a change only if the row changes.
- name: Read the settings
  ansible.builtin.import_tasks: query.yaml

- name: Note the settings
  ansible.builtin.set_fact:
    sherd_old_row: "{{ sherd_done.stdout }}"

- name: Apply the settings
  ansible.builtin.import_tasks: command.yaml
  vars:
    sherd_command: "{{ sherd_alter if sherd_old_row else sherd_create }}"
    sherd_command_changes: "{{ not sherd_old_row }}"

- name: Read the settings again
  ansible.builtin.import_tasks: query.yaml
  when: sherd_old_row | length > 0

- name: Tell how the settings have changed
  ansible.builtin.debug:
    msg: ["before: {{ sherd_old_row }}", "after: {{ sherd_done.stdout }}"]
  changed_when: true
  when: sherd_old_row | length > 0 and sherd_old_row != sherd_done.stdout
