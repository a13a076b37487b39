galaxy_info:
  author: the sherd project
  description: A node of a sherd cluster
  license: see the project
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [all]
dependencies: []
