# One measurement. It is included for each, so that all generators begin it together.
- name: Run {{ item.title }}
  ansible.builtin.command:
    argv: "{{ scale_drive + [item.load, item.cluster, scale_address, scale_nodes | length, scale_loops] }}"
  delegate_to: "{{ scale_generator }}"
  register: scale_done
  changed_when: true

- name: Keep the result
  ansible.builtin.set_fact:
    scale_results: "{{ scale_results + [scale_done.stdout | from_json | combine(item, {'node': inventory_hostname, 'generator': scale_generator})] }}"
