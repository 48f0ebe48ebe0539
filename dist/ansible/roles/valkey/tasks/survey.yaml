- name: Check the variables
  ansible.builtin.assert:
    that: item.holds | bool
    fail_msg: "{{ item.otherwise }}"
    quiet: true
  loop_control: {label: "{{ item.about }}"}
  run_once: true
  vars:
    named: "{{ valkey_config | combine(valkey_sentinel_config, valkey_primary_config) | map('lower') | list }}"
    recovery_time: "{{ valkey_primary_config['recover-within-milliseconds'] | default(0) }}"
    needed: "{{ valkey_exactly_once_settings.server | combine(valkey_exactly_once_settings.primary) | list }}"
    switched_off: >-
      {{ valkey_config | combine(valkey_primary_config) | dict2items | selectattr('value', 'match', '(?i)(0|no|false)$')
         | map(attribute='key') | map('lower') | intersect(needed)
         + ([] if valkey_strict | bool else ['valkey_strict']) + ([] if valkey_front_port | int else ['valkey_front_port']) }}
    against_pair: >-
      {%- set found = [] if valkey_strict | bool else ['valkey_strict'] -%}
      {%- for key, value in valkey_config.items() if key | lower in valkey_pair_values -%}
      {%- set _ = found.extend([] if value | string | lower in valkey_pair_values[key | lower] else [key]) -%}
      {%- endfor -%}
      {{ found }}
  loop:
    - about: tie-breaker with shards
      holds: "{{ not valkey_pair | bool or valkey_shards | int == 1 and not valkey_cluster | bool }}"
      otherwise: valkey_tie_breaker works neither with valkey_shards nor with valkey_cluster. A shard needs three servers.
    - about: tie-breaker
      holds: "{{ not valkey_pair | bool or valkey_data_machines | length == 2 }}"
      otherwise: >-
        valkey_tie_breaker must leave exactly two machines with a server, and leaves {{ valkey_data_machines | length }}.
        Set it for one host of three.
    - about: settings of a pair
      holds: "{{ not valkey_pair | bool or against_pair | length == 0 }}"
      otherwise: These settings keep a server of a pair from going on alone, so remove them - {{ against_pair | join(', ') }}
    - about: exactly once
      holds: "{{ not valkey_exactly_once | bool or switched_off | length == 0 }}"
      otherwise: valkey_exactly_once needs what these settings switch off, so remove them - {{ switched_off | join(', ') }}
    - about: recovery time
      holds: "{{ recovery_time is match('(0|[5-9][0-9]{2}|[1-9][0-9]{3,})$') and recovery_time | int <= 3600000 }}"
      otherwise: recover-within-milliseconds must be a number from 500 to 3600000.
    - about: machines
      holds: "{{ valkey_machines | length >= 3 and ansible_play_hosts_all | difference(valkey_machines) | length == 0 }}"
      otherwise: The group {{ valkey_group }} must have three or more machines, and all hosts of the play.
    - about: shards
      holds: "{{ valkey_shards | int > 0 and valkey_machines | length % valkey_shards | int == 0 and valkey_machines | length >= 3 * valkey_shards | int }}"
      otherwise: valkey_shards must cut the group {{ valkey_group }} into equal parts of three or more machines.
    - about: cluster
      holds: "{{ valkey_strict | bool if valkey_cluster | bool else valkey_shards | int == 1 }}"
      otherwise: Several shards need valkey_cluster, and that needs valkey_strict.
    - about: move
      holds: "{{ not valkey_moves | bool or valkey_exactly_once | bool and not valkey_cluster | bool }}"
      otherwise: valkey_move_from needs valkey_exactly_once, and no valkey_cluster.
    - about: archive
      holds: "{{ not valkey_archive or valkey_strict | bool }}"
      otherwise: valkey_archive needs valkey_strict or valkey_exactly_once.
    - about: environment of the archive
      holds: "{{ valkey_archive_environment is mapping }}"
      otherwise: valkey_archive_environment must map the names of variables to their values.
    - about: passwords
      holds: "{{ valkey_password | default('', true) != '' and valkey_sentinel_password | default('', true) != '' }}"
      otherwise: valkey_password or valkey_sentinel_password is empty. The example inventory reads VALKEYCLI_AUTH.
    - about: packages
      holds: "{{ valkey_server_debs | length == 1 }}"
      otherwise: valkey_packages ({{ valkey_packages }}) must be a folder with the .deb files of one version; run make packages.
    - about: TLS
      holds: "{{ not valkey_tls | bool or '' not in [valkey_tls_ca, valkey_tls_cert, valkey_tls_key] }}"
      otherwise: valkey_tls needs valkey_tls_ca, valkey_tls_cert and valkey_tls_key.
    - about: point in time
      holds: "{{ valkey_point_in_time_seconds | int(-1) >= 0 }}"
      otherwise: valkey_point_in_time_seconds must be a number of seconds.
    - about: front port
      holds: "{{ valkey_front_port | int(-1) in range(65536) and valkey_front_port | int not in [valkey_port | int, valkey_sentinel_port | int] }}"
      otherwise: valkey_front_port must be 0, or a port other than valkey_port and valkey_sentinel_port.
    - about: directives
      holds: "{{ named | intersect(valkey_reserved) | length == 0 }}"
      otherwise: The role or the fleet sets these directives, so remove them - {{ named | intersect(valkey_reserved) | join(', ') }}

# The task that sends the secrets hides its errors, so this finds the likeliest first.
- name: Reach the machine
  ansible.builtin.ping:

- name: Send the role's program
  ansible.builtin.import_tasks: send.yaml
  vars:
    valkey_input:
      wanted: "{{ valkey_wanted }}"
      passwords: {server: "{{ valkey_password | string }}", sentinel: "{{ valkey_sentinel_password | string }}"}
    valkey_tls_variables: "{{ ['valkey_tls_ca', 'valkey_tls_cert', 'valkey_tls_key'] if valkey_tls | bool else [] }}"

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
