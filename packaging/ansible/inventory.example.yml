# One host is a single server, three are a cluster.
alphorn:
  hosts:
    chat1.example.org: { alphorn_address: 10.20.0.11 }
    chat2.example.org: { alphorn_address: 10.20.0.12 }
    chat3.example.org: { alphorn_address: 10.20.0.13 }
  vars:
    alphorn_package: alphorn_1.3.0_amd64.deb
    alphorn_server_name: example.org
    alphorn_admin_name: anna
    alphorn_admin_password: "{{ vault_alphorn_admin_password }}"
    alphorn_config:
      public_base_url: https://chat.example.org
      cluster:
        node_url: "https://{{ inventory_hostname }}:8448"
      metrics:
        allowed_networks: [10.20.0.0/24]
