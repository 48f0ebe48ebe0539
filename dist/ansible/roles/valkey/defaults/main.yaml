# The variables of the fleet's machines. applications.yaml has those of the applications' machines.

# The folder on the control machine that has the .deb files of one version. Required.
valkey_packages: ""

# The password of the servers, for clients, replicas and sentinels. Required.
valkey_password: ""
# The password of the sentinels, for clients and each other.
valkey_sentinel_password: "{{ valkey_password }}"

# A single fault is only a pause for the clients of a front port, and each command runs once. It gives strict mode, the
# AOF, a recovery time, restarts without a pause, and a front port on each machine.
valkey_exactly_once: false
# Strict mode, in which no acknowledged write is lost.
valkey_strict: "{{ valkey_exactly_once | bool or valkey_pair | bool }}"
# Set it in the inventory for one host of three, which then runs only a sentinel. The other two are a pair in strict
# mode, and either goes on alone if the other fails.
valkey_tie_breaker: false
# The number of shards. More than one needs cluster clients, and valkey_exactly_once or valkey_strict. The group is cut
# in its order into equal parts of three or more machines, and only the first part runs sentinels and front ports.
valkey_shards: 1
# Makes even one shard a strict cluster, which serves both Sentinel clients and cluster clients. It cannot be undone.
# The front ports get --cluster, so their clients reconnect once.
valkey_cluster: "{{ valkey_shards | int > 1 }}"
# Answers yes when a task asks whether applications are ready for a cluster, or for more shards: give it with -e.
valkey_shards_confirm: false
# Users that are added on the primary reach its replicas.
valkey_replicate_acl: false
# What loadmodule gets: json, bf and search, or Redis's names rejson.so, redisbloom.so and redisearch.so.
valkey_modules: []

# HOST:PORT of a running Redis or Valkey, which a new fleet follows until the task cut-over. It needs
# valkey_exactly_once, and that server's password as valkey_password. Remove it once the old server is stopped for good.
valkey_move_from: ""
# Follows the old server although the first run expects its full sync to fail: give it with -e.
valkey_move_force: false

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
# The sentinels' settings for the primary, such as {recover-within-milliseconds: 800}.
valkey_primary_config: {}

# A port on each machine that leads any client to the primary, and keeps its session. 0 is none.
# Each further shard takes the next port.
valkey_front_port: "{{ 6400 if valkey_exactly_once | bool else 0 }}"
# More options of valkey-sentinel front, such as "--http-port 8400".
valkey_front_options: ""

# Where every write and the users are archived: s3://bucket/prefix, or a folder that all machines share. It needs strict
# mode. Empty means nowhere.
valkey_archive: ""
# For S3: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps AWS_REGION, AWS_ENDPOINT_URL or AWS_CA_BUNDLE.
valkey_archive_environment: {}
# Asks the cloud for the machine's credentials, in place of those keys.
valkey_archive_instance_credentials: false
# A public key of age ("age1..."), or a list of them, for which the archive is encrypted.
valkey_archive_recipient: ""
valkey_archive_keep: 7d
# More options of valkey-archive run, such as "--base-every 6h", or a list of them.
valkey_archive_options: ""

# When each machine backs the fleet up, as a time of systemd in quotes: "daily", "03:00". Empty means never.
valkey_backup_schedule: ""
valkey_backup_folder: /var/backups/valkey
valkey_backup_keep: 7
# A shell command that root runs after each backup, to copy $FOLDER off the machine.
valkey_backup_command: ""
# For how many seconds the servers keep what recovery to a point in time needs. 0 keeps nothing extra.
valkey_point_in_time_seconds: 3600

# These three cannot change once the fleet exists.
valkey_primary_name: mymaster
valkey_port: 6379
valkey_sentinel_port: 26379

# The group of the inventory that is the fleet. Machines and clients reach a host at its variable valkey_address,
# which may be a name. Without it, they use the IP address of ansible_host, or else of the host's name.
valkey_group: valkey
# The longest wait for a healthy fleet, which includes a replica's full sync.
valkey_wait_seconds: 300
# Lets older packages replace newer ones. The CHANGELOG says what prevents going back.
valkey_allow_downgrade: false
# Stops the whole fleet before it is changed. Switching TLS, or from addresses to names, needs that: give it with -e.
valkey_stop_all: false
