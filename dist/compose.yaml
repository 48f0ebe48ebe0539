# Three servers and three sentinels: EXACTLY_ONCE=1 docker-compose -f dist/compose.yaml up -d
# With that variable, clients connect to front:6379, where a single fault is only a pause and each command runs once.
# Keep it in a file .env beside this one, as every later "up" needs it too. `make compose-demo` fails the fleet over.
# The volume "fleet" has the data, and only "down -v" deletes it. A fleet from before that volume moves there with
# FLEET_VOLUME=1 and "up". On three machines, use docs/guide/install.md, and on Kubernetes docs/reference/kubernetes.md.
# This file needs compose-node and sentinel.conf beside it.
version: "3.7"

x-node: &node
  image: valkey-go
  restart: unless-stopped
  entrypoint: [sh, /etc/compose-node]
  environment: {EXACTLY_ONCE: "${EXACTLY_ONCE:-0}", FLEET_VOLUME: "${FLEET_VOLUME:-}"}
  volumes:
    - fleet:/fleet # At /data, it would hide the anonymous volume in which an existing container has its files.
    - {type: bind, source: ./compose-node, target: /etc/compose-node, read_only: true}
    - ./sentinel.conf:/etc/sentinel.conf:ro
x-server: &server
  <<: *node
  command: [--appendonly, "yes", --shutdown-on-sigterm, failover, --set-aside, "yes",
            --aof-timestamp-enabled, "yes", --min-sync-replicas, "${EXACTLY_ONCE:-0}",
            --aof-keep-replaced-seconds, "3600"]
  # A primary may wait ten seconds for a successor and ten for its replicas, and then saves.
  stop_grace_period: 1m
x-sentinel: &sentinel
  <<: *node
  command: [valkey-sentinel, sentinel.conf]
  depends_on: [valkey-1, valkey-2, valkey-3]

services:
  valkey-1: {<<: *server, hostname: valkey-1}
  valkey-2: {<<: *server, hostname: valkey-2}
  valkey-3: {<<: *server, hostname: valkey-3}
  sentinel-1: {<<: *sentinel, hostname: sentinel-1}
  sentinel-2: {<<: *sentinel, hostname: sentinel-2}
  sentinel-3: {<<: *sentinel, hostname: sentinel-3}
  front:
    image: valkey-go
    restart: unless-stopped
    command: [valkey-sentinel, front, --keep-sessions, --sentinels, "sentinel-1,sentinel-2,sentinel-3",
              --name, mymaster, --bind, 0.0.0.0, --port, "6379"]
    environment:
      VALKEY_FRONT_WAIT_OUT_OUTAGES: all # The clients have no other front port to go to.
    deploy:
      replicas: ${EXACTLY_ONCE:-0}
    depends_on: [sentinel-1, sentinel-2, sentinel-3]

volumes:
  fleet:
