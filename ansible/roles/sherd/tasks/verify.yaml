# The last word on a node: it serves, the cluster is whole, and SQL answers to the password.
- name: Wait until the cluster is whole
  ansible.builtin.import_tasks: healthy.yaml

- name: Ask by SQL
  ansible.builtin.command:
    argv:
      - "{{ sherd_bin_dir }}/sherd"
      - sql
      - -h
      - "{{ sherd_host }}"
      - -p
      - "{{ sherd_grpc_port }}"
      - -At
      - -c
      - SELECT 6 * 7
  environment:
    SHERD_CERTS: "{{ sherd_node_certs }}"
    SHERD_PASSWORD: "{{ sherd_login_password }}"
  register: sherd_answer
  changed_when: false
  check_mode: false
  failed_when: sherd_answer.rc != 0 or sherd_answer.stdout != '42'
  no_log: true
  when: "'router' in sherd_roles and not sherd_login_password is match('SCRAM-SHA-256')"

- name: Look at the port of PostgreSQL clients
  ansible.builtin.wait_for:
    host: "{{ sherd_host }}"
    port: "{{ sherd_sql_port }}"
    timeout: "{{ sherd_ready_timeout_s | int }}"
  when: "'router' in sherd_roles"
