# The authority's key stays on the machine that runs ansible. The superuser's certificate is for root's checks.
- name: Make the node's certificate, unless it has one
  ansible.builtin.command:
    argv: "{{ [sherd_build_dir ~ '/sherd', 'cert', 'create-node', '--dir', sherd_certs, sherd_node | string, sherd_host]
      + sherd_cert_names }}"
    creates: "{{ sherd_certs }}/node.{{ sherd_node }}.crt"
  delegate_to: localhost
  become: false
  register: sherd_made_cert

- name: Make the folder of the certificates
  ansible.builtin.file:
    path: "{{ sherd_node_certs }}"
    state: directory
    owner: root
    group: sherd
    mode: "0750"

- name: Copy the certificates
  ansible.builtin.copy:
    src: "{{ sherd_certs }}/{{ item }}"
    dest: "{{ sherd_node_certs }}/{{ item }}"
    owner: root
    group: "{{ 'root' if item is match('client') else 'sherd' }}"
    mode: "0640"
  diff: false
  loop: "{{ sherd_node_cert_files + ['client.sherd.crt', 'client.sherd.key'] }}"
  when: not (ansible_check_mode and sherd_made_cert is changed and item is match('node'))
  register: sherd_wrote_certs

- name: Copy the authority of the other site
  ansible.builtin.copy:
    src: "{{ sherd_other_site_ca }}"
    dest: "{{ sherd_node_certs }}/other-site.crt"
    owner: root
    group: sherd
    mode: "0640"
  when: sherd_other_site | length > 0
