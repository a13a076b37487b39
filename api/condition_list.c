/*
 * The list of api/conditions.h. scripts/alerts.py reads this file, and writes config/alerts.yaml and the
 * tables of docs/operating/alerts.md, with the comments between the rows as headings. Run it after a change.
 */
#include "api/conditions.h"

/* clang-format off */
const struct condition conditions[CONDITION_COUNT] = {
    /* ---- Availability ---- */
    [CONDITION_DOWN] = {
        .name = "Down", .severity = SEVERITY(CRITICAL), .source = CONDITION_OF_GAUGE,
        .counted = "clusters in which no node answers",
        .remedy = "If \"sherd status\" works, repair the scraping. Otherwise look for startup errors in error.log. "
                  "If all disks are lost, restore a backup.",
        .page = "operating/faults.md#a-server-does-not-start",
        .pages = true, .delay = "1m", .expression = "max by (job) (up{job=\"sherd\"}) == 0"},
    [CONDITION_MAJORITY_LOST] = {
        .name = "MajorityLost", .severity = SEVERITY(CRITICAL), .source = CONDITION_OF_GAUGE, .label = "instance",
        .counted = "nodes that cannot reach a majority of the metadata group",
        .remedy = "\"sherd status\" against that node names the nodes that it cannot reach. Start them. If they are "
                  "healthy, check its gRPC and Raft ports.",
        .page = "operating/monitoring.md#a-node-that-cannot-serve",
        .pages = true, .delay = "15s", .expression = "sherd_majority_lost == 1"},
    [CONDITION_NO_METADATA_LEADER] = {
        .name = "NoMetadataLeader", .severity = SEVERITY(CRITICAL), .source = CONDITION_OF_GAUGE,
        .counted = "metadata groups without a leader",
        .remedy = "An election takes a few seconds. If this lasts, start the group's members, or repair the network, "
                  "until a majority is connected. If a majority of their disks is lost, restore a backup or rescue "
                  "the cluster.",
        .page = "operating/rescue.md",
        .pages = true, .delay = "30s", .expression = "max by (job) (sherd_meta_leader) == 0"},
    [CONDITION_SHARDS_WITHOUT_LEADER] = {
        .name = "ShardsWithoutLeader", .severity = SEVERITY(CRITICAL), .source = CONDITION_OF_CLUSTER,
        .counted = "shards without a leader",
        .remedy = "Start the nodes of these shards. If those are up, check their Raft ports and disk latency. If a "
                  "majority of a shard's disks is lost, see \"sherd help rescue\".",
        .page = "operating/rescue.md",
        .pages = true, .delay = "30s"},
    [CONDITION_NODES_DEAD] = {
        .name = "NodesDead", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "nodes that are down",
        .remedy = "Start the node or repair the network, or replace the node if its disk is lost. Postpone "
                  "maintenance on other nodes.",
        .page = "operating/nodes.md",
        .delay = "2m"},
    [CONDITION_LINKS_BROKEN] = {
        .name = "LinksBroken", .severity = SEVERITY(WARNING), .source = CONDITION_OF_GAUGE, .tag = "LINK",
        .counted = "broken links",
        .remedy = "The LINK lines of \"sherd status\" name the nodes, the ports and the likely cause.",
        .page = "operating/monitoring.md#broken-links",
        .delay = "5m", .expression = "max by (job) (max_over_time(sherd_links_broken[1m])) > 0"},
    [CONDITION_NO_FAILURE_TOLERATED] = {
        .name = "NoFailureTolerated", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "clusters that can take fewer failures than their replicas or nodes allow",
        .remedy = "Repair what weakens the group of replicas before any maintenance. If fewer than three nodes have "
                  "the role metadata or shard, this is only a notice, but the alert fires.",
        .page = "operating/monitoring.md#failures-that-the-cluster-can-take",
        .delay = "10m"},
    [CONDITION_NODE_NOT_READY] = {
        .name = "NodeNotReady", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_GAUGE, .label = "instance",
        .counted = "nodes that are not ready",
        .remedy = "The node's /ready gives the reason. If it is shown as paused after maintenance, run "
                  "\"sherd node keep N\". Take removed nodes out of Prometheus.",
        .page = "operating/monitoring.md#health",
        .delay = "5m", .expression = "up{job=\"sherd\"} == 0 or sherd_ready == 0"},

    /* ---- Replication and data integrity ---- */
    [CONDITION_SHARDS_UNDERREPLICATED] = {
        .name = "ShardsUnderreplicated", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "shards that lack a replica",
        .remedy = "If the number is falling, wait. Otherwise start the missing node, or add one, since a cluster of "
                  "three has no spare. Check that the other nodes have free space.",
        .delay = "15m"},
    [CONDITION_REPLICA_BEHIND] = {
        .name = "ReplicaBehind", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_CLUSTER,
        .counted = "clusters with a replica that is over 10,000 entries behind",
        .remedy = "Find the shard in the column lag of \"sherd status\", and check the disk, CPU and network of its "
                  "nodes. Reduce bulk writes.",
        .delay = "10m"},
    [CONDITION_GROUPS_IN_ONE_REGION] = {
        .name = "GroupsInOneRegion", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_CLUSTER,
        .counted = "groups that the loss of one region would stop",
        .remedy = "Run \"sherd shard balance on\", and release pinned shards. Check that three regions have live nodes "
                  "with all roles and free space.",
        .page = "operating/regions.md",
        .delay = "6h"},
    [CONDITION_PLACEMENT_RULE_UNMET] = {
        .name = "PlacementRuleUnmet", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .tag = "PLACEMENT",
        .counted = "placement rules that are not met",
        .remedy = "Start or add nodes in the rule's regions, release pinned shards, or change the rule.",
        .page = "operating/regions.md#checking-rules",
        .delay = "6h"},
    [CONDITION_REPLICA_DIVERGED] = {
        .name = "ReplicaDiverged", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .tag = "REPLACED",
        .counted = "replicas that had wrong rows within the last day",
        .remedy = "The cluster rebuilds the replica, but clients may have read wrong rows. Check the node's hardware.",
        .page = "operating/check.md#comparing-replicas",
        .pages = true},
    [CONDITION_REPLICAS_DIFFER] = {
        .name = "ReplicasDiffer", .severity = SEVERITY(CRITICAL), .source = CONDITION_OF_CLUSTER, .tag = "DAMAGE",
        .counted = "groups with replicas that differ",
        .remedy = "Run \"sherd check --replicas\", and follow the manual.",
        .page = "operating/check.md#replicas-that-differ",
        .pages = true},
    [CONDITION_FILE_DAMAGED] = {
        .name = "FileDamaged", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE, .tag = "DAMAGE",
        .counted = "damaged files that are not repaired",
        .remedy = "The node repairs the file as soon as it reaches a good copy, so start all nodes, and finish any upgrade. "
                  "Do not delete the file. If no good copy is left, restore a backup.",
        .page = "operating/check.md#damaged-files",
        .pages = true, .delay = "1m"},
    [CONDITION_FILE_REPAIRED] = {
        .name = "FileRepaired", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "files that were repaired within the last day",
        .remedy = "Look for disk errors in the kernel's log, and for programs that change the data directory.",
        .page = "operating/check.md#damaged-files"},
    [CONDITION_DISK_FAILING] = {
        .name = "DiskFailing", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "disks with three or more repairs within the last day",
        .remedy = "Replace the node's disk. Meanwhile the node avoids leadership, if most other nodes have sound disks.",
        .page = "operating/nodes.md"},
    [CONDITION_RESCUE_UNDER_WAY] = {
        .name = "RescueUnderWay", .severity = SEVERITY(CRITICAL), .source = CONDITION_OF_CLUSTER,
        .counted = "unfinished rescues",
        .remedy = "Go on with \"sherd rescue\".",
        .page = "operating/rescue.md",
        .pages = true},
    [CONDITION_SHARDS_RESCUED] = {
        .name = "ShardsRescued", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "rescued shards",
        .remedy = "Check the tables that the view sherd_rescued_shards lists, and then run \"sherd rescue --acknowledge\".",
        .page = "operating/rescue.md#3-after-the-rescue",
        .pages = true},

    /* ---- Resources ---- */
    [CONDITION_LOW_ON_SPACE] = {
        .name = "LowOnSpace", .severity = SEVERITY(WARNING), .source = CONDITION_OF_GAUGE, .label = "instance",
        .counted = "nodes that are low on disk space",
        .remedy = "Free space on the file system of storage.data_dir, but never delete files in raft/ or state/. Or DROP "
                  "or TRUNCATE tables, or DELETE rows in small transactions, and then run VACUUM as a superuser.",
        .page = "operating/disk-space.md",
        .pages = true, .expression = "sherd_low_on_space == 1"},
    [CONDITION_REPLICA_DOES_NOT_FIT] = {
        .name = "ReplicaDoesNotFit", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "shards with a replica whose node has no room for a snapshot",
        .remedy = "That node logs a warning. Give it more space, or add a node. Or delete rows and run VACUUM as a "
                  "superuser, which then gives up the history of all tables.",
        .page = "operating/disk-space.md#what-a-node-does",
        .delay = "5m"},
    [CONDITION_DISK_FILLS_UP] = {
        .name = "DiskFillsUp", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "disks that will be full within a day",
        .remedy = "Enlarge the disk or add nodes. Look for old row versions, temporary files (sherd_temp_bytes) or "
                  "resharding (sherd_jobs).",
        .page = "operating/disk-space.md",
        .delay = "1h"},
    [CONDITION_GARBAGE_COLLECTION_HELD_BACK] = {
        .name = "GarbageCollectionHeldBack", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_GAUGE,
        .label = "holder", .tag = "WARNING",
        .counted = "holders of old row versions",
        .remedy = "Old row versions pile up until it ends. \"sherd status\" names the cause, and the statement that ends it.",
        .page = "operating/monitoring.md#old-transactions-and-garbage-collection",
        .expression = "max by (job, holder) (sherd_gc_held_back_seconds) > 3600"},
    [CONDITION_DISK_STALLS] = {
        .name = "DiskStalls", .severity = SEVERITY(WARNING), .source = CONDITION_OF_GAUGE, .label = "instance", .tag = "DISK",
        .counted = "slow disks",
        .remedy = "The node's shards can take no further failure. Check the device, its limits and what else uses it, "
                  "or replace the node.",
        .page = "operating/faults.md#disk-faults",
        .pages = true, .delay = "2m", .expression = "max_over_time(sherd_disk_health[1m]) >= 2"},
    [CONDITION_SLOW_DISK] = {
        .name = "SlowDisk", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "disks on which over 1 % of the syncs are slow",
        .remedy = "Commits wait for these syncs. Drain the node while you investigate its disk.",
        .delay = "10m"},
    [CONDITION_SPATIAL_FILE_MISSING] = {
        .name = "SpatialFileMissing", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes that lack a file of GEOS or PROJ",
        .remedy = "Install the server again, with its folders lib/sherd/spatial and share/sherd/proj. After an upgrade or a "
                  "change in sql.grids_dir, restart the node.",
        .page = "reference/sql/spatial.md#libraries-and-limits",
        .delay = "1m"},
    [CONDITION_MEMORY_SHORT] = {
        .name = "MemoryShort", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "nodes that use over 90 % of their memory limit",
        .remedy = "Cancel large statements. Raise node.memory_mb or lower sql.session_memory_mb, and send SIGHUP. "
                  "Otherwise use fewer connections or add nodes.",
        .delay = "10m"},
    [CONDITION_OBJECT_IDS_RUN_OUT] = {
        .name = "ObjectIdsRunOut", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes that see the cluster's object ids, or a table's index ids, run out",
        .remedy = "Create fewer permanent tables, copies and branches. Temporary tables reuse their ids. Before "
                  "the end, move to a new cluster by restoring a backup, which numbers the objects anew. "
                  "For index ids, create the table anew that error.log names.",
        .page = "reference/limits.md#object-ids"},
    [CONDITION_SEQUENCE_RUNS_OUT] = {
        .name = "SequenceRunsOut", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "nodes that draw from the last quarter of a sequence",
        .remedy = "Find it by comparing last_value with max_value in pg_sequences, in each database. Change the "
                  "sequence and its column to bigint, or raise its MAXVALUE.",
        .page = "reference/limits.md#other-counters"},

    /* ---- Statements ---- */
    [CONDITION_MANY_ERRORS] = {
        .name = "ManyErrors", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "nodes on which over 5 % of the statements fail",
        .remedy = "Find the SQLSTATE in the application's log. 40001 and 40P01 indicate contention.",
        .page = "using/transactions.md#finding-the-statements",
        .delay = "10m"},
    [CONDITION_PLAN_WORSE] = {
        .name = "PlanWorse", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "nodes with statements whose plan is clearly worse than the one before",
        .remedy = "The view sherd_plan_regressions shows both plans. Remove the cause, or bring the earlier plan back "
                  "with sherd_pin_plan().",
        .page = "operating/plans.md",
        .delay = "1m"},
    [CONDITION_LONG_TRANSACTION] = {
        .name = "LongTransaction", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_GAUGE, .label = "instance",
        .tag = "WARNING",
        .counted = "long transactions",
        .remedy = "End the session that \"sherd status\" names, and set idle_in_transaction_session_timeout.",
        .page = "operating/monitoring.md#old-transactions-and-garbage-collection",
        .expression = "sherd_txn_oldest_seconds > 3600"},
    [CONDITION_UNKNOWN_OUTCOMES] = {
        .name = "UnknownOutcomes", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "recent commits with an unknown outcome",
        .remedy = "Look the outcome up soon. If it is not known, inspect the data before you repeat the work. Look for "
                  "a node or network failure at that time.",
        .page = "using/transactions.md#unknown-commit-outcomes"},
    [CONDITION_DEFECT] = {
        .name = "Defect", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "sessions that an internal error has ended recently",
        .remedy = "Report the error with the stack trace and the statement from error.log, and avoid that statement. "
                  "Restart the node if this happens often.",
        .page = "operating/faults.md#internal-errors"},

    /* ---- Backup jobs ---- */
    [CONDITION_ARCHIVE_FAILING] = {
        .name = "ArchiveFailing", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "archive",
        .counted = "failing archives",
        .remedy = "Check the location, its space and its credentials. The archive tries again by itself, or at once with "
                  "\"sherd backup run NAME\".",
        .page = "operating/backup.md#when-an-archive-falls-behind",
        .delay = "5m"},
    [CONDITION_BACKUP_BEHIND] = {
        .name = "BackupBehind", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "archive",
        .counted = "archives that are behind by three intervals and 15 minutes",
        .remedy = "Read the error in \"sherd backup status\", and check that every shard has a leader. Resume the archive "
                  "if it is paused, and run \"sherd backup run NAME\". Act within its hold time.",
        .page = "operating/backup.md#when-an-archive-falls-behind",
        .pages = true, .keeps_labels = true},
    [CONDITION_BACKUP_FAILED] = {
        .name = "BackupFailed", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "backups, restores and verifications that have recently failed or were cancelled",
        .remedy = "Correct the error that \"sherd backup status\" or the log shows. Only scheduled jobs run again by themselves."},
    [CONDITION_ARCHIVE_GAP] = {
        .name = "ArchiveGap", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_CLUSTER, .label = "archive",
        .counted = "archives whose recovery window has a gap",
        .remedy = "No time within the gap can be restored. The notice ends when the backups before the gap have expired.",
        .page = "operating/backup.md#when-an-archive-falls-behind"},
    [CONDITION_ARCHIVE_DAMAGED] = {
        .name = "ArchiveDamaged", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "archive",
        .tag = "DAMAGE",
        .counted = "damaged archives",
        .remedy = "Find out what changed the file, such as a bucket's lifecycle rule, and clear the state.",
        .page = "operating/backup.md#verification",
        .pages = true},
    [CONDITION_ARCHIVE_UNUSABLE] = {
        .name = "ArchiveUnusable", .severity = SEVERITY(CRITICAL), .source = CONDITION_OF_CLUSTER, .label = "archive",
        .counted = "archives without a full backup since their damage",
        .remedy = "Make sure that the new full backup completes. If the archive is paused, run \"sherd backup run NAME\".",
        .page = "operating/backup.md#verification",
        .pages = true, .delay = "1h"},
    [CONDITION_ARCHIVE_MISSING] = {
        .name = "ArchiveMissing", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "clusters whose backups have ended",
        .remedy = "Run CREATE ARCHIVE. If this cluster needs no backups, say so with the statement BACKUP NOT NEEDED.",
        .page = "operating/backup.md#a-cluster-without-an-archive",
        .delay = "15m"},
    [CONDITION_TRIAL_RESTORE_FAILED] = {
        .name = "TrialRestoreFailed", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "archive",
        .counted = "archives whose last trial restore has failed",
        .remedy = "Correct the cause, and run \"sherd backup run NAME\" and \"sherd backup verify --restore NAME\".",
        .page = "operating/backup.md#trial-restores"},
    [CONDITION_TRIAL_RESTORE_OVERDUE] = {
        .name = "TrialRestoreOverdue", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "archive",
        .counted = "archives whose trial restore is overdue",
        .remedy = "Resume the archive if it is paused, and run \"sherd backup verify --restore NAME\". If a trial takes "
                  "longer than its interval, lengthen the interval.",
        .page = "operating/backup.md#trial-restores"},

    /* ---- Replication slots ---- */
    [CONDITION_SWITCH_UNFINISHED] = {
        .name = "SwitchUnfinished", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "database",
        .counted = "migrations whose cutover or way back has not finished a minute after it stopped writes",
        .remedy = "Perhaps neither server takes writes. Unless that command is still running, run it again. \"sherd migrate "
                  "status\" shows the stage.",
        .page = "using/migrate.md#cut-over",
        .pages = true, .delay = "15s"},
    [CONDITION_WAY_BACK_DEAD] = {
        .name = "WayBackDead", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "slot",
        .counted = "migrations whose way back is dead",
        .remedy = "Run \"sherd migrate status\", and read the log of the old server. Repair the stream, or give the way "
                  "back up with \"sherd migrate finish\".",
        .page = "using/migrate.md",
        .pages = true, .delay = "2m"},
    [CONDITION_SLOT_BEHIND] = {
        .name = "SlotBehind", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "slot",
        .counted = "replication slots that are over an hour behind",
        .remedy = "Restart or speed up the slot's consumer before the slot reaches its limits, or drop the slot.",
        .page = "using/change-streams.md#limits-of-slots",
        .delay = "15m"},
    [CONDITION_SLOT_LOST] = {
        .name = "SlotLost", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "slot", .tag = "LOST",
        .counted = "lost replication slots",
        .remedy = "Drop the slot. Its consumer needs a new one, and must copy the tables again.",
        .page = "using/change-streams.md#limits-of-slots",
        .pages = true},
    [CONDITION_SUBSCRIPTION_STOPPED] = {
        .name = "SubscriptionStopped", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "subscription",
        .counted = "stopped subscriptions",
        .remedy = "The view sherd_subscriptions in its database has the error and the remedy. The source keeps its WAL meanwhile.",
        .page = "using/subscriptions.md#when-it-stops",
        .keeps_labels = true},
    [CONDITION_SUBSCRIPTION_FAILING] = {
        .name = "SubscriptionFailing", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "subscription",
        .counted = "subscriptions that fail and try again",
        .remedy = "The view sherd_subscriptions in its database has the error. Check that the source is up and can be reached.",
        .page = "using/subscriptions.md#when-it-stops",
        .delay = "15m"},
    [CONDITION_SUBSCRIPTION_BEHIND] = {
        .name = "SubscriptionBehind", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "subscription",
        .counted = "subscriptions that are far behind their source",
        .remedy = "If applied_lsn in sherd_subscriptions stands still, look for a lock in sherd_lock_waits, and for a standby "
                  "that the source waits for. The source keeps its WAL meanwhile.",
        .page = "using/subscriptions.md#when-it-falls-behind",
        .delay = "15m"},
    [CONDITION_SUBSCRIPTION_GAP] = {
        .name = "SubscriptionGap", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "subscription",
        .counted = "subscriptions with tables that may have missed changes",
        .remedy = "The view sherd_subscriptions in its database names the tables, and the statement that copies them again.",
        .page = "using/subscriptions.md#when-a-table-is-published-anew",
        .delay = "5m"},

    /* ---- The standby ---- */
    [CONDITION_STANDBY_BEHIND] = {
        .name = "StandbyBehind", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "standbys that do not follow, or are over a minute behind",
        .remedy = "A loss of the primary would lose more commits. \"sherd standby status\" on the standby has the cause.",
        .page = "operating/standby.md#when-the-standby-falls-behind",
        .delay = "5m"},
    [CONDITION_ROLES_CHANGING] = {
        .name = "RolesChanging", .severity = SEVERITY(CRITICAL), .source = CONDITION_OF_CLUSTER,
        .counted = "unfinished switchovers and promotions",
        .remedy = "If this lasts, repeat the switchover or promotion on the standby, with the same options.",
        .page = "operating/standby.md#an-interrupted-switchover",
        .pages = true, .delay = "1m"},
    [CONDITION_OLD_PRIMARY_UNREACHED] = {
        .name = "OldPrimaryUnreached", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "old primaries that may still accept writes",
        .remedy = "Keep clients away from that site until this one reaches it. If it is gone for good, run "
                  "\"sherd standby drop\".",
        .page = "operating/standby.md#losing-the-primary",
        .delay = "1m"},
    [CONDITION_SITE_REPLACED] = {
        .name = "SiteReplaced", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "old primaries that have not rejoined",
        .remedy = "Save the output of \"sherd standby lost\", and run \"sherd standby rejoin\".",
        .page = "operating/standby.md#the-way-back",
        .delay = "15m"},
    [CONDITION_PROMOTED_WITHOUT_ARCHIVE] = {
        .name = "PromotedWithoutArchive", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_CLUSTER,
        .counted = "promoted sites without an archive",
        .remedy = "No archive has come from the other site. Run CREATE ARCHIVE.",
        .page = "operating/standby.md#what-runs-on-which-site",
        .delay = "1h"},
    [CONDITION_STANDBY_LACKS_KEY] = {
        .name = "StandbyLacksBackupKey", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes of a standby that lack a backup key of the primary",
        .remedy = "Give the node the keys of the primary's backup.key_file. Otherwise it cannot read or continue the archives "
                  "after a promotion.",
        .page = "operating/equal-keys.md#the-keys-of-backups",
        .delay = "30m"},

    /* ---- Configuration ---- */
    [CONDITION_KEYS_DIFFER] = {
        .name = "KeysDiffer", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER, .label = "key",
        .counted = "keys of the configuration on which nodes disagree",
        .remedy = "Give all nodes the same value.",
        .page = "operating/equal-keys.md",
        .delay = "30m"},

    /* ---- Security ---- */
    [CONDITION_NODE_NOT_ENCRYPTED] = {
        .name = "NodeNotEncrypted", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "nodes without encryption among encrypted ones",
        .remedy = "Set storage.key_file, and restart the node.",
        .page = "operating/encryption.md#converting-an-existing-node",
        .delay = "30m"},
    [CONDITION_CERTIFICATE_ENDS_SOON] = {
        .name = "CertificateEndsSoon", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "certificates that expire within 30 days",
        .remedy = "Renew the node's certificate, or replace the CA if that expires, and send SIGHUP. "
                  "After either has expired, nobody can connect to the node.",
        .page = "operating/security.md#rotation"},
    [CONDITION_REVOCATIONS_OUTDATED] = {
        .name = "RevocationsOutdated", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes whose certificate revocation list has expired or was not read again",
        .remedy = "Put a current list into tls.crl_file, and send SIGHUP. If that fails, error.log has the reason. "
                  "The old list applies until then.",
        .page = "operating/security.md#revocation"},
    [CONDITION_LOGINS_REFUSED] = {
        .name = "LoginsRefused", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "nodes that refuse many logins",
        .remedy = "The failed login events in audit.log show the role and the address."},
    [CONDITION_AUDIT_FAILING] = {
        .name = "AuditFailing", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes that cannot write their audit log",
        .remedy = "Free space in log.dir, or correct its permissions. Do that before you stop the node, or the lines that "
                  "wait in its memory are lost.",
        .page = "operating/audit.md#overload-and-crashes",
        .delay = "1m"},
    [CONDITION_AUDIT_LINES_LOST] = {
        .name = "AuditLinesLost", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "recently dropped audit lines",
        .remedy = "The dropped events cannot be recovered. Free space in log.dir, or move it to a faster disk. Audit fewer "
                  "statements, raise audit.queue, or reject work instead.",
        .page = "operating/audit.md#overload-and-crashes",
        .pages = true},
    [CONDITION_AUDIT_REFUSES_WORK] = {
        .name = "AuditRefusesWork", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes that refuse work because their audit log is behind",
        .remedy = "Free space in log.dir, or move it to a faster disk. If lines may be lost, set audit.overload to drop, and "
                  "send SIGHUP.",
        .page = "operating/audit.md#overload-and-crashes",
        .pages = true, .delay = "1m"},
    [CONDITION_LOGIN_PROVIDER_FAILING] = {
        .name = "LoginProviderFailing", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "login rules whose directory or issuer cannot be used",
        .remedy = "Bring the directory or the issuer back, or correct the rule. The node's log and \"sherd login test\" tell "
                  "the reason.",
        .page = "operating/logins.md#finding-out-why-a-login-fails",
        .delay = "1m"},
    [CONDITION_CLOCK_OFF] = {
        .name = "ClockOff", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes whose clock is more than five seconds from the cluster's time",
        .remedy = "Correct that machine's clock. The node uses the cluster's time meanwhile. If you have set all clocks "
                  "back on purpose, wait ten minutes or run \"sherd clock confirm\".",
        .page = "operating/production.md#clocks"},
    [CONDITION_CLOCK_JUMPED] = {
        .name = "ClockJumped", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_CLUSTER,
        .counted = "jumps of the time that hold up expiry",
        .remedy = "If the clocks are wrong, correct them within ten minutes. If they are right, expiry resumes by "
                  "itself, or at once after \"sherd clock confirm\".",
        .page = "operating/production.md#clocks"},
    [CONDITION_CLOCK_LAGS] = {
        .name = "ClockLags", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes whose clock has lost time",
        .remedy = "The node is slower until an hour has passed or it restarts. Stop sherdd before its machine is paused, "
                  "and give chrony maxslewrate 5000 on all machines.",
        .page = "operating/production.md#clocks"},
    [CONDITION_AUDIT_TABLE_MISSING] = {
        .name = "AuditTableMissing", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "nodes that audit a table which does not exist",
        .remedy = "If the name is misspelt or the table was renamed, correct audit.tables, and send SIGHUP. Names are "
                  "case-sensitive, and have no quotes.",
        .page = "operating/audit.md",
        .delay = "5m"},

    /* ---- Crashes ---- */
    [CONDITION_STATEMENT_BLOCKED] = {
        .name = "StatementBlocked", .severity = SEVERITY(WARNING), .source = CONDITION_OF_CLUSTER,
        .counted = "statements and jobs that are blocked because they have caused a crash",
        .remedy = "Report the stack in that node's error.log, and restart the node. When the cause is gone, pass the id to "
                  "sherd_unblock().",
        .page = "operating/faults.md#blocked-statements"},

    /* ---- Configuration ---- */
    [CONDITION_OTHER_CLUSTER] = {
        .name = "ClaimedByOtherCluster", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes that another cluster regards as its member",
        .remedy = "If the node has lost its data directory, it has formed a new, empty cluster. Stop it, and mount its disk or "
                  "add it as a new node. Otherwise stop the nodes of the former cluster.",
        .page = "operating/nodes.md#add"},
    [CONDITION_NEWER_TIME_ZONES] = {
        .name = "NewerTimeZones", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_NODE,
        .counted = "nodes whose host has a newer tzdata than the cluster",
        .remedy = "Run \"sherd zones load\" on a host that has it, against the primary site. Until then, all nodes use the "
                  "cluster's older time zones.",
        .page = "operating/time-zones.md"},
    [CONDITION_RELOAD_FAILED] = {
        .name = "ReloadFailed", .severity = SEVERITY(WARNING), .source = CONDITION_OF_NODE,
        .counted = "nodes that have rejected a changed configuration",
        .remedy = "The node's error.log gives the reason. Correct the file, and send SIGHUP again. Until then, the old access "
                  "rules apply, and a restart may fail.",
        .page = "reference/monitoring.md#logs"},
    [CONDITION_REBUILD_PENDING] = {
        .name = "RebuildPending", .severity = SEVERITY(NOTICE), .source = CONDITION_OF_CLUSTER,
        .counted = "objects that are being rebuilt under new rules",
        .remedy = "This ends by itself. Until then queries do not use them, and writes to a unique key may wait.",
        .page = "operating/rules.md"},
    [CONDITION_REBUILD_BLOCKED] = {
        .name = "RebuildBlocked", .severity = SEVERITY(CRITICAL), .source = CONDITION_OF_CLUSTER,
        .counted = "objects that cannot be rebuilt under new rules",
        .remedy = "Correct or delete the rows that the query lists. The rebuild then ends by itself.",
        .page = "operating/rules.md#rows-that-are-in-the-way"},
};
/* clang-format on */
