# Each tarball gets a folder of its own, so that a running server keeps its libraries until it is restarted.
- name: Find the tarball
  ansible.builtin.stat:
    path: "{{ sherd_tarball }}"
    checksum_algorithm: sha256
  delegate_to: localhost
  become: false
  register: sherd_tarball_file

- name: Check that there is a tarball
  ansible.builtin.assert:
    that: sherd_tarball_file.stat.exists
    fail_msg: "There is no {{ sherd_tarball }}: run scripts/package.sh first, or correct sherd_tarball."
    quiet: true

- name: Find nftables
  ansible.builtin.stat:
    path: /usr/sbin/nft
    get_checksum: false
  register: sherd_nft

- name: Install nftables
  ansible.builtin.package:
    name: nftables
    state: present
  when: sherd_firewall | bool and not sherd_nft.stat.exists and not ansible_check_mode

- name: Unpack the release
  vars:
    sherd_release_dir: "{{ sherd_releases_dir }}/{{ sherd_tarball | basename | replace('.tar.gz', '') }}-{{ sherd_tarball_file.stat.checksum[:12] }}"
  block:
    - name: Make the folder of the release
      ansible.builtin.file:
        path: "{{ sherd_release_dir }}"
        state: directory
        owner: root
        group: root
        mode: "0755"
      register: sherd_release_folder

    - name: Unpack the tarball
      ansible.builtin.unarchive:
        src: "{{ sherd_tarball }}"
        dest: "{{ sherd_release_dir }}"
        extra_opts: [--strip-components=1]
        creates: "{{ sherd_release_dir }}/unpacked"
      when: not (ansible_check_mode and sherd_release_folder is changed)

    # The service notes this file's checksum at its start, so any other tarball causes a restart.
    - name: Note that it was unpacked to the end
      ansible.builtin.copy:
        content: "{{ sherd_tarball_file.stat.checksum }}"
        dest: "{{ sherd_release_dir }}/unpacked"
        mode: "0644"
      when: not (ansible_check_mode and sherd_release_folder is changed)

    - name: Check that the host can run it
      ansible.builtin.command:
        argv: ["{{ sherd_release_dir }}/bin/sherdd", --version]
      changed_when: false

    - name: Make it the current release
      ansible.builtin.file:
        src: "{{ item.src }}"
        dest: "{{ item.dest }}"
        state: link
        force: true
        follow: false
      loop:
        - {src: "{{ sherd_release_dir }}", dest: "{{ sherd_releases_dir }}/current"}
        - {src: "{{ sherd_releases_dir }}/current/bin/sherdd", dest: "{{ sherd_bin_dir }}/sherdd"}
        - {src: "{{ sherd_releases_dir }}/current/bin/sherd", dest: "{{ sherd_bin_dir }}/sherd"}
      loop_control:
        label: "{{ item.dest }}"
      register: sherd_links
