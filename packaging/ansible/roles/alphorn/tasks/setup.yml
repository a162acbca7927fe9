- name: Check the first administrator
  ansible.builtin.assert:
    quiet: true
    that:
      - alphorn_admin_name | length > 0
      - alphorn_admin_password | length > 0

- name: Stop a server that waits for its setup
  ansible.builtin.systemd:
    name: alphorn
    state: stopped

- name: Create the server and its first administrator
  ansible.builtin.command:
    argv: [alphorn, setup, --server-name, "{{ alphorn_server_name }}", --admin, "{{ alphorn_admin_name }}", --password-stdin]
    stdin: "{{ alphorn_admin_password }}"
  register: alphorn_setup
  changed_when: true
  failed_when: false
  # The result contains an invitation link.
  no_log: true

- name: Report why the setup failed
  ansible.builtin.fail:
    msg: "{{ alphorn_setup.stderr }}"
  when: not ansible_check_mode and alphorn_setup.rc != 0
