# The front ports on the applications' machines. One that fails holds no other back.
- name: Check the variables
  ansible.builtin.assert:
    that: item.holds | bool
    fail_msg: "{{ item.otherwise }}"
    quiet: true
  loop_control: {label: "{{ item.about }}"}
  loop:
    - about: front port
      holds: "{{ valkey_front_port == '' or valkey_front_port | int(-1) in range(65536) }}"
      otherwise: valkey_front_port must be a port, or 0.
    - about: password
      holds: "{{ valkey_sentinel_password | default('', true) != '' }}"
      otherwise: valkey_password or valkey_sentinel_password is empty. The example inventory reads VALKEYCLI_AUTH.
    - about: packages
      holds: "{{ valkey_server_debs | length == 1 }}"
      otherwise: valkey_packages ({{ valkey_packages }}) must be a folder with the .deb files of one version; run make packages.
    - about: TLS
      holds: "{{ (valkey_front_tls_cert == '') == (valkey_front_tls_key == '') }}"
      otherwise: valkey_front_tls_cert and valkey_front_tls_key need each other.

- name: Reach the machine
  ansible.builtin.ping:
  register: valkey_reached
  ignore_unreachable: true

- name: Say that it is left behind
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} is out of reach, so its front port stays as it was. No other machine has waited for it.
      Run the playbook again when it is back, and finish no change of the password before that.
  when: valkey_reached is unreachable

- name: Send the role's program
  ansible.builtin.import_tasks: send.yaml
  vars:
    valkey_input:
      wanted: "{{ valkey_application }}"
      passwords: {sentinel: "{{ valkey_access.password | default(valkey_sentinel_password) | string }}"}
    valkey_tls_variables: >-
      {{ ['valkey_tls_ca', 'valkey_front_tls_cert', 'valkey_front_tls_key'] if valkey_tls | bool and valkey_front_tls_cert else [] }}

- name: Compare the machine with the variables
  ansible.builtin.command: "{{ valkey_application_step }} survey"
  register: valkey_front_survey
  check_mode: false
  changed_when: false

- name: Warn
  ansible.builtin.debug:
    msg: "{{ valkey_front_found.warnings }}"
  when: valkey_front_found.warnings | length > 0

- name: Say what is to change
  ansible.builtin.debug:
    msg: "{{ valkey_front_found.changes }}"
  changed_when: ansible_check_mode
  when: valkey_front_found.changes | length > 0

- name: Bring the packages
  ansible.builtin.include_tasks: packages.yaml
  vars: {valkey_package_names: [valkey-tools, valkey-sentinel]}
  when: valkey_front_found.outdated and not ansible_check_mode

- name: Start, change or remove the front port
  ansible.builtin.command: "{{ valkey_application_step }} apply"
  when: valkey_front_found.changes | length > 0 and not ansible_check_mode

- name: Remove the role's working files
  ansible.builtin.file: {path: "{{ valkey_stage }}", state: absent}
  check_mode: false
  changed_when: false
