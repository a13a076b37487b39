- name: Check the inventory
  ansible.builtin.assert:
    that:
      - sherd_node is defined and (sherd_node | int) > 0
      - sherd_ever | map('extract', hostvars, 'sherd_node') | map('int') | unique | length == sherd_ever | length
      - sherd_founders | length > 0
    fail_msg: >-
      Each host of group "{{ sherd_group }}" needs a number of its own, sherd_node, from 1 up; at least one
      forms the cluster (without sherd_joins).
    quiet: true

- name: Check the password
  ansible.builtin.assert:
    that: sherd_password | default('') | length > 0
    fail_msg: >-
      sherd_password is not set: the password of the superuser sherd, without which nobody could log in.
      Put it into the inventory with ansible-vault, or set SHERD_PASSWORD as inventory.example.yaml does.
    quiet: true

- name: Check the host
  ansible.builtin.assert:
    that:
      - ansible_distribution == 'Debian'
      - ansible_distribution_major_version == '12'
    fail_msg: >-
      {{ inventory_hostname }} runs {{ ansible_distribution }} {{ ansible_distribution_version }}: the binaries
      need the libraries of Debian 12.
    quiet: true
