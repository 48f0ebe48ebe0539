- name: Check the variables
  ansible.builtin.assert:
    that: item.holds | bool
    fail_msg: "{{ item.otherwise }}"
    quiet: true
  loop_control: {label: "{{ item.about }}"}
  run_once: true
  vars:
    named: "{{ valkey_config | combine(valkey_sentinel_config, valkey_primary_config) | map('lower') | list }}"
  loop:
    - about: machines
      holds: "{{ valkey_machines | length >= 3 and ansible_play_hosts_all | difference(valkey_machines) | length == 0 }}"
      otherwise: The group {{ valkey_group }} must have three or more machines, and all hosts of the play.
    - about: passwords
      holds: "{{ valkey_password | default('', true) != '' and valkey_sentinel_password | default('', true) != '' }}"
      otherwise: valkey_password or valkey_sentinel_password is empty. The example inventory reads VALKEYCLI_AUTH.
    - about: packages
      holds: "{{ valkey_server_debs | length == 1 }}"
      otherwise: valkey_packages ({{ valkey_packages }}) must be a folder with the .deb files of one version; run make packages.
    - about: TLS
      holds: "{{ not valkey_tls | bool or '' not in [valkey_tls_ca, valkey_tls_cert, valkey_tls_key] }}"
      otherwise: valkey_tls needs valkey_tls_ca, valkey_tls_cert and valkey_tls_key.
    - about: directives
      holds: "{{ named | intersect(valkey_reserved) | length == 0 }}"
      otherwise: The role or the fleet sets these directives, so remove them - {{ named | intersect(valkey_reserved) | join(', ') }}

# One task in place of a copy for each file saves a dozen round trips. On standard input, the passwords are in
# no command line, and later tasks need not hide their results.
- name: Send the role's program and the variables
  ansible.builtin.command:
    argv: [/usr/bin/python3, -c, "{{ lookup('ansible.builtin.file', 'unpack.py') }}", "{{ valkey_stage }}"]
    stdin: "{{ {'program': program, 'variables': {'wanted': valkey_wanted, 'passwords': passwords}} | to_json }}"
  vars:
    sources: [node.py, conffile.py, fleet.py]
    program: "{{ dict(sources | zip(query('ansible.builtin.file', *sources))) }}"
    passwords: {server: "{{ valkey_password | string }}", sentinel: "{{ valkey_sentinel_password | string }}"}
  no_log: true
  check_mode: false
  changed_when: false

- name: Compare the machine with the variables
  ansible.builtin.command: "{{ valkey_node }} survey"
  register: valkey_survey
  check_mode: false
  changed_when: false

- name: Note what was found
  ansible.builtin.set_fact:
    valkey_found: "{{ valkey_survey.stdout | from_json }}"

- name: Warn
  ansible.builtin.debug:
    msg: "{{ valkey_found.warnings }}"
  when: valkey_found.warnings | length > 0
