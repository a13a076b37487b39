# The last word on a node: it serves, the cluster is whole, and SQL answers to the password.
- name: Wait until the cluster is whole
  ansible.builtin.import_tasks: healthy.yaml
  when: not ansible_check_mode

- name: Ask by SQL
  when: not ansible_check_mode and 'router' in sherd_roles and not sherd_login_password is match('SCRAM-SHA-256')
  block:
    - name: Log in
      ansible.builtin.import_tasks: login.yaml
      vars:
        sherd_command: [sql, -At, -c, SELECT 6 * 7]
        sherd_only_reads: true

    # Login rules may well keep the superuser out.
    - name: Tell why the test query has failed
      ansible.builtin.debug:
        msg: "{{ sherd_done.stderr | default(sherd_done.msg) }} {{ sherd_login_advice if sherd_is_refused | bool else '' }}"
      failed_when: not sherd_is_refused | bool
      when: sherd_done.stdout | default('') != '42'

- name: Look at the port of PostgreSQL clients
  ansible.builtin.wait_for:
    host: "{{ sherd_host }}"
    port: "{{ sherd_sql_port }}"
    timeout: "{{ sherd_ready_timeout_s | int }}"
  when: not ansible_check_mode and 'router' in sherd_roles
