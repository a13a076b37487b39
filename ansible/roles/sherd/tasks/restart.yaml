# Restarts this node if it was started with other files than those that are there now (or sherd_restart says so), when
# all others are well, and waits until the cluster is whole again. For plays with serial: 1.
- name: Compare what the service was started with
  ansible.builtin.command:
    argv: [/usr/bin/sha256sum, --check, --status, --strict, /run/sherd/started]
  register: sherd_same
  changed_when: false
  check_mode: false
  failed_when: false

- name: Restart the node
  when: sherd_same.rc != 0 or (sherd_restart | default(false) | bool)
  block:
    - name: Wait until nothing is amiss
      ansible.builtin.include_tasks: healthy.yaml
      when: not sherd_force | bool

    - name: Restart the service
      ansible.builtin.systemd:
        name: sherd.service
        state: restarted

    - name: Wait until the cluster is whole again
      ansible.builtin.include_tasks: "{{ 'serving.yaml' if sherd_force | bool else 'healthy.yaml' }}"
