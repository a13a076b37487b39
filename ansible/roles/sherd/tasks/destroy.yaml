- name: Check that it is meant
  ansible.builtin.assert:
    that: destroy | default('') == sherd_cluster
    fail_msg: >-
      This removes all data of cluster "{{ sherd_cluster }}" from {{ sherd_members | join(', ') }}.
      To do it, say -e destroy={{ sherd_cluster }}
    quiet: true

- name: Find the unit
  ansible.builtin.stat:
    path: /etc/systemd/system/sherd.service
    get_checksum: false
  register: sherd_unit

- name: Stop the service
  ansible.builtin.systemd:
    name: sherd.service
    state: stopped
    enabled: false
  when: sherd_unit.stat.exists

- name: Drop the firewall rules
  ansible.builtin.include_tasks: firewall_off.yaml

- name: Remove the packages
  ansible.builtin.apt:
    name: [sherd-server, sherd-client]
    state: absent
    purge: true
  when: sherd_version is truthy

- name: Discard what an interrupted deployment has saved
  sherd_previous:
    action: discard

- name: Remove the further files
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ sherd_files | map(attribute='dest') }}"

- name: Remove the files
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop:
    - /etc/systemd/system/sherd.service
    - "{{ sherd_config_dir }}"
    - "{{ sherd_log_dir }}"
    - "{{ sherd_data_dir }}"
    - "{{ sherd_bin_dir }}/sherdd"
    - "{{ sherd_bin_dir }}/sherd"
    - "{{ sherd_bin_dir | dirname }}/lib/sherd/spatial"
    - "{{ sherd_bin_dir | dirname }}/share/sherd/proj"
    - "{{ sherd_releases_dir }}"
    - /var/cache/sherd-server.deb
    - /var/cache/sherd-client.deb

- name: Read the units again
  ansible.builtin.systemd:
    daemon_reload: true

- name: Remove the user
  ansible.builtin.user:
    name: sherd
    state: absent

- name: Remove the group
  ansible.builtin.group:
    name: sherd
    state: absent
