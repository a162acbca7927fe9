- name: Create the folder for the package
  ansible.builtin.file:
    path: /var/cache/alphorn
    state: directory
    mode: "0755"

- name: Copy the package
  ansible.builtin.copy:
    src: "{{ alphorn_package }}"
    dest: /var/cache/alphorn/alphorn.deb
    mode: "0644"
  diff: false
  register: alphorn_copy

- name: Report the installation of a package that check mode has not copied
  ansible.builtin.debug:
    msg: "{{ alphorn_package | basename }} would be installed, and a running server would be restarted."
  changed_when: true
  when: ansible_check_mode and alphorn_copy is changed

- name: Install the package without starting or restarting anything
  ansible.builtin.apt:
    deb: /var/cache/alphorn/alphorn.deb
    allow_downgrade: "{{ alphorn_allow_downgrade }}"
    policy_rc_d: 101
  register: alphorn_install
  when: not (ansible_check_mode and alphorn_copy is changed)
