# The folder on the control machine that has the .deb files of one version. Required.
valkey_packages: ""

# The password of the servers, for clients, replicas and sentinels. Required.
valkey_password: ""
# The password of the sentinels, for clients and each other.
valkey_sentinel_password: "{{ valkey_password }}"

# Strict mode, in which no acknowledged write is lost.
valkey_strict: false
# Users that are added on the primary reach its replicas.
valkey_replicate_acl: false
# What loadmodule gets: json, bf and search, or Redis's names rejson.so, redisbloom.so and redisearch.so.
valkey_modules: []

# TLS on both ports, in place of plain text. The files are on the control machine, and may be in a vault. A
# certificate serves both ends of a connection; set the last two for each host if each has its own.
valkey_tls: false
valkey_tls_ca: ""
valkey_tls_cert: ""
valkey_tls_key: ""

# More directives, such as {maxmemory: 4gb, appendfsync: always}. They win over those in vars/main.yaml.
valkey_config: {}
# The same for sentinels, such as {http-port: 28379, sentinel consistent-reads: "yes"}.
valkey_sentinel_config: {}
# The sentinels' settings for the primary, such as {crash-after-milliseconds: 200}.
valkey_primary_config: {}

# These three cannot change once the fleet exists.
valkey_primary_name: mymaster
valkey_port: 6379
valkey_sentinel_port: 26379

# The group of the inventory that is the fleet. Machines and clients reach a host at its variable valkey_address,
# which defaults to ansible_host and then to its name.
valkey_group: valkey
# The longest wait for a healthy fleet, which includes a replica's full sync.
valkey_wait_seconds: 300
# Lets older packages replace newer ones. The CHANGELOG says what prevents going back.
valkey_allow_downgrade: false
# Stops the whole fleet before it is changed. Only switching TLS on or off needs that: give it with -e.
valkey_stop_all: false
