# Runs `sherd` with the arguments sherd_command against this node, and shows what it says.
- name: Log in
  ansible.builtin.import_tasks: login.yaml

- name: Tell what came of it
  ansible.builtin.debug:
    msg: "{{ ['sherd ' ~ sherd_command | join(' ')] + (sherd_said or [sherd_done.msg | default('')])
      + ([sherd_login_advice] if sherd_is_refused | bool else []) }}"
  failed_when: sherd_done.rc | default(1) != 0
  when: sherd_done.rc | default(1) != 0 or not sherd_only_reads | default(false)
  vars:
    sherd_said: "{{ sherd_done.stdout_lines | default([]) + sherd_done.stderr_lines | default([]) }}"
