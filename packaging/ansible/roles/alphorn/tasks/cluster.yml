- name: Report what check mode cannot try
  ansible.builtin.debug:
    msg: This machine would {{ 'join' if alphorn_joins else 'create' }} the cluster.
  changed_when: true
  when: ansible_check_mode

- name: Create or join
  when: not ansible_check_mode
  block:
    # The results and the arguments of these commands contain tokens.
    - name: Create the cluster
      ansible.builtin.command:
        argv: [alphorn, cluster, create, --address, "{{ alphorn_address }}"]
      register: alphorn_create
      changed_when: true
      failed_when: false
      no_log: true
      when: not alphorn_joins

    - name: Get a token from a machine of the cluster
      ansible.builtin.command: alphorn cluster {{ 'replace %d' % (alphorn_replaces | int) if alphorn_replaces | int else 'token' }} --json
      delegate_to: "{{ alphorn_members | first | default(inventory_hostname) }}"
      register: alphorn_token
      changed_when: true
      failed_when: false
      no_log: true
      when: alphorn_joins

    - name: Join the cluster
      vars:
        alphorn_offer: "{{ alphorn_token.stdout | from_json }}"
      ansible.builtin.command:
        argv: [alphorn, cluster, join, "{{ alphorn_offer.address }}", --token, "{{ alphorn_offer.token }}", --address, "{{ alphorn_address }}"]
      register: alphorn_join
      changed_when: true
      failed_when: false
      no_log: true
      when: alphorn_joins and alphorn_token.rc == 0

    - name: Report why a command failed
      vars:
        alphorn_failures: "{{ [alphorn_create, alphorn_token, alphorn_join] | selectattr('rc', 'defined') | selectattr('rc') }}"
      ansible.builtin.fail:
        msg: "{{ alphorn_failures | map(attribute='stderr') | join }}"
      when: alphorn_failures | length > 0
