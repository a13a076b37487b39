# Runs `sherd` as the superuser with the arguments sherd_command against this node, and leaves the result in sherd_done.
# The password goes through standard input, because Ansible puts a task's environment on the command line, which sudo logs.
- name: Run the command
  ansible.builtin.command:
    argv: "{{ ['/bin/sh', '-c', sherd_script, 'sh'] + sherd_command + ['-h', sherd_host, '-p', sherd_grpc_port] }}"
    stdin: "{{ sherd_login_password }}\n{{ sherd_command_input | default('') }}"
  vars:
    sherd_script: IFS= read -r SHERD_PASSWORD; export SHERD_PASSWORD; exec sherd "$@"
  environment:
    PATH: "{{ sherd_build_dir ~ ':' if sherd_login_from_control | bool else '' }}{{ sherd_path }}"
    SHERD_CERTS: "{{ sherd_certs if sherd_login_from_control | bool else sherd_node_certs }}"
    SHERD_USER: sherd
  delegate_to: "{{ 'localhost' if sherd_login_from_control | bool else inventory_hostname }}"
  register: sherd_done
  check_mode: "{{ ansible_check_mode and not sherd_only_reads | default(false) }}"
  changed_when: sherd_done.rc == 0 and not sherd_only_reads | default(false) and sherd_command_changes | default(true) | bool
  failed_when: false
  no_log: true
