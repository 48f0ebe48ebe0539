# For `promtool test rules`: the rules that join series fire for exactly the processes and primaries in trouble.
rule_files: [../../../dist/monitoring/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="v",instance="dead"}', values: 1 0x10}
      - {series: 'redis_up{job="v",instance="dead"}', values: 1 stale}
      - {series: 'redis_up{job="v",instance="cache"}', values: 1x11}
      - {series: 'up{job="other",instance="not-valkey"}', values: 0x11}
      - {series: 'redis_memory_used_bytes{job="v",instance="full"}', values: 95x11}
      - {series: 'redis_memory_max_bytes{job="v",instance="full"}', values: 100x11}
      - {series: 'redis_instance_info{job="v",instance="full",maxmemory_policy="noeviction"}', values: 1x11}
      - {series: 'redis_mem_unevictable{job="v",instance="queues"}', values: 95x11}
      - {series: 'redis_memory_max_bytes{job="v",instance="queues"}', values: 100x11}
      - {series: 'redis_mem_unevictable{job="v",instance="cache"}', values: 50x11}
      - {series: 'redis_memory_used_bytes{job="v",instance="cache"}', values: 99x11}
      - {series: 'redis_memory_max_bytes{job="v",instance="cache"}', values: 100x11}
      - {series: 'redis_instance_info{job="v",instance="cache",maxmemory_policy="allkeys-lru"}', values: 1x11}
      - {series: 'redis_memory_used_bytes{job="v",instance="unlimited"}', values: 99x11}
      - {series: 'redis_memory_max_bytes{job="v",instance="unlimited"}', values: 0x11}
      - {series: 'redis_instance_info{job="v",instance="unlimited",maxmemory_policy="noeviction"}', values: 1x11}
      - {series: 'redis_sentinel_failover_possible{job="v",instance="s1",master_name="exposed"}', values: 0x11}
      - {series: 'redis_sentinel_failover_possible{job="v",instance="s1",master_name="paused"}', values: 0x11}
      - {series: 'redis_sentinel_failover_paused{job="v",instance="s1",master_name="paused"}', values: 1x11}
      - {series: 'redis_sentinel_failover_possible{job="v",instance="s1",master_name="one-cut-off"}', values: 0x11}
      - {series: 'redis_sentinel_failover_possible{job="v",instance="s2",master_name="one-cut-off"}', values: 1x11}
      - {series: 'redis_sentinel_sync_alone{job="v",instance="s1",master_name="lone"}', values: 1x11}
      - {series: 'redis_sentinel_sync_alone{job="v",instance="s1",master_name="restarting"}', values: 0x8 1x2}
      - {series: 'redis_sentinel_sync_alone{job="v",instance="s1",master_name="pair"}', values: 0x11}
      - {series: 'redis_errors_total{job="v",instance="no-memory",err="OOM"}', values: 0+60x11}
      - {series: 'redis_errors_total{job="v",instance="no-replicas",err="NOREPLICAS"}', values: 0+60x11}
      - {series: 'redis_errors_total{job="v",instance="once",err="OOM"}', values: 0x5 1x5}
      - {series: 'redis_errors_total{job="v",instance="bad-client",err="WRONGTYPE"}', values: 0+60x11}
      - {series: 'redis_sentinel_failover_risk{job="v",instance="a",master_name="risky",code="stale-login"}', values: 1x11}
      - {series: 'redis_sentinel_failover_risk{job="v",instance="b",master_name="risky",code="stale-login"}', values: 0x11}
      - {series: 'redis_sentinel_last_backup_age_seconds{job="v",instance="a",master_name="unsaved"}', values: 99000+60x11}
      - {series: 'redis_sentinel_last_backup_age_seconds{job="v",instance="a",master_name="saved"}', values: 86000+60x11}
      - {series: 'redis_sentinel_last_backup_age_seconds{job="v",instance="cut-off",master_name="saved"}', values: 172400+60x11}
      - {series: 'redis_archive_age_seconds{job="v",instance="unarchived"}', values: 0+60x11}
      - {series: 'redis_instance_info{job="v",instance="unarchived",role="master"}', values: 1x11}
      - {series: 'redis_archive_age_seconds{job="v",instance="idle"}', values: 11x11}
      - {series: 'redis_instance_info{job="v",instance="idle",role="master"}', values: 1x11}
      - {series: 'redis_archive_age_seconds{job="v",instance="cut-off"}', values: 0+60x11}
      - {series: 'redis_instance_info{job="v",instance="cut-off",role="slave"}', values: 1x11}
      - {series: 'redis_archive_faults{job="v",instance="broken"}', values: 1x11}
      - {series: 'redis_archive_faults{job="v",instance="idle"}', values: 0x11}
      - {series: 'redis_archive_past_faults{job="v",instance="healed"}', values: 1x11}
      - {series: 'redis_set_aside_items{job="v",instance="keeper"}', values: 2x11}
      - {series: 'redis_set_aside_items{job="v",instance="cache"}', values: 0x11}
      - {series: 'redis_set_aside_blocks_sync{job="v",instance="refuses"}', values: 1x11}
      - {series: 'redis_set_aside_failures{job="v",instance="gave-up"}', values: 0x5 1x5}
      - {series: 'redis_up{job="v",instance="strict"}', values: 1x11}
      - {series: 'redis_min_sync_replicas{job="v",instance="strict"}', values: 1x11}
      - {series: 'redis_up{job="v",instance="alone"}', values: 1x11}
      - {series: 'redis_min_sync_replicas{job="v",instance="alone"}', values: 1 stale}
      - {series: 'redis_min_sync_replicas{job="v",instance="dead"}', values: 1 stale}
    promql_expr_test:
      - expr: count by (alertname, instance, master_name) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ValkeyUnreachable",instance="dead"}', value: 1}
          - {labels: '{alertname="ValkeyStrictModeOff",instance="alone"}', value: 1}
          - {labels: '{alertname="ValkeyDataSetAside",instance="keeper"}', value: 1}
          - {labels: '{alertname="ValkeyCannotSetAside",instance="refuses"}', value: 1}
          - {labels: '{alertname="ValkeyCannotSetAside",instance="gave-up"}', value: 1}
          - {labels: '{alertname="ValkeyMemoryNearlyFull",instance="full"}', value: 1}
          - {labels: '{alertname="ValkeyMemoryNearlyFull",instance="queues"}', value: 1}
          - {labels: '{alertname="ValkeyNoFailoverPossible",master_name="exposed"}', value: 1}
          - {labels: '{alertname="ValkeyServingAlone",master_name="lone"}', value: 1}
          - {labels: '{alertname="ValkeyFailoverAtRisk",master_name="risky"}', value: 1}
          - {labels: '{alertname="ValkeyArchiveStale",instance="unarchived"}', value: 1}
          - {labels: '{alertname="ValkeyArchiveFaulty",instance="broken"}', value: 1}
          - {labels: '{alertname="ValkeyArchivePastDamaged",instance="healed"}', value: 1}
          - {labels: '{alertname="ValkeyBackupStale",master_name="unsaved"}', value: 1}
          - {labels: '{alertname="ValkeyFailoverPaused",master_name="paused"}', value: 1}
          - {labels: '{alertname="ValkeyRefusingCommands",instance="no-memory"}', value: 1}
          - {labels: '{alertname="ValkeyRefusingCommands",instance="no-replicas"}', value: 1}
  - interval: 1m
    input_series:
      - {series: 'up{job="v",instance="dead"}', values: 1 0x3000}
      - {series: 'redis_up{job="v",instance="dead"}', values: 1 stale}
      - {series: 'up{job="v",instance="back"}', values: 1 0x2900 1x100}
      - {series: 'redis_up{job="v",instance="back"}', values: 1 stale}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 50h
        exp_samples:
          - {labels: '{alertname="ValkeyUnreachable",instance="dead"}', value: 1}
  # Under Prometheus' operator a replaced pod has a new address, and one that is not scheduled has no target.
  - interval: 1m
    input_series:
      - {series: 'up{job="s",pod="s-0",instance="old"}', values: 1 stale}
      - {series: 'redis_up{job="s",pod="s-0",instance="old"}', values: 1 stale}
      - {series: 'up{job="s",pod="s-0",instance="new"}', values: _ 0x10}
      - {series: 'up{job="s",pod="not-valkey",instance="other"}', values: 0x11}
      - {series: 'redis_up{job="s",pod="s-1",instance="a"}', values: 1x11}
      - {series: 'redis_up{namespace="gone",job="s",pod="s-1",instance="b"}', values: 1 stale}
      - {series: 'redis_sentinel_master_sentinels{job="s",instance="a",master_name="two-sentinels"}', values: 3x11}
      - {series: 'redis_sentinel_master_ok_sentinels{job="s",instance="a",master_name="two-sentinels"}', values: 2x11}
      - {series: 'redis_sentinel_master_slaves{job="s",instance="a",master_name="one-replica"}', values: 2x11}
      - {series: 'redis_sentinel_master_ok_slaves{job="s",instance="a",master_name="one-replica"}', values: 1x11}
      - {series: 'redis_sentinel_master_slaves{job="s",instance="a",master_name="whole"}', values: 2x11}
      - {series: 'redis_sentinel_master_ok_slaves{job="s",instance="a",master_name="whole"}', values: 2x11}
    promql_expr_test:
      - expr: count by (alertname, namespace, instance, master_name) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ValkeyUnreachable",instance="new"}', value: 1}
          - {labels: '{alertname="ValkeyJobSilent",namespace="gone"}', value: 1}
          - {labels: '{alertname="ValkeyMemberMissing",master_name="two-sentinels"}', value: 1}
          - {labels: '{alertname="ValkeyMemberMissing",master_name="one-replica"}', value: 1}
  # Moves and a sentinel that is cut off lower the count of served slots for a moment or in one place.
  - interval: 15s
    input_series:
      - {series: 'redis_sentinel_cluster_slots_served{job="v",instance="a",shard_cluster="holed"}', values: 10923x40}
      - {series: 'redis_sentinel_cluster_slots_served{job="v",instance="a",shard_cluster="moving"}', values: 16384x36 16000 16000 16384 16000}
      - {series: 'redis_sentinel_cluster_slots_served{job="v",instance="a",shard_cluster="whole"}', values: 16384x40}
      - {series: 'redis_sentinel_cluster_slots_served{job="v",instance="cut-off",shard_cluster="whole"}', values: 0x40}
      - {series: 'redis_sentinel_cluster_warning{job="v",shard_cluster="split",code="slots-contested"}', values: 1x40}
      - {series: 'redis_sentinel_cluster_warning{job="v",shard_cluster="walled",code="bus-gap"}', values: 1x40}
      - {series: 'redis_sentinel_cluster_warning{job="v",shard_cluster="whole",code="bus-gap"}', values: 0x40}
      - {series: 'redis_sentinel_cluster_warning{job="v",shard_cluster="whole",code="shard-unprotected"}', values: 1x40}
    promql_expr_test:
      - expr: count by (alertname, shard_cluster) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ValkeySlotsUnserved",shard_cluster="holed"}', value: 1}
          - {labels: '{alertname="ValkeyShardsDisagree",shard_cluster="split"}', value: 1}
          - {labels: '{alertname="ValkeyClusterAtRisk",shard_cluster="walled"}', value: 1}
  # A front port's links are also silent during a long command, and a reload resets its counters.
  - interval: 15s
    input_series:
      - {series: 'redis_front_silent_links{job="v",instance="cut-off"}', values: 0x30 1x9}
      - {series: 'redis_front_silent_links{job="v",instance="busy"}', values: 0x38 1 1}
      - {series: 'redis_front_dead_links_total{job="v",instance="forgotten"}', values: 0x30 1x9}
      - {series: 'redis_front_dead_links_total{job="v",instance="reloaded"}', values: 3x30 0x9}
      - {series: 'redis_front_sentinels_reached{job="v",instance="stale"}', values: 3x30 0x9}
      - {series: 'redis_front_sentinels_reached{job="v",instance="starting"}', values: 3x38 0 0}
      - {series: 'redis_sentinel_front_ports_troubled{job="v",instance="s",code="front-no-replica"}', values: 0x25 1x14}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ValkeyFrontLinkSilent",instance="cut-off"}', value: 1}
          - {labels: '{alertname="ValkeyFrontLinkDropped",instance="forgotten"}', value: 1}
          - {labels: '{alertname="ValkeyFrontStranded",instance="stale"}', value: 1}
          - {labels: '{alertname="ValkeyFrontAtRisk"}', value: 1}
  # In a group, TILT mode is usually over before the next scrape.
  - interval: 15s
    input_series:
      - {series: 'redis_sentinel_total_tilt{job="v",instance="often"}', values: 0x24 1x3 2x3 3x7}
      - {series: 'redis_sentinel_total_tilt{job="v",instance="once"}', values: 7x30 8x9}
      - {series: 'redis_sentinel_tilt{job="v",instance="lasting"}', values: 0x30 1x9}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ValkeySentinelTilt",instance="often"}', value: 1}
          - {labels: '{alertname="ValkeySentinelTilt",instance="lasting"}', value: 1}
