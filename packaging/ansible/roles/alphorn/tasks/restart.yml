# A handler would forget the restart if the play failed before it.
- name: Find out whether the server runs, and whether it is older than its program or configuration
  ansible.builtin.shell: |
    [ "$(systemctl is-active alphorn)" = active ] || exit 0
    echo running
    started=$(systemctl show --value --timestamp=unix --property ExecMainStartTimestamp alphorn)
    for file in /usr/bin/alphorn /etc/alphorn/alphorn.toml {{ alphorn_files | map('basename') | map('quote') | join(' ') }}; do
      [ "$(cd /etc/alphorn && stat --format %Z "$file")" -le "${started#@}" ] 2>/dev/null || { echo outdated; break; }
    done
  register: alphorn_process
  changed_when: false
  check_mode: false

- name: Restart this machine's services when the cluster can spare them
  ansible.builtin.command:
    argv: [alphorn, upgrade, restart, --wait, "{{ alphorn_restart_wait }}"]
  register: alphorn_restart
  changed_when: true
  when:
    - alphorn_has_server and 'running' in alphorn_process.stdout_lines
    - >-
      'outdated' in alphorn_process.stdout_lines or alphorn_install is changed
      or alphorn_configuration is changed or alphorn_copied_files is changed
