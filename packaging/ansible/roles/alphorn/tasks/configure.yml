- name: Copy the files that the configuration refers to
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: /etc/alphorn/{{ item | basename }}
    owner: root
    group: alphorn
    mode: "0640"
  diff: false
  loop: "{{ alphorn_files }}"
  register: alphorn_copied_files

- name: Write the configuration, if the program accepts it
  ansible.builtin.template:
    src: alphorn.toml.j2
    dest: /etc/alphorn/alphorn.toml
    owner: root
    group: alphorn
    mode: "0640"
    validate: alphorn config check --config %s
  diff: "{{ ansible_diff_mode and alphorn_show_config_diff }}"
  register: alphorn_configuration
