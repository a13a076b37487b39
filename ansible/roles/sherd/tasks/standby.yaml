- name: Check that the primary is known
  ansible.builtin.assert:
    that: [sherd_other_site | length > 0, sherd_standby_connection | length > 0 or sherd_login_password is not match('SCRAM-SHA-256')]
    fail_msg: Set sherd_other_site, and sherd_login_password if sherd_password is a verifier.
    quiet: true

# The connection has the password, so it is not among the arguments.
- name: Follow the primary
  ansible.builtin.import_tasks: converge.yaml
  vars:
    sherd_query: SELECT role, connection, delay FROM pg_catalog.sherd_standby
    sherd_create: "{{ ['standby', 'create', '-'] + (['--delay', lag_by] if lag_by is defined else []) }}"
    sherd_alter: "{{ sherd_create }}"
    sherd_command_input: "{{ sherd_standby_connection or sherd_default_connection }}"
    sherd_default_connection: >-
      postgresql://sherd:{{ sherd_login_password | urlencode | replace('/', '%2F') }}@/sherd?host={{
      sherd_other_site | join(',') }}&port={{ sherd_sql_port }}{{
      '&sslmode=verify-full&sslrootcert=' ~ sherd_node_certs ~ '/other-site.crt' if sherd_certs else '' }}
