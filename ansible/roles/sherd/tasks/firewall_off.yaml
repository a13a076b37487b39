- name: Take the rules from nftables.service
  ansible.builtin.file:
    path: /etc/systemd/system/nftables.service.d/sherd.conf
    state: absent

- name: Find the rules
  ansible.builtin.stat:
    path: "{{ sherd_config_dir }}/firewall.nft"
    get_checksum: false
  register: sherd_rules

# It empties the table when it is there and makes it when it is not, so that neither is an error.
- name: Drop the table of the rules
  ansible.builtin.command:
    argv: [/usr/sbin/nft, "add table inet sherd; delete table inet sherd"]
  when: sherd_rules.stat.exists
  changed_when: true

- name: Remove the rules
  ansible.builtin.file:
    path: "{{ sherd_config_dir }}/firewall.nft"
    state: absent
