valkey_stage: "{{ valkey_sent.stdout }}"
valkey_node: /usr/bin/python3 -B {{ valkey_stage }}/node.py
valkey_debs: /var/cache/valkey-ansible
valkey_server_debs: "{{ query('ansible.builtin.fileglob', valkey_packages ~ '/valkey-server_*.deb') }}"
valkey_debs_version: "{{ (valkey_server_debs | first | basename).split('_')[1] }}"
valkey_machines: "{{ groups[valkey_group] | default([]) }}"
valkey_tie_breakers: >-
  {%- set hosts = [] -%}
  {%- for host in valkey_machines if hostvars[host].valkey_tie_breaker | default(false) | bool -%}
  {%- set _ = hosts.append(host) -%}
  {%- endfor -%}
  {{ hosts }}
valkey_data_machines: "{{ valkey_machines | reject('in', valkey_tie_breakers) | list }}"
valkey_pair: "{{ valkey_tie_breakers | length > 0 }}"
valkey_addresses: >-
  {%- set addresses = {} -%}
  {%- for host in valkey_machines -%}
  {%- set _ = addresses.update({host: hostvars[host].valkey_address | default(hostvars[host].ansible_host) | default(host)}) -%}
  {%- endfor -%}
  {{ addresses }}
valkey_services: "{{ ['valkey-'] | product(valkey_found.services) | map('join') | list }}"
valkey_surveys: "{{ ansible_play_batch | map('extract', hostvars, 'valkey_found') | list }}"

# A primary is made only when every machine of the group was seen to have neither settings nor data.
valkey_blank: >-
  {{ valkey_machines | map('extract', hostvars) | selectattr('valkey_found', 'defined')
     | selectattr('valkey_found.blank') | map(attribute='inventory_hostname') | list }}
valkey_moves: "{{ valkey_move_from | default('', true) != '' }}"
# In a move, the old server is the primary, so all machines start alike.
valkey_founds: "{{ (inventory_hostname == valkey_data_machines[0] or valkey_moves | bool) and valkey_blank == valkey_machines }}"

valkey_front_applications: >-
  {%- set hosts = [] -%}
  {%- for host in groups.valkey_applications | default([]) if hostvars[host].valkey_front_port | default('') | string != '0' -%}
  {%- set _ = hosts.append(host) -%}
  {%- endfor -%}
  {{ hosts }}
# A playbook sets valkey_balances_last if it runs tasks/balance.yaml after the applications' machines.
valkey_balance_waits: >-
  {{ valkey_balances_last | default(false) | bool and valkey_shards | int > 1 and valkey_front_applications | length > 0 }}

# A new server takes the settings that were changed at run time from the primary, or else from a replica.
valkey_example: >-
  {{ valkey_machines | map('extract', hostvars) | selectattr('valkey_found', 'defined') | map(attribute='valkey_found')
     | rejectattr('new') | selectattr('services', 'contains', 'server') | sort(attribute='replica')
     | map(attribute='example') | first | default({}) }}

valkey_point_in_time_settings:
  aof-timestamp-enabled: true
  aof-keep-replaced-seconds: "{{ valkey_point_in_time_seconds }}"

valkey_tls_settings:
  port: 0
  tls-ca-cert-file: /etc/valkey/tls/ca.crt
  tls-cert-file: /etc/valkey/tls/node.crt
  tls-key-file: /etc/valkey/tls/node.key
  tls-replication: true
  tls-auth-clients: optional

valkey_server_settings:
  port: "{{ valkey_port }}"
  appendonly: true
  shutdown-on-sigterm: failover
  min-sync-replicas: "{{ 1 if valkey_strict | bool else 0 }}"
  # Outside strict mode, this stops a cut-off primary two seconds before the sentinels find it down.
  min-replicas-to-write: "{{ 0 if valkey_strict | bool else 1 }}"
  min-replicas-max-lag: 3
  loadmodule: "{{ valkey_modules }}"

# The only values that valkey_config may give these directives in a pair.
valkey_pair_values:
  sync-serve-alone: ["yes", "true"]
  appendonly: ["yes", "true"]
  min-sync-replicas: ["1"]
  min-replicas-to-write: ["0"]
  min-slaves-to-write: ["0"]

valkey_primary_settings:
  down-after-milliseconds: 5000
  failover-timeout: 60000

# A test holds these to configs/exactly-once.
valkey_exactly_once_settings:
  server:
    appendonly: "yes"
    min-sync-replicas: 1
  primary:
    recover-within-milliseconds: 1500

valkey_primary_wanted: >-
  {{ valkey_primary_settings
     | combine(valkey_exactly_once_settings.primary if valkey_exactly_once | bool else {})
     | combine(valkey_primary_config) }}

