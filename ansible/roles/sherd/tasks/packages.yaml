# The Debian packages of sherd_version, also an older one. They restart nothing; the role's unit hides theirs.
- name: Install the packages from the host's repositories
  ansible.builtin.apt:
    name: ["sherd-server={{ sherd_version }}", "sherd-client={{ sherd_version }}"]
    allow_downgrade: true
    install_recommends: false
    update_cache: true
  when: sherd_package_dir | length == 0

- name: Install the packages from files
  when: sherd_package_dir | length > 0
  vars:
    sherd_architecture: "{{ {'x86_64': 'amd64', 'aarch64': 'arm64'}.get(ansible_facts.architecture, ansible_facts.architecture) }}"
  block:
    - name: Copy the packages
      ansible.builtin.copy:
        src: "{{ sherd_package_dir }}/{{ item }}_{{ sherd_version }}_{{ sherd_architecture }}.deb"
        dest: /var/cache/{{ item }}.deb
        mode: "0644"
      loop: [sherd-server, sherd-client]
      register: sherd_copied

    - name: Install them
      ansible.builtin.apt:
        deb: /var/cache/sherd-server.deb,/var/cache/sherd-client.deb
        allow_downgrade: true
        install_recommends: false
      when: not (ansible_check_mode and sherd_copied is changed)
