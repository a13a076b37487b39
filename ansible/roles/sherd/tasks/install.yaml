# In check mode, the apt module fails on a host that lacks python3-apt or the package lists.
- name: List the installed packages
  ansible.builtin.command:
    argv: [dpkg-query, -W, -f, '${db:Status-Status} ${Package} ${Package}=${Version} ${Provides}\n']
  register: sherd_dpkg
  changed_when: false
  check_mode: false
  when: sherd_is_known_debian | bool

- name: Install what is missing
  when: sherd_is_known_debian | bool
  vars:
    sherd_missing: "{{ sherd_wanted_packages | difference(sherd_installed) }}"
  block:
    - name: Announce the libraries
      ansible.builtin.debug:
        msg: "These packages would be installed: {{ sherd_missing | join(', ') }}."
      changed_when: true
      when: ansible_check_mode and sherd_missing | length > 0

    - name: Install the libraries
      ansible.builtin.apt:
        name: "{{ sherd_wanted_packages }}"
        state: present
        install_recommends: false
        update_cache: true
        cache_valid_time: 86400
      when: not ansible_check_mode and (sherd_missing | length > 0 or sherd_version | length > 0)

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
  ansible.builtin.include_tasks:
    file: "{{ 'tarball' if sherd_tarball else 'packages' if sherd_version else 'binaries' }}.yaml"
    apply:
      tags: [install]
