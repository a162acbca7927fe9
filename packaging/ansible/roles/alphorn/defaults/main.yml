# The Debian package, on the machine that runs Ansible. Required.
alphorn_package: ""
# Whether an older package may replace a newer one.
alphorn_allow_downgrade: false

# The part of user ids after the colon. Required; it can never be changed.
alphorn_server_name: ""
# The first administrator, who is created only with a new server. Keep the password in Ansible Vault.
alphorn_admin_name: ""
alphorn_admin_password: ""

# The content of /etc/alphorn/alphorn.toml: see docs/reference/configuration.md.
alphorn_config: {}
# Whether --diff shows changes of that file, which can contain secrets.
alphorn_show_config_diff: false
# Files that the configuration refers to, such as certificates. They are copied to /etc/alphorn.
alphorn_files: []

# The hosts of this server: one, or three for a cluster. A cluster is created on the first one, which keeps its data.
alphorn_hosts: "{{ groups['alphorn'] }}"
# The address at which the other machines of a cluster reach this one. Required for clusters; it must not change.
alphorn_address: ""
# The number of the failed machine that this new one replaces: see `alphorn cluster status`.
alphorn_replaces: 0
# How long a machine waits until the cluster can spare it.
alphorn_restart_wait: 30m
