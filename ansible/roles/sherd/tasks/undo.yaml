# For the rescue section of a block. It restores the files of all nodes that have not been restarted successfully, so that
# no reboot starts one with the failed change. Then it fails with the original reason.
- name: Note the reason
  ansible.builtin.set_fact:
    sherd_reason: >-
      {{ ansible_failed_result.msg | default('see the failed task above.') }} {{ ansible_failed_result.stderr | default('') }}

- name: Restore the previous files # noqa: run-once[task] (one host restores them all)
  sherd_previous:
    action: restore
  delegate_to: "{{ item }}"
  loop: "{{ [] if sherd_force | bool or not sherd_before.is_stale | default(true) else ansible_play_hosts_all }}"
  run_once: true
  ignore_unreachable: true
  register: sherd_restored

- name: Start the node as it was
  when: sherd_restarted is defined and inventory_hostname in sherd_rolled_back
  ignore_errors: true # noqa: ignore-errors (the last task reports both failures)
  block:
    - name: Restart the service with the previous files
      ansible.builtin.systemd:
        name: sherd.service
        state: restarted

    - name: Wait until the node serves again
      ansible.builtin.import_tasks: serving.yaml
      vars:
        sherd_in_force: "{{ sherd_before.config | from_yaml }}"
        sherd_is_restarted: true

- name: Stop the play
  ansible.builtin.fail:
    msg: >-
      {{ 'The change was rolled back on ' ~ sherd_rolled_back | join(', ') if sherd_rolled_back else 'Nothing was rolled back' }}{{
      ', but ' ~ inventory_hostname ~ ' still does not serve' if sherd_health is failed else '' }}.
      The play has failed on {{ inventory_hostname }}: {{ sherd_reason | trim }}
