- name: Install the libraries
  ansible.builtin.apt:
    name: "{{ ([] if sherd_version or sherd_tarball else sherd_packages + sherd_other_packages[ansible_facts.distribution_major_version])
      + ['ca-certificates', 'tzdata'] + (['nftables'] if sherd_firewall | bool else []) }}"
    state: present
    install_recommends: false
    update_cache: true
    cache_valid_time: 86400
  when: sherd_is_known_debian | bool

- name: Make the group of the service
  ansible.builtin.group:
    name: sherd
    system: true

- name: Make the user of the service
  ansible.builtin.user:
    name: sherd
    uid: "{{ sherd_uid | default(omit) }}"
    group: sherd
    system: true
    home: "{{ sherd_data_dir }}"
    create_home: false
    shell: /usr/sbin/nologin

- name: Make the directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: "{{ item.owner }}"
    group: sherd
    mode: "{{ item.mode }}"
  loop:
    - {path: "{{ sherd_config_dir }}", owner: root, mode: "0750"}
    - {path: "{{ sherd_data_dir }}", owner: sherd, mode: "0700"}
    - {path: "{{ sherd_log_dir }}", owner: sherd, mode: "0750"}
  loop_control:
    label: "{{ item.path }}"

- name: Install the release
  ansible.builtin.include_tasks: "{{ 'tarball' if sherd_tarball else 'packages' if sherd_version else 'binaries' }}.yaml"
