# The Debian packages of sherd_version, also an older one. They restart nothing; the role's unit hides theirs.
- name: Announce the packages
  ansible.builtin.debug:
    msg: "The packages of sherd {{ sherd_version }} would be installed."
  changed_when: true
  when: ansible_check_mode and ('sherd-server=' ~ sherd_package_version) not in sherd_installed
  register: sherd_new_packages

- name: Install the packages from the host's repositories
  ansible.builtin.apt:
    name: ["sherd-server={{ sherd_package_version }}", "sherd-client={{ sherd_package_version }}"]
    allow_downgrade: true
    install_recommends: false
    update_cache: true
  when: sherd_package_dir | length == 0 and not ansible_check_mode

- name: Install the packages from files
  when: sherd_package_dir | length > 0
  block:
    - name: Copy the packages
      ansible.builtin.copy:
        src: "{{ sherd_package_dir }}/{{ item }}_{{ sherd_package_suffix }}"
        dest: /var/cache/{{ item }}.deb
        mode: "0644"
      loop: [sherd-server, sherd-client]

    - name: Install them
      ansible.builtin.apt:
        deb: /var/cache/sherd-server.deb,/var/cache/sherd-client.deb
        allow_downgrade: true
        install_recommends: false
      when: not ansible_check_mode
