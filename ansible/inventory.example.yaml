# A cluster of three nodes. Copy to inventory.yaml and adapt; README.md tells of each variable, and
# roles/sherd/defaults/main.yaml has all of them with their defaults.
sherd:
  hosts:
    db1:
      ansible_host: 10.0.0.11              # where ssh reaches it; also the address that the other nodes use
      sherd_node: 1                        # never used for another node again
      sherd_locality: region=eu,zone=a     # replicas are spread over these
    db2:
      ansible_host: 10.0.0.12
      sherd_node: 2
      sherd_locality: region=eu,zone=b
    db3:
      ansible_host: 10.0.0.13
      sherd_node: 3
      sherd_locality: region=eu,zone=c
    # A fourth one, added later by add-node.yaml:
    # db4:
    #   ansible_host: 10.0.0.14
    #   sherd_node: 4
    #   sherd_locality: region=eu,zone=a
    #   sherd_joins: true                  # it was not there when the cluster was formed
    #   sherd_roles: [shard, router]       # default: metadata, shard, router
  vars:
    ansible_user: admin                    # may log in by ssh key and use sudo
    ansible_become: true
    sherd_cluster: example
    sherd_postgres_version: 15             # what clients see: 15, 17 or 18
    # The password of the superuser sherd. Keep it encrypted: ansible-vault encrypt_string --name sherd_password
    sherd_password: "{{ lookup('ansible.builtin.env', 'SHERD_PASSWORD') }}"
    # The folder that "sherd cert create-ca" and "sherd cert create-client sherd" have filled.
    sherd_certs: "{{ lookup('ansible.builtin.env', 'HOME') }}/sherd-certs"
    # The bearer token that Prometheus must send. If it is empty, /metrics asks for none.
    sherd_metrics_token: "{{ lookup('ansible.builtin.env', 'SHERD_METRICS_TOKEN') }}"
    # Who may reach the SQL port, and who administration, metrics and the gRPC clients' port, beside the nodes.
    sherd_sql_networks: [10.0.0.0/16]
    sherd_admin_networks: [10.0.9.5]
    # Any key of config/sherd.yaml.
    sherd_settings:
      storage: {cache_mb: 512, write_buffer_mb: 64}
      sql: {connections_max: 2000}
# Optional: the hosts on which balancer.yaml sets up HAProxy.
sherd_balancers:
  hosts:
    # lb1: {ansible_host: 10.0.9.5, ansible_user: admin, ansible_become: true, sherd_locality: "region=eu,zone=a"}
