# Prometheus rules for a cluster whose nodes are scraped as the job "sherd" (docs/operating/monitoring.md).
groups:
  - name: sherd
    rules:
      - alert: SherdNodeNotReady
        expr: up{job="sherd"} == 0 or sherd_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down, draining, catching up or cut off. See its /ready, sherd status and its error.log."
      - alert: SherdNoMetadataLeader
        expr: max by (job) (sherd_meta_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The metadata group has no leader, so statements fail. Bring a majority of its members back."
      - alert: SherdMajorityLost
        expr: sherd_majority_lost == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a majority of the metadata group. sherd status at that node names the missing nodes."
      - alert: SherdDown
        expr: max by (job) (up{job="sherd"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node answers."
      - alert: SherdShardsWithoutLeader
        expr: max by (job) (sherd_shards_leaderless) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} shards cannot be read or written. sherd status names their nodes."
      - alert: SherdNodesDead
        expr: max by (job) (sherd_nodes_dead) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes send no heartbeats. Start them, or use sherd node remove."
      - alert: SherdLinksBroken
        expr: max by (job) (max_over_time(sherd_links_broken[1m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} connections between nodes do not work. sherd status names the nodes, the ports and the likely cause."
      - alert: SherdNoFailureTolerated
        expr: min by (job) (sherd_failures_tolerated and sherd_meta_leader == 1) < 1 and count by (job) (up{job="sherd"}) >= 3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One more failed node can stop a group of replicas. sherd status says why. Postpone maintenance."
      - alert: SherdShardsUnderreplicated
        expr: max by (job) (sherd_shards_underreplicated) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} shards lack a replica. Add a node if none is left to take it."
      - alert: SherdReplicasDiffer
        expr: max by (job) (sherd_replicas_differ) > 0
        labels: {severity: critical}
        annotations:
          summary: "Replicas of {{ $value }} groups differ or have stopped. sherd status names them."
      - alert: SherdReplicaDiverged
        expr: max by (job) (sherd_replicas_diverged) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} replicas had wrong rows within the last day and are replaced. See sherd status, and check their nodes' hardware."
      - alert: SherdGroupsInOneRegion
        expr: max by (job) (sherd_groups_in_one_region) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "The loss of one region would stop {{ $value }} groups. Turn balancing on, and unpin shards with sherd shard release."
      - alert: SherdPlacementRuleUnmet
        expr: max by (job) (sherd_groups_against_rules) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} groups violate a placement rule. See sherd status."
      - alert: SherdShardsRescued
        expr: max by (job) (sherd_rescued_shards) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} shards may have lost commits. See sherd status, then sherd rescue --acknowledge."
      - alert: SherdReplicaBehind
        expr: max by (job) (sherd_replica_lag_entries) > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A replica is {{ $value }} entries behind. See LAG in sherd status."
      - alert: SherdLowOnSpace
        expr: sherd_low_on_space == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has less free space than storage.reserve_mb."
      - alert: SherdDiskFillsUp
        expr: predict_linear(sherd_disk_free_bytes[6h], 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At this rate the disk of {{ $labels.instance }} is full within a day."
      - alert: SherdDiskStalls
        expr: max_over_time(sherd_disk_health[1m]) >= 2
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is very slow or has stalled. See DISK in sherd status."
      - alert: SherdSlowDisk
        expr: histogram_quantile(0.99, rate(sherd_raft_log_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs on {{ $labels.instance }} take over 100 ms, and commits wait for them."
      - alert: SherdMemoryShort
        expr: sherd_memory_used_bytes / sherd_memory_limit_bytes > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is about to refuse statements. Raise node.memory_mb."
      - alert: SherdManyErrors
        expr: rate(sherd_sql_errors_total[5m]) > 1 + 0.05 * rate(sherd_sql_statements_total[5m])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 5 % of the statements on {{ $labels.instance }} fail."
      - alert: SherdLongTransaction
        expr: sherd_txn_oldest_seconds > 3600
        labels: {severity: warning}
        annotations:
          summary: "A transaction on {{ $labels.instance }} has been open for over an hour. sherd status names its session."
      - alert: SherdGarbageCollectionHeldBack
        expr: max by (job, holder) (sherd_gc_held_back_seconds) > 3600
        labels: {severity: warning}
        annotations:
          summary: "Old row versions are kept {{ $value }} s too long, because of: {{ $labels.holder }}. sherd status names it."
      - alert: SherdUnknownOutcomes
        expr: increase(sherd_txn_unknown_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} were not told whether they had committed."
      - alert: SherdDefect
        expr: increase(sherd_sessions_lost_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "An internal error ended a session on {{ $labels.instance }}. Please report its error.log."
      - alert: SherdBackupBehind
        expr: sherd_archive_lag_seconds > 3 * (sherd_archive_interval_seconds > 0)
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "Archive {{ $labels.archive }} has missed three incremental backups."
      - alert: SherdArchiveDamaged
        expr: max by (job, archive) (sherd_archive_damaged) == 1
        labels: {severity: critical}
        annotations:
          summary: "Archive {{ $labels.archive }} has a missing or damaged file. sherd backup status names it."
      - alert: SherdBackupFailed
        expr: increase(sherd_archive_failures_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A backup, restore or verification on {{ $labels.instance }} failed or was cancelled."
      - alert: SherdSlotBehind
        expr: max by (job, slot) (sherd_slot_lag_seconds) > 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Replication slot {{ $labels.slot }} is more than an hour behind. Check its consumer, or drop it."
      - alert: SherdSlotLost
        expr: max by (job, slot) (sherd_slot_lost) == 1
        labels: {severity: critical}
        annotations:
          summary: "Replication slot {{ $labels.slot }} is lost, and its consumer gets no changes. sherd status says why."
      - alert: SherdSubscriptionStopped
        expr: increase(sherd_subscription_stops_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A subscription on {{ $labels.instance }} has stopped, and its source keeps its log. Its state has the remedy."
      - alert: SherdCertificateEndsSoon
        expr: sherd_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 30 days. Renew it and send SIGHUP."
      - alert: SherdLoginsRefused
        expr: increase(sherd_logins_refused_total[10m]) > 50
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses many logins. Its audit.log says whose."
      - alert: SherdAuditLinesLost
        expr: increase(sherd_audit_lines_lost_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} drops audit lines. Check the disk of its log.dir."
