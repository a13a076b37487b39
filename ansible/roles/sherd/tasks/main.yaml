# Brings a node to what the inventory says, without restarting it: a node that runs goes on with what it was
# started with until tasks/restart.yaml has its turn, one node at a time. Every step may be repeated.
- name: Check the inventory and the host
  ansible.builtin.import_tasks: check.yaml
  tags: [always]

- name: Install packages and binaries
  ansible.builtin.import_tasks: install.yaml
  tags: [install]

- name: Write the configuration
  ansible.builtin.import_tasks: configure.yaml
  tags: [configure]

- name: Close the ports to strangers
  ansible.builtin.import_tasks: firewall.yaml
  tags: [firewall]

- name: Run the service
  ansible.builtin.import_tasks: service.yaml
  tags: [service]
