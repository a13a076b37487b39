# Prometheus rules for a cluster whose nodes are scraped as the job "sherd" (docs/operating/monitoring.md).
# scripts/alerts.py writes this file from api/condition_list.c.
groups:
  - name: sherd
    rules:
      - alert: SherdDown
        expr: max by (job) (up{job="sherd"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Clusters in which no node answers. If \"sherd status\" works, repair the scraping. Otherwise look for startup errors in error.log. If all disks are lost, restore a backup. See docs/operating/faults.md#a-server-does-not-start."
      - alert: SherdMajorityLost
        expr: sherd_majority_lost == 1
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Nodes that cannot reach a majority of the metadata group: {{ $labels.instance }}. \"sherd status\" against that node names the nodes that it cannot reach. Start them. If they are healthy, check its gRPC and Raft ports. See docs/operating/monitoring.md#a-node-that-cannot-serve."
      - alert: SherdNoMetadataLeader
        expr: max by (job) (sherd_meta_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Metadata groups without a leader. An election takes a few seconds. If this lasts, start the group's members, or repair the network, until a majority is connected. If a majority of their disks is lost, restore a backup or rescue the cluster. See docs/operating/rescue.md."
      - alert: SherdShardsWithoutLeader
        expr: max by (job) (sherd_condition{name="ShardsWithoutLeader"}) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Shards without a leader: {{ $value }}. Start the nodes of these shards. If those are up, check their Raft ports and disk latency. If a majority of a shard's disks is lost, see \"sherd help rescue\". See docs/operating/rescue.md."
      - alert: SherdNodesDead
        expr: max by (job) (sherd_condition{name="NodesDead"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Nodes that are down: {{ $value }}. Start the node or repair the network, or replace the node if its disk is lost. Postpone maintenance on other nodes. See docs/operating/nodes.md."
      - alert: SherdLinksBroken
        expr: max by (job) (max_over_time(sherd_links_broken[1m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Broken links. The LINK lines of \"sherd status\" name the nodes, the ports and the likely cause. See docs/operating/monitoring.md#broken-links."
      - alert: SherdNoFailureTolerated
        expr: max by (job) (sherd_condition{name="NoFailureTolerated"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clusters that can take fewer failures than their replicas or nodes allow: {{ $value }}. Repair what weakens the group of replicas before any maintenance. If fewer than three nodes have the role metadata or shard, this is only a notice, but the alert fires. See docs/operating/monitoring.md#failures-that-the-cluster-can-take."
      - alert: SherdNodeNotReady
        expr: up{job="sherd"} == 0 or sherd_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Nodes that are not ready: {{ $labels.instance }}. The node's /ready gives the reason. If it is shown as paused after maintenance, run \"sherd node keep N\". Take removed nodes out of Prometheus. See docs/operating/monitoring.md#health."
      - alert: SherdShardsUnderreplicated
        expr: max by (job) (sherd_condition{name="ShardsUnderreplicated"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Shards that lack a replica: {{ $value }}. If the number is falling, wait. Otherwise start the missing node, or add one, since a cluster of three has no spare. Check that the other nodes have free space."
      - alert: SherdReplicaBehind
        expr: max by (job) (sherd_condition{name="ReplicaBehind"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clusters with a replica that is over 10,000 entries behind: {{ $value }}. Find the shard in the column lag of \"sherd status\", and check the disk, CPU and network of its nodes. Reduce bulk writes."
      - alert: SherdGroupsInOneRegion
        expr: max by (job) (sherd_condition{name="GroupsInOneRegion"}) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "Groups that the loss of one region would stop: {{ $value }}. Run \"sherd shard balance on\", and release pinned shards. Check that three regions have live nodes with all roles and free space. See docs/operating/regions.md."
      - alert: SherdPlacementRuleUnmet
        expr: max by (job) (sherd_condition{name="PlacementRuleUnmet"}) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: "Placement rules that are not met: {{ $value }}. Start or add nodes in the rule's regions, release pinned shards, or change the rule. See docs/operating/regions.md#checking-rules."
      - alert: SherdReplicaDiverged
        expr: max by (job) (sherd_condition{name="ReplicaDiverged"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Replicas that had wrong rows within the last day: {{ $value }}. The cluster rebuilds the replica, but clients may have read wrong rows. Check the node's hardware. See docs/operating/check.md#comparing-replicas."
      - alert: SherdReplicasDiffer
        expr: max by (job) (sherd_condition{name="ReplicasDiffer"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Groups with replicas that differ: {{ $value }}. Run \"sherd check --replicas\", and follow the manual. See docs/operating/check.md#replicas-that-differ."
      - alert: SherdFileDamaged
        expr: max without (name) (sherd_condition{name="FileDamaged"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Damaged files that are not repaired: {{ $labels.instance }}. The node repairs the file as soon as it reaches a good copy, so start all nodes, and finish any upgrade. Do not delete the file. If no good copy is left, restore a backup. See docs/operating/check.md#damaged-files."
      - alert: SherdFileRepaired
        expr: max without (name) (sherd_condition{name="FileRepaired"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Files that were repaired within the last day: {{ $labels.instance }}. Look for disk errors in the kernel's log, and for programs that change the data directory. See docs/operating/check.md#damaged-files."
      - alert: SherdDiskFailing
        expr: max without (name) (sherd_condition{name="DiskFailing"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Disks with three or more repairs within the last day: {{ $labels.instance }}. Replace the node's disk. Meanwhile the node avoids leadership, if most other nodes have sound disks. See docs/operating/nodes.md."
      - alert: SherdRescueUnderWay
        expr: max by (job) (sherd_condition{name="RescueUnderWay"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Unfinished rescues: {{ $value }}. Go on with \"sherd rescue\". See docs/operating/rescue.md."
      - alert: SherdShardsRescued
        expr: max by (job) (sherd_condition{name="ShardsRescued"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Rescued shards: {{ $value }}. Check the tables that the view sherd_rescued_shards lists, and then run \"sherd rescue --acknowledge\". See docs/operating/rescue.md#3-after-the-rescue."
      - alert: SherdLowOnSpace
        expr: sherd_low_on_space == 1
        labels: {severity: critical}
        annotations:
          summary: "Nodes that are low on disk space: {{ $labels.instance }}. Free space on the file system of storage.data_dir, but never delete files in raft/ or state/. Or DROP or TRUNCATE tables, or DELETE rows in small transactions, and then run VACUUM as a superuser. See docs/operating/disk-space.md."
      - alert: SherdReplicaDoesNotFit
        expr: max by (job) (sherd_condition{name="ReplicaDoesNotFit"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Shards with a replica whose node has no room for a snapshot: {{ $value }}. That node logs a warning. Give it more space, or add a node. Or delete rows and run VACUUM as a superuser, which then gives up the history of all tables. See docs/operating/disk-space.md#what-a-node-does."
      - alert: SherdDiskFillsUp
        expr: max without (name) (sherd_condition{name="DiskFillsUp"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Disks that will be full within a day: {{ $labels.instance }}. Enlarge the disk or add nodes. Look for old row versions, temporary files (sherd_temp_bytes) or resharding (sherd_jobs). See docs/operating/disk-space.md."
      - alert: SherdGarbageCollectionHeldBack
        expr: max by (job, holder) (sherd_gc_held_back_seconds) > 3600
        labels: {severity: warning}
        annotations:
          summary: "Holders of old row versions: {{ $labels.holder }}. Old row versions pile up until it ends. \"sherd status\" names the cause, and the statement that ends it. See docs/operating/monitoring.md#old-transactions-and-garbage-collection."
      - alert: SherdDiskStalls
        expr: max_over_time(sherd_disk_health[1m]) >= 2
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Slow disks: {{ $labels.instance }}. The node's shards can take no further failure. Check the device, its limits and what else uses it, or replace the node. See docs/operating/faults.md#disk-faults."
      - alert: SherdSlowDisk
        expr: max without (name) (sherd_condition{name="SlowDisk"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Disks on which over 1 % of the syncs are slow: {{ $labels.instance }}. Commits wait for these syncs. Drain the node while you investigate its disk."
      - alert: SherdSpatialFileMissing
        expr: max without (name) (sherd_condition{name="SpatialFileMissing"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Nodes that lack a file of GEOS or PROJ: {{ $labels.instance }}. Install the server again, with its folders lib/sherd/spatial and share/sherd/proj. After an upgrade or a change in sql.grids_dir, restart the node. See docs/reference/sql/spatial.md#libraries-and-limits."
      - alert: SherdMemoryShort
        expr: max without (name) (sherd_condition{name="MemoryShort"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Nodes that use over 90 % of their memory limit: {{ $labels.instance }}. Cancel large statements. Raise node.memory_mb or lower sql.session_memory_mb, and send SIGHUP. Otherwise use fewer connections or add nodes."
      - alert: SherdObjectIdsRunOut
        expr: max without (name) (sherd_condition{name="ObjectIdsRunOut"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes that see the cluster's object ids, or a table's index ids, run out: {{ $labels.instance }}. Create fewer permanent tables, copies and branches. Temporary tables reuse their ids. Before the end, move to a new cluster by restoring a backup, which numbers the objects anew. For index ids, create the table anew that error.log names. See docs/reference/limits.md#object-ids."
      - alert: SherdSequenceRunsOut
        expr: max without (name) (sherd_condition{name="SequenceRunsOut"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes that draw from the last quarter of a sequence: {{ $labels.instance }}. Find it by comparing last_value with max_value in pg_sequences, in each database. Change the sequence and its column to bigint, or raise its MAXVALUE. See docs/reference/limits.md#other-counters."
      - alert: SherdManyErrors
        expr: max without (name) (sherd_condition{name="ManyErrors"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Nodes on which over 5 % of the statements fail: {{ $labels.instance }}. Find the SQLSTATE in the application's log. 40001 and 40P01 indicate contention. See docs/using/transactions.md#finding-the-statements."
      - alert: SherdPlanWorse
        expr: max without (name) (sherd_condition{name="PlanWorse"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Nodes with statements whose plan is clearly worse than the one before: {{ $labels.instance }}. The view sherd_plan_regressions shows both plans. Remove the cause, or bring the earlier plan back with sherd_pin_plan(). See docs/operating/plans.md."
      - alert: SherdLongTransaction
        expr: sherd_txn_oldest_seconds > 3600
        labels: {severity: warning}
        annotations:
          summary: "Long transactions: {{ $labels.instance }}. End the session that \"sherd status\" names, and set idle_in_transaction_session_timeout. See docs/operating/monitoring.md#old-transactions-and-garbage-collection."
      - alert: SherdUnknownOutcomes
        expr: max without (name) (sherd_condition{name="UnknownOutcomes"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Recent commits with an unknown outcome: {{ $labels.instance }}. Look the outcome up soon. If it is not known, inspect the data before you repeat the work. Look for a node or network failure at that time. See docs/using/transactions.md#unknown-commit-outcomes."
      - alert: SherdDefect
        expr: max without (name) (sherd_condition{name="Defect"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Sessions that an internal error has ended recently: {{ $labels.instance }}. Report the error with the stack trace and the statement from error.log, and avoid that statement. Restart the node if this happens often. See docs/operating/faults.md#internal-errors."
      - alert: SherdArchiveFailing
        expr: max by (job, archive) (sherd_condition{name="ArchiveFailing"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Failing archives: {{ $labels.archive }}. Check the location, its space and its credentials. The archive tries again by itself, or at once with \"sherd backup run NAME\". See docs/operating/backup.md#when-an-archive-falls-behind."
      - alert: SherdBackupBehind
        expr: max without (name) (sherd_condition{name="BackupBehind"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Archives that are behind by three intervals and 15 minutes: {{ $labels.archive }}. Read the error in \"sherd backup status\", and check that every shard has a leader. Resume the archive if it is paused, and run \"sherd backup run NAME\". Act within its hold time. See docs/operating/backup.md#when-an-archive-falls-behind."
      - alert: SherdBackupFailed
        expr: max without (name) (sherd_condition{name="BackupFailed"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Backups, restores and verifications that have recently failed or were cancelled: {{ $labels.instance }}. Correct the error that \"sherd backup status\" or the log shows. Only scheduled jobs run again by themselves."
      - alert: SherdArchiveGap
        expr: max by (job, archive) (sherd_condition{name="ArchiveGap"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Archives whose recovery window has a gap: {{ $labels.archive }}. No time within the gap can be restored. The notice ends when the backups before the gap have expired. See docs/operating/backup.md#when-an-archive-falls-behind."
      - alert: SherdArchiveDamaged
        expr: max by (job, archive) (sherd_condition{name="ArchiveDamaged"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Damaged archives: {{ $labels.archive }}. Find out what changed the file, such as a bucket's lifecycle rule, and clear the state. See docs/operating/backup.md#verification."
      - alert: SherdArchiveUnusable
        expr: max by (job, archive) (sherd_condition{name="ArchiveUnusable"}) > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "Archives without a full backup since their damage: {{ $labels.archive }}. Make sure that the new full backup completes. If the archive is paused, run \"sherd backup run NAME\". See docs/operating/backup.md#verification."
      - alert: SherdArchiveMissing
        expr: max by (job) (sherd_condition{name="ArchiveMissing"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Clusters whose backups have ended: {{ $value }}. Run CREATE ARCHIVE. If this cluster needs no backups, say so with the statement BACKUP NOT NEEDED. See docs/operating/backup.md#a-cluster-without-an-archive."
      - alert: SherdTrialRestoreFailed
        expr: max by (job, archive) (sherd_condition{name="TrialRestoreFailed"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Archives whose last trial restore has failed: {{ $labels.archive }}. Correct the cause, and run \"sherd backup run NAME\" and \"sherd backup verify --restore NAME\". See docs/operating/backup.md#trial-restores."
      - alert: SherdTrialRestoreOverdue
        expr: max by (job, archive) (sherd_condition{name="TrialRestoreOverdue"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Archives whose trial restore is overdue: {{ $labels.archive }}. Resume the archive if it is paused, and run \"sherd backup verify --restore NAME\". If a trial takes longer than its interval, lengthen the interval. See docs/operating/backup.md#trial-restores."
      - alert: SherdSwitchUnfinished
        expr: max by (job, database) (sherd_condition{name="SwitchUnfinished"}) > 0
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Migrations whose cutover or way back has not finished a minute after it stopped writes: {{ $labels.database }}. Perhaps neither server takes writes. Unless that command is still running, run it again. \"sherd migrate status\" shows the stage. See docs/using/migrate.md#cut-over."
      - alert: SherdWayBackDead
        expr: max by (job, slot) (sherd_condition{name="WayBackDead"}) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Migrations whose way back is dead: {{ $labels.slot }}. Run \"sherd migrate status\", and read the log of the old server. Repair the stream, or give the way back up with \"sherd migrate finish\". See docs/using/migrate.md."
      - alert: SherdSlotBehind
        expr: max by (job, slot) (sherd_condition{name="SlotBehind"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Replication slots that are over an hour behind: {{ $labels.slot }}. Restart or speed up the slot's consumer before the slot reaches its limits, or drop the slot. See docs/using/change-streams.md#limits-of-slots."
      - alert: SherdSlotLost
        expr: max by (job, slot) (sherd_condition{name="SlotLost"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Lost replication slots: {{ $labels.slot }}. Drop the slot. Its consumer needs a new one, and must copy the tables again. See docs/using/change-streams.md#limits-of-slots."
      - alert: SherdSubscriptionStopped
        expr: max without (name) (sherd_condition{name="SubscriptionStopped"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Stopped subscriptions: {{ $labels.subscription }}. The view sherd_subscriptions in its database has the error and the remedy. The source keeps its WAL meanwhile. See docs/using/subscriptions.md#when-it-stops."
      - alert: SherdSubscriptionFailing
        expr: max by (job, subscription) (sherd_condition{name="SubscriptionFailing"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Subscriptions that fail and try again: {{ $labels.subscription }}. The view sherd_subscriptions in its database has the error. Check that the source is up and can be reached. See docs/using/subscriptions.md#when-it-stops."
      - alert: SherdSubscriptionBehind
        expr: max by (job, subscription) (sherd_condition{name="SubscriptionBehind"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Subscriptions that are far behind their source: {{ $labels.subscription }}. If applied_lsn in sherd_subscriptions stands still, look for a lock in sherd_lock_waits, and for a standby that the source waits for. The source keeps its WAL meanwhile. See docs/using/subscriptions.md#when-it-falls-behind."
      - alert: SherdSubscriptionGap
        expr: max by (job, subscription) (sherd_condition{name="SubscriptionGap"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Subscriptions with tables that may have missed changes: {{ $labels.subscription }}. The view sherd_subscriptions in its database names the tables, and the statement that copies them again. See docs/using/subscriptions.md#when-a-table-is-published-anew."
      - alert: SherdStandbyBehind
        expr: max by (job) (sherd_condition{name="StandbyBehind"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Standbys that do not follow, or are over a minute behind: {{ $value }}. A loss of the primary would lose more commits. \"sherd standby status\" on the standby has the cause. See docs/operating/standby.md#when-the-standby-falls-behind."
      - alert: SherdRolesChanging
        expr: max by (job) (sherd_condition{name="RolesChanging"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Unfinished switchovers and promotions: {{ $value }}. If this lasts, repeat the switchover or promotion on the standby, with the same options. See docs/operating/standby.md#an-interrupted-switchover."
      - alert: SherdOldPrimaryUnreached
        expr: max by (job) (sherd_condition{name="OldPrimaryUnreached"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Old primaries that may still accept writes: {{ $value }}. Keep clients away from that site until this one reaches it. If it is gone for good, run \"sherd standby drop\". See docs/operating/standby.md#losing-the-primary."
      - alert: SherdSiteReplaced
        expr: max by (job) (sherd_condition{name="SiteReplaced"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Old primaries that have not rejoined: {{ $value }}. Save the output of \"sherd standby lost\", and run \"sherd standby rejoin\". See docs/operating/standby.md#the-way-back."
      - alert: SherdPromotedWithoutArchive
        expr: max by (job) (sherd_condition{name="PromotedWithoutArchive"}) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Promoted sites without an archive: {{ $value }}. No archive has come from the other site. Run CREATE ARCHIVE. See docs/operating/standby.md#what-runs-on-which-site."
      - alert: SherdStandbyLacksBackupKey
        expr: max without (name) (sherd_condition{name="StandbyLacksBackupKey"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Nodes of a standby that lack a backup key of the primary: {{ $labels.instance }}. Give the node the keys of the primary's backup.key_file. Otherwise it cannot read or continue the archives after a promotion. See docs/operating/equal-keys.md#the-keys-of-backups."
      - alert: SherdKeysDiffer
        expr: max by (job, key) (sherd_condition{name="KeysDiffer"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Keys of the configuration on which nodes disagree: {{ $labels.key }}. Give all nodes the same value. See docs/operating/equal-keys.md."
      - alert: SherdNodeNotEncrypted
        expr: max by (job) (sherd_condition{name="NodeNotEncrypted"}) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Nodes without encryption among encrypted ones: {{ $value }}. Set storage.key_file, and restart the node. See docs/operating/encryption.md#converting-an-existing-node."
      - alert: SherdCertificateEndsSoon
        expr: max without (name) (sherd_condition{name="CertificateEndsSoon"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Certificates that expire within 30 days: {{ $labels.instance }}. Renew the node's certificate, or replace the CA if that expires, and send SIGHUP. After either has expired, nobody can connect to the node. See docs/operating/security.md#rotation."
      - alert: SherdRevocationsOutdated
        expr: max without (name) (sherd_condition{name="RevocationsOutdated"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes whose certificate revocation list has expired or was not read again: {{ $labels.instance }}. Put a current list into tls.crl_file, and send SIGHUP. If that fails, error.log has the reason. The old list applies until then. See docs/operating/security.md#revocation."
      - alert: SherdLoginsRefused
        expr: max without (name) (sherd_condition{name="LoginsRefused"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes that refuse many logins: {{ $labels.instance }}. The failed login events in audit.log show the role and the address."
      - alert: SherdAuditFailing
        expr: max without (name) (sherd_condition{name="AuditFailing"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Nodes that cannot write their audit log: {{ $labels.instance }}. Free space in log.dir, or correct its permissions. Do that before you stop the node, or the lines that wait in its memory are lost. See docs/operating/audit.md#overload-and-crashes."
      - alert: SherdAuditLinesLost
        expr: max without (name) (sherd_condition{name="AuditLinesLost"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Recently dropped audit lines: {{ $labels.instance }}. The dropped events cannot be recovered. Free space in log.dir, or move it to a faster disk. Audit fewer statements, raise audit.queue, or reject work instead. See docs/operating/audit.md#overload-and-crashes."
      - alert: SherdAuditRefusesWork
        expr: max without (name) (sherd_condition{name="AuditRefusesWork"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Nodes that refuse work because their audit log is behind: {{ $labels.instance }}. Free space in log.dir, or move it to a faster disk. If lines may be lost, set audit.overload to drop, and send SIGHUP. See docs/operating/audit.md#overload-and-crashes."
      - alert: SherdLoginProviderFailing
        expr: max without (name) (sherd_condition{name="LoginProviderFailing"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Login rules whose directory or issuer cannot be used: {{ $labels.instance }}. Bring the directory or the issuer back, or correct the rule. The node's log and \"sherd login test\" tell the reason. See docs/operating/logins.md#finding-out-why-a-login-fails."
      - alert: SherdClockOff
        expr: max without (name) (sherd_condition{name="ClockOff"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes whose clock is more than five seconds from the cluster's time: {{ $labels.instance }}. Correct that machine's clock. The node uses the cluster's time meanwhile. If you have set all clocks back on purpose, wait ten minutes or run \"sherd clock confirm\". See docs/operating/production.md#clocks."
      - alert: SherdClockJumped
        expr: max by (job) (sherd_condition{name="ClockJumped"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Jumps of the time that hold up expiry: {{ $value }}. If the clocks are wrong, correct them within ten minutes. If they are right, expiry resumes by itself, or at once after \"sherd clock confirm\". See docs/operating/production.md#clocks."
      - alert: SherdClockLags
        expr: max without (name) (sherd_condition{name="ClockLags"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes whose clock has lost time: {{ $labels.instance }}. The node is slower until an hour has passed or it restarts. Stop sherdd before its machine is paused, and give chrony maxslewrate 5000 on all machines. See docs/operating/production.md#clocks."
      - alert: SherdAuditTableMissing
        expr: max without (name) (sherd_condition{name="AuditTableMissing"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Nodes that audit a table which does not exist: {{ $labels.instance }}. If the name is misspelt or the table was renamed, correct audit.tables, and send SIGHUP. Names are case-sensitive, and have no quotes. See docs/operating/audit.md."
      - alert: SherdStatementBlocked
        expr: max by (job) (sherd_condition{name="StatementBlocked"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Statements and jobs that are blocked because they have caused a crash: {{ $value }}. Report the stack in that node's error.log, and restart the node. When the cause is gone, pass the id to sherd_unblock(). See docs/operating/faults.md#blocked-statements."
      - alert: SherdClaimedByOtherCluster
        expr: max without (name) (sherd_condition{name="ClaimedByOtherCluster"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes that another cluster regards as its member: {{ $labels.instance }}. If the node has lost its data directory, it has formed a new, empty cluster. Stop it, and mount its disk or add it as a new node. Otherwise stop the nodes of the former cluster. See docs/operating/nodes.md#add."
      - alert: SherdNewerTimeZones
        expr: max without (name) (sherd_condition{name="NewerTimeZones"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes whose host has a newer tzdata than the cluster: {{ $labels.instance }}. Run \"sherd zones load\" on a host that has it, against the primary site. Until then, all nodes use the cluster's older time zones. See docs/operating/time-zones.md."
      - alert: SherdReloadFailed
        expr: max without (name) (sherd_condition{name="ReloadFailed"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Nodes that have rejected a changed configuration: {{ $labels.instance }}. The node's error.log gives the reason. Correct the file, and send SIGHUP again. Until then, the old access rules apply, and a restart may fail. See docs/reference/monitoring.md#logs."
      - alert: SherdRebuildPending
        expr: max by (job) (sherd_condition{name="RebuildPending"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Objects that are being rebuilt under new rules: {{ $value }}. This ends by itself. Until then queries do not use them, and writes to a unique key may wait. See docs/operating/rules.md."
      - alert: SherdRebuildBlocked
        expr: max by (job) (sherd_condition{name="RebuildBlocked"}) > 0
        labels: {severity: warning}
        annotations:
          summary: "Objects that cannot be rebuilt under new rules: {{ $value }}. Correct or delete the rows that the query lists. The rebuild then ends by itself. See docs/operating/rules.md#rows-that-are-in-the-way."
