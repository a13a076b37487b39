# Check mode installs nothing, so the configuration is validated in a temporary directory: on the host if that has the
# release already, and otherwise on the control machine.
- name: Find the files that the settings name and the inventory does not provide
  ansible.builtin.stat:
    path: "{{ item }}"
    get_checksum: false
  loop: "{{ sherd_settings | sherd_named_files | reject('in', sherd_secrets | map(attribute='dest') | list)
    | reject('match', sherd_config_dir | regex_escape ~ '/certs/') }}"
  register: sherd_foreign

- name: Check that the host has them
  ansible.builtin.fail:
    msg: "The settings name {{ sherd_absent | join(', ') }}, which the host lacks. List such files in sherd_files."
  when: sherd_absent | length > 0
  vars:
    sherd_absent: "{{ sherd_foreign.results | rejectattr('stat.exists') | map(attribute='item') }}"

- name: Validate the configuration
  sherd_validate:
    releases: "{{ [sherd_tarball, sherd_package_dir ~ '/sherd-server_' ~ sherd_package_suffix, sherd_build_dir]
      if sherd_release_changes | bool else [sherd_bin_dir] }}"
    config: "{{ sherd_config }}"
    certs: "{{ sherd_node_certs }}"
    unreachable: "{{ sherd_foreign.results | map(attribute='item') if sherd_release_changes | bool else [] }}"
    files: >-
      {%- set files = {sherd_config_dir ~ '/logger.yaml': sherd_logger | to_nice_yaml} -%}
      {%- for file in sherd_secrets -%}
      {%- set _ = files.update({file.dest: lookup('file', file.src) if 'src' in file else file.content}) -%}
      {%- endfor -%}
      {%- for name in sherd_node_cert_files if sherd_certs and (sherd_certs ~ '/' ~ name) is exists -%}
      {%- set _ = files.update({sherd_node_certs ~ '/' ~ name: lookup('file', sherd_certs ~ '/' ~ name)}) -%}
      {%- endfor -%}
      {{ files | to_json(vault_to_text=true) }}
  delegate_to: "{{ 'localhost' if sherd_release_changes | bool else inventory_hostname }}"
  register: sherd_validated
  failed_when: false
  no_log: true

- name: Report an invalid configuration
  ansible.builtin.fail:
    msg: "{{ sherd_validated.error | default(sherd_validated.msg) }}"
  when: sherd_validated.error is defined or sherd_validated.msg is defined

- name: Report what could not be validated
  ansible.builtin.debug:
    msg: "WARNING: the settings are not fully validated, because {{ sherd_validated.unchecked }}."
  when: sherd_validated.unchecked is defined