# The input of files/node.py.
valkey_wanted:
  host: "{{ inventory_hostname }}"
  addresses: "{{ valkey_addresses }}"
  ssh_only: >-
    {{ valkey_machines | map('extract', hostvars) | rejectattr('valkey_address', 'defined')
       | map(attribute='inventory_hostname') | list }}
  reserved: "{{ valkey_reserved }}"
  archive:
    place: "{{ valkey_archive }}"
    environment: "{{ valkey_archive_environment }}"
    instance: "{{ valkey_archive_instance_credentials | bool }}"
    recipient: "{{ valkey_archive_recipient }}"
    keep: "{{ valkey_archive_keep }}"
    options: "{{ valkey_archive_options }}"
  backup:
    schedule: "{{ valkey_backup_schedule }}"
    folder: "{{ valkey_backup_folder }}"
    keep: "{{ valkey_backup_keep }}"
    command: "{{ valkey_backup_command }}"
  name: "{{ valkey_primary_name }}"
  machines: "{{ valkey_machines }}"
  tie_breakers: "{{ valkey_tie_breakers }}"
  shards: "{{ valkey_shards }}"
  cluster: "{{ valkey_cluster | bool }}"
  shards_confirm: "{{ valkey_shards_confirm | bool }}"
  ports: {server: "{{ valkey_port }}", sentinel: "{{ valkey_sentinel_port }}"}
  front: {port: "{{ valkey_front_port }}", options: "{{ valkey_front_options }}"}
  exactly_once: "{{ valkey_exactly_once | bool }}"
  tls: "{{ valkey_tls | bool }}"
  move_from: "{{ valkey_move_from }}"
  move_force: "{{ valkey_move_force | bool }}"
  stop_all: "{{ valkey_stop_all | bool }}"
  allow_downgrade: "{{ valkey_allow_downgrade | bool }}"
  wait_seconds: "{{ valkey_wait_seconds }}"
  packages: "{{ valkey_debs }}"
  version: "{{ valkey_debs_version }}"
  server: >-
    {{ valkey_server_settings
       | combine(valkey_exactly_once_settings.server if valkey_exactly_once | bool else {})
       | combine({'sync-serve-alone': true} if valkey_pair | bool else {})
       | combine({'replicate-acl': true} if valkey_replicate_acl | bool else {})
       | combine(valkey_tls_settings | combine({'tls-port': valkey_port}) if valkey_tls | bool else {})
       | combine(valkey_point_in_time_settings if valkey_point_in_time_seconds | int > 0 else {})
       | combine(valkey_config) }}
  sentinel: >-
    {{ {'port': valkey_sentinel_port}
       | combine(valkey_tls_settings | combine({'tls-port': valkey_sentinel_port}) if valkey_tls | bool else {})
       | combine(valkey_sentinel_config) }}
  primary: "{{ valkey_primary_wanted }}"

# The input of files/application.py.
valkey_application:
  host: "{{ inventory_hostname }}"
  addresses: "{{ valkey_addresses }}"
  sentinel_port: "{{ valkey_sentinel_port }}"
  sentinels: "{{ valkey_access.sentinels | default('') }}"
  rotated_from: "{{ valkey_access.rotated_from | default('') }}"
  name: "{{ valkey_primary_name }}"
  primary: "{{ valkey_primary_wanted }}"
  cluster: "{{ valkey_cluster | bool }}"
  shards: "{{ valkey_shards }}"
  port: "{{ valkey_front_port }}"
  options: "{{ valkey_front_options }}"
  before: "{{ valkey_front_before }}"
  tls: "{{ valkey_tls | bool }}"
  allow_downgrade: "{{ valkey_allow_downgrade | bool }}"
  packages: "{{ valkey_debs }}"
  version: "{{ valkey_debs_version }}"
valkey_application_step: /usr/bin/python3 -B {{ valkey_stage }}/application.py
valkey_front_found: "{{ valkey_front_survey.stdout | from_json }}"
valkey_first: "{{ groups[valkey_group][0] }}"
# It is empty if --limit has left the fleet's machines out.
valkey_access: >-
  {{ valkey_machines | map('extract', hostvars) | selectattr('valkey_told.stdout', 'defined')
     | map(attribute='valkey_told.stdout') | first | default('{}') | from_json }}

# Directives that the role or the fleet keeps.
valkey_reserved: [
  port, tls-port, loadmodule, include, daemonize, supervised, cluster-enabled, dir, dbfilename, appenddirname,
  appendfilename, replicaof, slaveof, requirepass, primaryauth, masterauth, primaryuser, masteruser, user, aclfile,
  monitor, auth-pass, auth-user, sentinel myid, sentinel sentinel-pass, sentinel sentinel-user,
]
