galaxy_info:
  role_name: alphorn
  namespace: alphorn
  author: Alphorn contributors
  description: Installs the Matrix homeserver Alphorn as a single server or a cluster of three
  license: Apache-2.0
  min_ansible_version: "2.14"
  platforms:
    - name: Debian
      versions: [bookworm]
dependencies: []
