# The variables of an application's machine, which is a host of the group valkey_applications.

# The front port on 127.0.0.1. Empty means 6400, or the port of one that was set up by hand. 0 removes it.
# Each further shard takes the next port.
valkey_front_port: ""
# More options of valkey-sentinel front, such as "--http-port 8400".
valkey_front_options: ""
# The application's services, such as [sidekiq, docker]. They start after the front port, and stop before it.
valkey_front_before: []
# With valkey_tls: files on the control machine. The certificate is for 127.0.0.1, with serverAuth and clientAuth.
valkey_front_tls_cert: ""
valkey_front_tls_key: ""

# The rest is as on the fleet's first machine, and main.yaml explains it.
valkey_group: valkey
valkey_packages: "{{ hostvars[valkey_first].valkey_packages | default('') }}"
valkey_allow_downgrade: "{{ hostvars[valkey_first].valkey_allow_downgrade | default(false) }}"
valkey_password: "{{ hostvars[valkey_first].valkey_password | default('') }}"
valkey_sentinel_password: "{{ hostvars[valkey_first].valkey_sentinel_password if 'valkey_sentinel_password' in hostvars[valkey_first] else valkey_password }}"
valkey_exactly_once: "{{ hostvars[valkey_first].valkey_exactly_once | default(false) }}"
valkey_shards: "{{ hostvars[valkey_first].valkey_shards | default(1) }}"
valkey_cluster: "{{ hostvars[valkey_first].valkey_cluster | default(valkey_shards | int > 1) }}"
valkey_tls: "{{ hostvars[valkey_first].valkey_tls | default(false) }}"
valkey_tls_ca: "{{ hostvars[valkey_first].valkey_tls_ca | default('') }}"
valkey_primary_config: "{{ hostvars[valkey_first].valkey_primary_config | default({}) }}"
valkey_primary_name: "{{ hostvars[valkey_first].valkey_primary_name | default('mymaster') }}"
valkey_sentinel_port: "{{ hostvars[valkey_first].valkey_sentinel_port | default(26379) }}"
