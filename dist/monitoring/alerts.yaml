# Prometheus alert rules for servers, sentinels and front ports that are scraped on http-port.
# docs/guide/watch.md#alerts says what to do about each.
groups:
  - name: valkey-servers
    rules:
      - alert: ValkeyUnreachable
        # The alert refers to itself, so that it outlasts the memory of the last good scrape. A pod is also known by its
        # name, because its instance is an address that changes when it is replaced.
        expr: >-
          (up == 0 and on (job, instance)
          (last_over_time(redis_up[1d]) or last_over_time(ALERTS{alertname="ValkeyUnreachable"}[1d])))
          or (up{pod!=""} == 0 and on (job, namespace, pod)
          (last_over_time(redis_up[1d]) or last_over_time(ALERTS{alertname="ValkeyUnreachable"}[1d])))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes"
      - alert: ValkeyJobSilent
        # A pod that cannot be scheduled is no target at all. The alert ends a day after the last good scrape, because
        # the job may have been removed on purpose.
        expr: group by (namespace, job) (last_over_time(redis_up[1d])) unless on (namespace, job) redis_up
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No process of the job {{ $labels.job }} answers scrapes"
      - alert: ValkeyReplicaLinkDown
        expr: redis_master_link_up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no link to its primary {{ $labels.master_host }}:{{ $labels.master_port }}"
      - alert: ValkeyReplicaLagging
        expr: redis_connected_slave_lag_bytes{slave_state="online"} > 64 * 1024 * 1024
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.slave_ip }}:{{ $labels.slave_port }} is {{ $value | humanize1024 }}B behind its primary"
      - alert: ValkeyLeaseLost
        expr: redis_sync_lease_seconds == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is a strict primary without its lease, and serves no data"
          description: "sync_obstacle in INFO replication has the reason."
      - alert: ValkeyArchiveStale
        # Only a primary counts, because a replica that is cut off hears of no upload.
        expr: redis_archive_age_seconds > 60 and on (job, instance) redis_instance_info{role="master"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} lacks the last {{ $value | humanizeDuration }}"
      - alert: ValkeyArchiveFaulty
        expr: redis_archive_faults > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A restore from the archive of {{ $labels.instance }} would fail or be incomplete"
          description: "valkey-cli's status names the fault."
      - alert: ValkeyArchivePastDamaged
        # It lasts until the damage expires, so it has a name of its own that can be silenced.
        expr: redis_archive_past_faults > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Older objects in the archive of {{ $labels.instance }} are missing or damaged"
          description: "valkey-archive verify lists the times that are left."
      - alert: ValkeyStrictModeOff
        # The series exists only in strict mode. The alert ends after a day, because the mode may be off on purpose.
        expr: >-
          redis_up and on (job, instance) last_over_time(redis_min_sync_replicas[1d])
          unless on (job, instance) redis_min_sync_replicas
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has left strict mode, so a failover can lose acknowledged writes"
          description: "valkey-cli --sentinel ADDRESS configure min-sync-replicas 1 switches it on again."
      - alert: ValkeyPersistenceFailing
        expr: redis_rdb_last_bgsave_status == 0 or redis_aof_last_write_status == 0 or redis_aof_last_bgrewrite_status == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its data to disk"
      - alert: ValkeyDataSetAside
        expr: redis_set_aside_items > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has set data aside that may hold acknowledged writes"
          description: "It is in the folder set-aside of that server's dir. valkey-cli set-aside list says what and why."
      - alert: ValkeyCannotSetAside
        expr: redis_set_aside_blocks_sync == 1 or increase(redis_set_aside_failures[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot set data aside, so it refuses a full sync or has given the data up"
          description: "Its log has the cause. Free disk space, delete an item that was set aside, or raise the limit."
      - alert: ValkeyMemoryNearlyFull
        expr: >-
          redis_memory_used_bytes / (redis_memory_max_bytes > 0) > 0.9
          and on (job, instance) redis_instance_info{maxmemory_policy="noeviction"}
          or redis_mem_unevictable / (redis_memory_max_bytes > 0) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of maxmemory for what it cannot evict"
      - alert: ValkeyRefusingCommands
        expr: >-
          rate(redis_errors_total{err=~"OOM|NOREPLICAS|NOSYNCREPLICAS|MISCONF|BUSY|MASTERDOWN|READONLY"}[3m]) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} keeps refusing commands with {{ $labels.err }}"
      - alert: ValkeyRejectingConnections
        expr: increase(redis_rejected_connections_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} turns connections away, by maxclients or protected mode"
      - alert: ValkeyClusterDown
        expr: redis_cluster_state == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} finds its cluster down"

  - name: valkey-sentinels
    rules:
      - alert: ValkeyPrimaryDown
        expr: max by (job, master_name) (redis_sentinel_master_status) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The primary of {{ $labels.master_name }} is down and has not been replaced"
      - alert: ValkeyNoFailoverPossible
        expr: >-
          max by (job, master_name) (redis_sentinel_failover_possible) == 0
          unless max by (job, master_name) (redis_sentinel_failover_paused) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.master_name }} could not be failed over"
          description: "A sentinel's page has the reason, as does valkey-cli --sentinel ADDRESS status."
      - alert: ValkeyServingAlone
        # A restart of the other server ends sooner.
        expr: max by (job, master_name) (redis_sentinel_sync_alone) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.master_name }} runs on one server, so new writes are on one disk"
          description: "Start the other server, or replace its machine. Do not stop the one that serves."
      - alert: ValkeyMemberMissing
        # The sentinels also miss a process that Prometheus has no target for.
        expr: >-
          min by (job, master_name) (redis_sentinel_master_sentinels - redis_sentinel_master_ok_sentinels) > 0
          or min by (job, master_name) (redis_sentinel_master_slaves - redis_sentinel_master_ok_slaves) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.master_name }} lacks a replica or a sentinel"
          description: "valkey-cli --sentinel ADDRESS status names it."
      - alert: ValkeyFailoverAtRisk
        # docs/reference/troubleshooting.md#warnings lists the codes.
        expr: max by (job, master_name, code) (redis_sentinel_failover_risk) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A failover of {{ $labels.master_name }} is at risk: {{ $labels.code }}"
          description: "SENTINEL CKQUORUM names the processes and the remedy."
      - alert: ValkeySlotsUnserved
        # A sentinel hears the two ends of a move at different moments, so one scrape with all slots clears the alert.
        expr: max by (job, shard_cluster) (max_over_time(redis_sentinel_cluster_slots_served[1m])) < 16384
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The strict cluster {{ $labels.shard_cluster }} serves only {{ $value }} of 16384 slots"
          description: "valkey-cli --sentinel ADDRESS status names the shards and the remedy."
      - alert: ValkeyShardsDisagree
        expr: max by (job, shard_cluster, code) (redis_sentinel_cluster_warning{code=~"slots-.*"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The shards of {{ $labels.shard_cluster }} do not agree on their slots: {{ $labels.code }}"
          description: "valkey-cli --sentinel ADDRESS status names the shards and the remedy."
      - alert: ValkeyClusterAtRisk
        # A shard that does not serve, or could not fail over, has the alerts of any fleet.
        expr: >-
          max by (job, shard_cluster, code)
          (redis_sentinel_cluster_warning{code=~"bus-gap|shard-unwatched|shard-misconfigured"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The strict cluster {{ $labels.shard_cluster }} is at risk: {{ $labels.code }}"
          description: "valkey-cli --sentinel ADDRESS status names the servers and the remedy."
      - alert: ValkeyFailoverPaused
        expr: max by (job, master_name) (redis_sentinel_failover_paused) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Failovers of {{ $labels.master_name }} are held back by an operator or by the failover budget"
      - alert: ValkeyFailoverStuck
        expr: max by (job, master_name) (redis_sentinel_failover_phase) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A failover of {{ $labels.master_name }} has been running for five minutes"
      - alert: ValkeyFailedOver
        expr: time() - max by (job, master_name) (redis_sentinel_last_failover_timestamp_seconds) < 600
        labels: {severity: info}
        annotations:
          summary: "A failover of {{ $labels.master_name }} began {{ $value | humanizeDuration }} ago"
      - alert: ValkeyBackupStale
        # The limit suits a nightly backup. A fleet has no such series before its first one.
        expr: min by (job, master_name) (redis_sentinel_last_backup_age_seconds) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last backup of {{ $labels.master_name }} was {{ $value | humanizeDuration }} ago"
      - alert: ValkeySentinelCutOff
        expr: redis_sentinel_raft_in_contact == 0 and redis_sentinel_masters > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no contact with a majority of its group"
      - alert: ValkeySentinelTilt
        expr: redis_sentinel_tilt == 1 or increase(redis_sentinel_total_tilt[5m]) >= 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps being stalled, which delays failovers"
  - name: valkey-front-ports
    rules:
      - alert: ValkeyFrontLinkSilent
        # A failover or a long command silences the links too, but not for so long.
        expr: redis_front_silent_links > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The front port {{ $labels.instance }} gets no answer from the primary"
      - alert: ValkeyFrontLinkDropped
        expr: increase(redis_front_dead_links_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The front port {{ $labels.instance }} has given up a silent connection; check firewalls, NAT and proxies"
      - alert: ValkeyFrontStranded
        expr: redis_front_sentinels_reached == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The front port {{ $labels.instance }} reaches no sentinel, and would not follow a failover"
      - alert: ValkeyFrontAtRisk
        expr: max without (instance, pod) (redis_sentinel_front_ports_troubled) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A front port of {{ $labels.master_name }} cannot reach all of the fleet: {{ $labels.code }}"
