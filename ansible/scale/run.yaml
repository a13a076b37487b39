# The scaling benchmark on the hosts. scripts/scale.py runs it, gives it the variable `scale`, and then runs clean.yaml.
#
# It uses no task of the role, because those manage sherd.service, and no variable that names a cluster's files, ports or
# secrets. All that it makes on a host is the directory scale.dir and transient units whose names begin with scale.name.
- name: Measure how sherd scales
  hosts: "{{ query('inventory_hostnames', scale.nodes) + query('inventory_hostnames', scale.generators) if scale is defined else '!all' }}"
  strategy: linear
  any_errors_fatal: true
  become: true
  gather_facts: true
  gather_subset: ["!all", processor_count]
  vars:
    scale_nodes: "{{ query('inventory_hostnames', scale.nodes) }}"
    scale_generators: "{{ query('inventory_hostnames', scale.generators) }}"
    scale_facts: "{{ scale_nodes | map('extract', hostvars, 'ansible_facts') | list }}"
    scale_loops: "{{ scale.loops or (scale_facts | map(attribute='processor_nproc') | list + [64]) | min }}"
    scale_drive: [/usr/bin/python3, "{{ scale.dir }}/drive.py"]
  tasks:
    - name: Check the choice of hosts
      ansible.builtin.assert:
        that:
          - (scale_nodes + scale_generators) | difference(ansible_play_hosts) | length == 0
          - 0 < scale_generators | length <= scale_nodes | length
          - scale_loops | int > 1
        fail_msg: >-
          The benchmark needs nodes with at least two cores, and from one load generator to as many as nodes.
          --limit must not exclude any of them. Nodes: {{ scale_nodes }}. Generators: {{ scale_generators }}.
        quiet: true

    # As facts, these stay those of the node in a task that is delegated to its generator.
    - name: Give each node its number, its address and its generator
      ansible.builtin.set_fact:
        scale_number: "{{ scale_nodes.index(inventory_hostname) + 1 }}"
        scale_address: "{{ sherd_host | default(ansible_host | default(inventory_hostname)) }}"
        scale_generator: "{{ scale_generators[scale_nodes.index(inventory_hostname) % scale_generators | length] }}"
        scale_results: []
      when: inventory_hostname in scale_nodes

    - name: Look for a node of another cluster
      ansible.builtin.shell: grep -qsx sherdd /proc/[0-9]*/comm || systemctl --quiet is-enabled sherd.service # noqa: command-instead-of-module
      register: scale_search
      changed_when: false
      failed_when: false

    - name: Refuse a host that has one
      ansible.builtin.assert:
        that: scale_search.rc != 0
        fail_msg: >-
          {{ inventory_hostname }} runs sherdd or has sherd.service enabled, and the benchmark would take all of its cores.
          Choose other hosts. Nothing has been changed.
        quiet: true

    - name: Make the certificates of the nodes
      ansible.builtin.command:
        argv: ["{{ scale.stage }}/bin/sherd", cert, create-node, --dir, "{{ scale.stage }}/certs", "{{ scale_number }}", "{{ scale_address }}"]
        creates: "{{ scale.stage }}/certs/node.{{ scale_number }}.crt"
      vars:
        ansible_become: false
      delegate_to: localhost
      when: inventory_hostname in scale_nodes

    - name: Pack the files for the hosts
      ansible.builtin.command: # noqa: command-instead-of-module (ansible-core has no module that packs)
        argv: [tar, --create, --dereference, --exclude=ca.key, --file, "{{ scale.stage }}.tar", --directory, "{{ scale.stage }}", .]
        creates: "{{ scale.stage }}.tar"
      vars:
        ansible_become: false
      delegate_to: localhost
      when: inventory_hostname == scale_nodes[0]

    # The servers are bound to this unit. Stopping it ends them and then deletes the directory.
    - name: Start the unit that cleans up, at the latest after the time limit
      ansible.builtin.command:
        argv:
          - systemd-run
          - --collect
          - --unit={{ scale.name }}
          - --property=ExecStopPost=/bin/rm -rf --one-file-system {{ scale.dir }}
          - /bin/sh
          - -c
          - sleep {{ scale.limit_s }}; systemctl stop {{ scale.name }}
      changed_when: true

    - name: Make the directory
      ansible.builtin.file:
        path: "{{ scale.dir }}"
        state: directory
        mode: "0755"

    - name: Copy the programs, their libraries and the certificates
      ansible.builtin.unarchive:
        src: "{{ scale.stage }}.tar"
        dest: "{{ scale.dir }}"
        extra_opts: [--no-same-owner]

    - name: Start both clusters
      when: inventory_hostname in scale_nodes
      block:
        - name: Give the servers their key and a directory for data
          ansible.builtin.file:
            path: "{{ scale.dir }}/{{ item.key }}"
            state: "{{ item.value }}"
            owner: nobody
            mode: u=rwX,go=
          loop: "{{ {'certs/node.' ~ scale_number ~ '.key': 'file', 'data': 'directory'} | dict2items }}"

        - name: Write the configurations
          ansible.builtin.template:
            src: sherd.yaml.j2
            dest: "{{ scale.dir }}/{{ item }}.yaml"
            mode: "0644"
            validate: env LD_LIBRARY_PATH={{ scale.dir }}/lib {{ scale.dir }}/bin/sherdd --check-config %s
          loop: [one, all]

        - name: Start the servers
          ansible.builtin.command:
            argv:
              - systemd-run
              - --collect
              - --unit={{ scale.name }}-{{ item }}
              - --uid=nobody
              - --setenv=LD_LIBRARY_PATH={{ scale.dir }}/lib
              - --property=BindsTo={{ scale.name }}.service
              - --property=After={{ scale.name }}.service
              - --property=KillSignal=SIGKILL
              - --property=LimitNOFILE=524288
              - --property=NoNewPrivileges=true
              - --property=ProtectSystem=strict
              - --property=ReadWritePaths={{ scale.dir }}/data
              - "{{ scale.dir }}/bin/sherdd"
              - --config
              - "{{ scale.dir }}/{{ item }}.yaml"
          loop: [one, all]
          changed_when: true

        - name: Create the tables, and wait until their shards are spread
          ansible.builtin.command:
            argv: "{{ scale_drive + ['prepare', item, scale_address, scale_nodes | length, scale_loops] }}"
          loop: [one, all]
          changed_when: true
          when: inventory_hostname == scale_nodes[0]

    - name: Measure
      ansible.builtin.include_tasks: measure.yaml
      loop: "{{ scale.runs }}"
      loop_control:
        label: "{{ item.title }}"
      when: inventory_hostname in scale_nodes

    - name: Hand the results to scripts/scale.py
      ansible.builtin.copy:
        content: "{{ scale_nodes | map('extract', hostvars, 'scale_results') | flatten | to_json }}"
        dest: "{{ scale.results }}"
        mode: "0600"
      vars:
        ansible_become: false
      delegate_to: localhost
      when: inventory_hostname == scale_nodes[0]
