- name: Write the unit of the service
  ansible.builtin.template:
    src: sherd.service.j2
    dest: /etc/systemd/system/sherd.service
    owner: root
    group: root
    mode: "0644"
  register: sherd_wrote_unit

- name: Start the service, now and with the host
  ansible.builtin.systemd:
    name: sherd.service
    enabled: true
    state: started
    daemon_reload: true
  when: not (ansible_check_mode and sherd_wrote_unit is changed) # The unit may not exist yet.

# Only now that the unit no longer names them. In PATH they would hide those of the packages.
- name: Remove binaries that were copied before the packages came
  ansible.builtin.file:
    path: /usr/local/bin/{{ item }}
    state: absent
  loop: [sherdd, sherd]
  when: sherd_version | length > 0 and sherd_bin_dir == '/usr/bin'
