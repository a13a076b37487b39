# Now, since the rules must load at boot, before names can be resolved.
- name: Resolve the host names that the firewall rules need
  ansible.builtin.command:
    argv: [getent, ahosts, "{{ item }}"]
  loop: "{{ (sherd_member_hosts + sherd_admin_networks + sherd_sql_networks + sherd_other_site) | sherd_of_family(0) }}"
  register: sherd_lookups
  changed_when: false
  check_mode: false
  when: sherd_firewall | bool

- name: Write the firewall rules
  ansible.builtin.template:
    src: firewall.nft.j2
    dest: "{{ sherd_config_dir }}/firewall.nft"
    owner: root
    group: root
    mode: "0644"
    validate: /usr/sbin/nft --check --file %s
  when: sherd_firewall | bool

- name: Read the configuration that the node runs with
  sherd_previous:
    action: compare
  register: sherd_running

# The role has no handlers: after an interrupted play, the next one would find the files unchanged and never run them.
- name: Apply the firewall rules
  ansible.builtin.command:
    argv: [/usr/sbin/nft, --file, "{{ sherd_config_dir }}/firewall.nft"]
  changed_when: false
  when:
    - sherd_firewall | bool
    # Rules for other ports would expose those that are still in use. The unit loads them at the restart.
    - (sherd_running.config | from_yaml or sherd_config).ports == sherd_config.ports

# nftables.service, where it is used, begins by forgetting all rules.
- name: Make the folder for what is added to nftables.service
  ansible.builtin.file:
    path: /etc/systemd/system/nftables.service.d
    state: directory
    owner: root
    group: root
    mode: "0755"
  when: sherd_firewall | bool

- name: Add the rules to nftables.service
  ansible.builtin.template:
    src: nftables.service.j2
    dest: /etc/systemd/system/nftables.service.d/sherd.conf
    owner: root
    group: root
    mode: "0644"
  when: sherd_firewall | bool

- name: Take the firewall rules away
  ansible.builtin.include_tasks: firewall_off.yaml
  when: not sherd_firewall | bool

- name: Read the units again
  ansible.builtin.systemd:
    daemon_reload: true
