# Goes back to the old release, node by node, unless the upgrade is finished. First set sherd_version, sherd_tarball or
# sherd_build_dir back.
#
#   ansible-playbook rollback.yaml
- name: See that there is a way back
  hosts: "{{ groups['sherd'] | select('in', [via] if via is defined else groups['sherd']) | first }}"
  any_errors_fatal: true
  gather_facts: false
  tasks:
    - name: Ask how far the upgrade is
      ansible.builtin.import_role:
        name: sherd
        tasks_from: upgrade_status

    - name: Check that it is not finished
      ansible.builtin.assert:
        that: sherd_is_upgrading
        fail_msg: >-
          No upgrade is under way: a release that does not know this cluster's version would not start.
          Between releases of the same cluster version, deploy.yaml goes both ways.
        quiet: true

- name: Deploy the old release
  ansible.builtin.import_playbook: deploy.yaml
