- name: Check that the inventory has archives
  ansible.builtin.assert:
    that: sherd_archives | length > 0
    fail_msg: "Set sherd_archives, for example to [{name: prod, url: 'file:///mnt/backup/prod'}]."
    quiet: true

# An archive of the same name with another URL or scope is not found, and CREATE ARCHIVE then reports the conflict.
- name: Create or change each archive
  ansible.builtin.include_tasks: converge.yaml
  loop: "{{ sherd_archives }}"
  vars:
    sherd_options: "{{ {'trial': '7d'} | combine(item.options | default({})) | sherd_sql_options }}"
    sherd_name: "{{ item.name | sherd_identifier }}"
    sherd_query: >-
      SELECT changes_every, full_every, full_at, keep, hold, rate_mb, verify_every, trial FROM pg_catalog.sherd_archives
      WHERE archive = {{ item.name | sherd_literal }} AND rtrim(url, '/') = rtrim({{ item.url | sherd_literal }}, '/')
      AND lower(scope) = 'cluster'
    sherd_create: [sql, -c, "CREATE ARCHIVE {{ sherd_name }} TO {{ item.url | sherd_literal }} WITH ({{ sherd_options }})"]
    sherd_alter: [sql, -c, "ALTER ARCHIVE {{ sherd_name }} SET ({{ sherd_options }})"]
