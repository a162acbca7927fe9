# Installs, configures and upgrades Alphorn, on one machine after the other. See docs/install/ansible.md.
- name: Alphorn
  hosts: alphorn
  become: true
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  roles:
    - alphorn
