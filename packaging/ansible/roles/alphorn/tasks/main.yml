- name: Check the variables and the machine
  ansible.builtin.import_tasks: inspect.yml

- name: Install the package
  ansible.builtin.import_tasks: install.yml

# In check mode, a machine without the package has neither the group nor the program that the other tasks need.
- name: Configure and start
  when: alphorn_program.stat.exists or not ansible_check_mode
  block:
    - name: Write the configuration
      ansible.builtin.import_tasks: configure.yml

    - name: Restart a running server after changes
      ansible.builtin.import_tasks: restart.yml

    - name: Set up a new server
      ansible.builtin.import_tasks: setup.yml
      when: not alphorn_has_server and not alphorn_joins

    - name: Create or join the cluster
      ansible.builtin.import_tasks: cluster.yml
      when: alphorn_hosts | length == 3 and not alphorn_is_member

    - name: Start the services
      ansible.builtin.systemd:
        name: "{{ item }}"
        state: started
        enabled: true
      loop: "{{ ['alphorn-log', 'alphorn'] if alphorn_hosts | length == 3 else ['alphorn'] }}"

    - name: Wait until any machine can fail, before the next one is changed
      ansible.builtin.command: alphorn cluster status --json
      register: alphorn_status
      changed_when: false
      until: >-
        alphorn_status.rc == 0 and ((alphorn_status.stdout | from_json).any_machine_can_fail
        or (alphorn_status.stdout | from_json).machines | length < 3)
      retries: 120
      delay: 5
      when: alphorn_hosts | length == 3 and (alphorn_restart is changed or not alphorn_is_member)
