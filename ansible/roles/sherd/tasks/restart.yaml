# Restarts this node if it was started with other files than those that are there now (or sherd_restart says so), when
# all others are well, and waits until the cluster is whole again. For plays with serial: 1.
- name: Compare what the service was started with
  sherd_previous:
    action: compare
  register: sherd_before

- name: Announce the restart
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }} would be restarted."
  changed_when: true
  when:
    - ansible_check_mode and sherd_before.is_running
    - sherd_must_restart | bool or sherd_release_changes | bool or sherd_start_files_change | bool

- name: Restart the node
  when: not ansible_check_mode and sherd_must_restart | bool
  block:
    - name: Wait until nothing is amiss
      ansible.builtin.import_tasks: healthy.yaml
      vars:
        sherd_in_force: "{{ sherd_before.config | from_yaml }}"
      when: not sherd_force | bool

    - name: Restart the service
      ansible.builtin.systemd:
        name: sherd.service
        state: restarted
        daemon_reload: true
      register: sherd_restarted

    - name: Wait until the cluster is whole again
      ansible.builtin.import_tasks: healthy.yaml
      vars:
        sherd_goal: "{{ 'serving' if sherd_force | bool else 'whole' }}"
        sherd_is_restarted: true
  rescue:
    - name: Roll the change back
      ansible.builtin.import_tasks: undo.yaml

- name: Discard the previous files
  sherd_previous:
    action: discard
  when: sherd_before.config | length > 0
