- name: Check the variables
  ansible.builtin.assert:
    quiet: true
    that:
      - alphorn_package | length > 0
      - alphorn_server_name | length > 0
      - alphorn_hosts | length in [1, 3] and inventory_hostname in alphorn_hosts
      - alphorn_hosts | length == 1 or alphorn_address | length > 0
      - alphorn_config.keys() | intersect(['data_dir', 'server_name']) | length == 0

- name: Check that the machines of a cluster are changed one at a time
  ansible.builtin.assert:
    quiet: true
    that: ansible_play_batch | intersect(alphorn_hosts) | length == 1
    fail_msg: "Add `serial: 1` to the play."

- name: Look for the program
  ansible.builtin.stat:
    path: /usr/bin/alphorn
    get_checksum: false
  register: alphorn_program

- name: Look for a server and a cluster on this machine
  ansible.builtin.command:
    argv: &alphorn_look
      - sh
      - -c
      - cd /var/lib/alphorn 2>/dev/null || exit 0; [ ! -s server_name ] || echo "name $(cat server_name)"; [ ! -e cluster/node.toml ] || echo member
  register: alphorn_own
  changed_when: false
  check_mode: false

# If one of them is unreachable, the play stops: it could have the cluster, and a second one must never be created.
- name: Look for a server and a cluster on the other machines
  ansible.builtin.command:
    argv: *alphorn_look
  delegate_to: "{{ item }}"
  loop: "{{ alphorn_hosts | reject('eq', inventory_hostname) }}"
  when: "'member' not in alphorn_own.stdout_lines"
  register: alphorn_others
  changed_when: false
  check_mode: false

- name: Decide what this machine does
  vars:
    alphorn_answers: "{{ alphorn_others.results | default([]) | selectattr('stdout_lines', 'defined') }}"
    alphorn_found: "{{ alphorn_answers | selectattr('stdout_lines', 'contains', 'member') | map(attribute='item') }}"
  ansible.builtin.set_fact:
    alphorn_has_server: "{{ alphorn_own.stdout | length > 0 }}"
    alphorn_is_member: "{{ 'member' in alphorn_own.stdout_lines }}"
    alphorn_members: "{{ alphorn_found }}"
    alphorn_other_servers: "{{ alphorn_answers | selectattr('stdout') | map(attribute='item') }}"
    alphorn_joins: "{{ alphorn_found | length > 0 or inventory_hostname != alphorn_hosts[0] }}"

- name: Check that no data would be put aside
  ansible.builtin.assert:
    quiet: true
    that: item.holds
    fail_msg: "{{ item.otherwise }}"
  loop_control:
    label: "{{ item.name }}"
  loop:
    - name: server name
      holds: "{{ not alphorn_has_server or ('name ' ~ alphorn_server_name) in alphorn_own.stdout_lines }}"
      otherwise: This machine has a server with another name than alphorn_server_name.
    - name: membership
      holds: "{{ not alphorn_is_member or alphorn_hosts | length == 3 }}"
      otherwise: This machine belongs to a cluster, so alphorn_hosts must list three hosts.
    - name: own server
      holds: "{{ alphorn_is_member or not alphorn_joins or not alphorn_has_server }}"
      otherwise: This machine has a server of its own, so it cannot join. Only the first host of a new cluster can have data.
    - name: other servers
      holds: "{{ alphorn_is_member or alphorn_joins or alphorn_other_servers | length == 0 }}"
      otherwise: Another host has a server. List that host first, so that the cluster is created there.
    - name: first host
      holds: "{{ alphorn_is_member or not alphorn_joins or alphorn_members | length > 0 or ansible_check_mode }}"
      otherwise: There is no cluster to join yet. Run the play for the first host before this one.
