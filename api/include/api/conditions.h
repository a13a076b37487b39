/*
 * The conditions of a cluster's health. `sherd status`, its exit code, the console, the metric
 * sherd_condition and the Prometheus rules are all made from this one list.
 *
 * A *condition* is a kind of trouble, with its severity and its remedy. A *finding* is one occurrence.
 * A *verdict* is all findings of a cluster. condition_list.c has the rows, and server/verdict/README.md
 * says where each finding is made, and how to add a condition.
 */
#ifndef API_CONDITIONS_H
#define API_CONDITIONS_H

#include "base/arena.h"
#include "sherd/v1/metadata.pb-c.h"

#include <stdbool.h>

#define SEVERITY(x) SHERD__V1__SEVERITY__SEVERITY_##x
/* A part of those sentences of `long_running` that are about an open transaction. */
#define LONG_TRANSACTION_WORDS "has had a transaction open since"

/* Findings of the same severity are shown in this order. */
enum condition_id {
    CONDITION_DOWN,
    CONDITION_MAJORITY_LOST,
    CONDITION_NO_METADATA_LEADER,
    CONDITION_SHARDS_WITHOUT_LEADER,
    CONDITION_NODES_DEAD,
    CONDITION_LINKS_BROKEN,
    CONDITION_NO_FAILURE_TOLERATED,
    CONDITION_NODE_NOT_READY,
    CONDITION_SHARDS_UNDERREPLICATED,
    CONDITION_REPLICA_BEHIND,
    CONDITION_GROUPS_IN_ONE_REGION,
    CONDITION_PLACEMENT_RULE_UNMET,
    CONDITION_REPLICA_DIVERGED,
    CONDITION_REPLICAS_DIFFER,
    CONDITION_FILE_DAMAGED,
    CONDITION_FILE_REPAIRED,
    CONDITION_DISK_FAILING,
    CONDITION_RESCUE_UNDER_WAY,
    CONDITION_SHARDS_RESCUED,
    CONDITION_LOW_ON_SPACE,
    CONDITION_REPLICA_DOES_NOT_FIT,
    CONDITION_DISK_FILLS_UP,
    CONDITION_GARBAGE_COLLECTION_HELD_BACK,
    CONDITION_DISK_STALLS,
    CONDITION_SLOW_DISK,
    CONDITION_SPATIAL_FILE_MISSING,
    CONDITION_MEMORY_SHORT,
    CONDITION_OBJECT_IDS_RUN_OUT,
    CONDITION_SEQUENCE_RUNS_OUT,
    CONDITION_MANY_ERRORS,
    CONDITION_PLAN_WORSE,
    CONDITION_LONG_TRANSACTION,
    CONDITION_UNKNOWN_OUTCOMES,
    CONDITION_DEFECT,
    CONDITION_ARCHIVE_FAILING,
    CONDITION_BACKUP_BEHIND,
    CONDITION_BACKUP_FAILED,
    CONDITION_ARCHIVE_GAP,
    CONDITION_ARCHIVE_DAMAGED,
    CONDITION_ARCHIVE_UNUSABLE,
    CONDITION_ARCHIVE_MISSING,
    CONDITION_TRIAL_RESTORE_FAILED,
    CONDITION_TRIAL_RESTORE_OVERDUE,
    CONDITION_SWITCH_UNFINISHED,
    CONDITION_WAY_BACK_DEAD,
    CONDITION_SLOT_BEHIND,
    CONDITION_SLOT_LOST,
    CONDITION_SUBSCRIPTION_STOPPED,
    CONDITION_SUBSCRIPTION_FAILING,
    CONDITION_SUBSCRIPTION_BEHIND,
    CONDITION_SUBSCRIPTION_GAP,
    CONDITION_STANDBY_BEHIND,
    CONDITION_ROLES_CHANGING,
    CONDITION_OLD_PRIMARY_UNREACHED,
    CONDITION_SITE_REPLACED,
    CONDITION_PROMOTED_WITHOUT_ARCHIVE,
    CONDITION_STANDBY_LACKS_KEY,
    CONDITION_KEYS_DIFFER,
    CONDITION_NODE_NOT_ENCRYPTED,
    CONDITION_CERTIFICATE_ENDS_SOON,
    CONDITION_REVOCATIONS_OUTDATED,
    CONDITION_LOGINS_REFUSED,
    CONDITION_AUDIT_FAILING,
    CONDITION_AUDIT_LINES_LOST,
    CONDITION_AUDIT_REFUSES_WORK,
    CONDITION_LOGIN_PROVIDER_FAILING,
    CONDITION_CLOCK_OFF,
    CONDITION_CLOCK_JUMPED,
    CONDITION_CLOCK_LAGS,
    CONDITION_AUDIT_TABLE_MISSING,
    CONDITION_STATEMENT_BLOCKED,
    CONDITION_OTHER_CLUSTER,
    CONDITION_NEWER_TIME_ZONES,
    CONDITION_RELOAD_FAILED,
    CONDITION_REBUILD_PENDING,
    CONDITION_REBUILD_BLOCKED,
    CONDITION_COUNT
};

/* Who exports a condition as sherd_condition. */
enum condition_source {
    CONDITION_OF_CLUSTER, /* the metadata leader */
    CONDITION_OF_NODE,    /* each node, about itself */
    CONDITION_OF_GAUGE,   /* nobody: the alert reads the gauge that the finding rests on, or `up` */
};

struct condition {
    const char *name; /* The alert has "Sherd" before it. */
    Sherd__V1__Severity severity;
    enum condition_source source;
    const char *label;   /* of the metric and the alert, for a finding's subject; or NULL */
    const char *tag;     /* begins its lines in `sherd status`; NULL: the severity does */
    const char *counted; /* what the findings count, in the plural */
    const char *remedy;
    const char *page; /* below docs/; or NULL */
    /* Only scripts/alerts.py reads these: */
    bool pages;        /* The alert has the severity "critical". */
    bool keeps_labels; /* It has the labels of the scraped target, as those of nodes always do. */
    const char *delay; /* for which it must hold before the alert fires; or NULL */
    const char *expression; /* of the alert, for CONDITION_OF_GAUGE */
};

extern const struct condition conditions[CONDITION_COUNT];

/* CONDITION_COUNT for a condition that only a later release has. */
enum condition_id condition_of(const Sherd__V1__Finding *x);

/* The findings so far, in no order. */
struct diagnosis {
    struct arena *arena;
    Sherd__V1__Finding **v;
    size_t count;
};

/* The message is a sentence in lower case without its full stop. The result has the count 1, no subject
 * and the condition's remedy, and the caller may change these. */
Sherd__V1__Finding *diagnosis_add(struct diagnosis *l, enum condition_id id, const char *format,
                                  ...) __attribute__((format(printf, 3, 4)));
void diagnosis_append(struct diagnosis *l, Sherd__V1__Finding *x);
/* The sum of the counts of one condition. */
uint32_t condition_total(Sherd__V1__Finding *const *v, size_t count, enum condition_id id);
/* Adds all that a status shows, and the findings that its nodes have reported. */
void diagnosis_of_status(struct diagnosis *l, const Sherd__V1__MetaStatusReply *r);
Sherd__V1__Verdict *diagnosis_verdict(const struct diagnosis *l);

/* "notice", "warning" or "critical". */
const char *severity_name(Sherd__V1__Severity s);

#endif
