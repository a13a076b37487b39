/*
 * Every kind of key in the metadata group, and how backups, branches, standbys, DROP DATABASE and rescues
 * treat it. They all read this table. Tests and the simulator abort when a server writes a key that has no
 * row here. CONTRIBUTING.md has the steps for adding one.
 *
 *   X(name, prefix, layout, value, owner,
 *     cache, history, backup, branch, standby, new standby, drop, rescue)
 *
 * prefix   The longest one that matches decides the kind.
 * layout   What follows the prefix. Integers are big-endian. If it is empty, the prefix is the whole key.
 * value    MESSAGE(a protobuf type), or BYTES(its format, or the file that describes it).
 * owner    CLUSTER, NODE, DATABASE(database) or OBJECT(object, schema, database). Each argument says where
 *          that id is: KEY(offset after the prefix), DECIMAL (digits after the prefix), VALUE(offset),
 *          VALUE_END, FIELD(number in the message) or NONE.
 * backup   OMITTED, REBUILT or COPIED(noun, restore). The noun is the kind of its lines in a diff, which
 *          compares the stored fields unless router/diff/definitions.c has a query for that noun.
 *
 * The enums below explain the other columns.
 */
#ifndef METADATA_KEY_KINDS_H
#define METADATA_KEY_KINDS_H

#include "base/slice.h"

#include <protobuf-c/protobuf-c.h>

/* clang-format off */
#define KEY_KINDS(X) \
    /* The catalog: metadata/catalog.h */ \
    X(DATABASE, "db/", "<u32 id>", MESSAGE(database_desc), OBJECT(KEY(0), NONE, KEY(0)), \
      DECODED, SLOTS, COPIED("database", PLANNED), COPIED, DEFINITION, ALLOWS, DELETED, KEPT) \
    X(SCHEMA, "schema/", "<u32 id>", MESSAGE(schema_desc), OBJECT(KEY(0), KEY(0), FIELD(2)), \
      DECODED, SLOTS, COPIED("schema", PLANNED), COPIED, DEFINITION, ALLOWS, DELETED, KEPT) \
    X(TABLE, "table/", "<u32 id>", MESSAGE(table_desc), OBJECT(KEY(0), FIELD(3), FIELD(2)), \
      DECODED, SLOTS, COPIED("table", PLANNED), COPIED, DEFINITION, REFUSES("tables or views"), DELETED, KEPT) \
    X(SEQUENCE, "seq/", "<u64 id>", MESSAGE(sequence_desc), OBJECT(KEY(4), FIELD(3), FIELD(2)), \
      DECODED, HOLDS, COPIED("sequence", PLANNED), COPIED, DEFINITION, REFUSES("sequences"), DELETED, KEPT) \
    X(TYPE, "type/", "<u32 id>", MESSAGE(type_desc), OBJECT(KEY(0), FIELD(3), FIELD(2)), \
      DECODED, SLOTS, COPIED("type", PLANNED), COPIED, DEFINITION, REFUSES("types"), DELETED, KEPT) \
    X(ROUTINE, "routine/", "<u32 id>", MESSAGE(routine_desc), OBJECT(KEY(0), FIELD(3), FIELD(2)), \
      DECODED, SLOTS, COPIED("routine", PLANNED), COPIED, DEFINITION, REFUSES("functions"), DELETED, KEPT) \
    X(EXTENSION, "extension/", "<u32 database><name>", MESSAGE(extension_desc), OBJECT(FIELD(1), NONE, KEY(0)), \
      DECODED, SLOTS, COPIED("extension", PLANNED), COPIED, DEFINITION, ALLOWS, DELETED, KEPT) \
    X(ROLE, "role/", "<name>", MESSAGE(role_desc), CLUSTER, \
      DECODED, HOLDS, COPIED("role", PLANNED), COPIED, DEFINITION, ALLOWS, STAYS, KEPT) \
    X(COMMENT, "comment/", "<u32 class><u32 object><u32 column>[<u32 database>]", MESSAGE(comment_desc), \
      OBJECT(KEY(4), NONE, FIELD(5)), \
      DECODED, HOLDS, COPIED("comment", WITH_OWNER), COPIED, DEFINITION, ALLOWS, DELETED, KEPT) \
    X(PLAN_PIN, "comment/\0\0\0\1", "<u32 table><u32 slot>", MESSAGE(comment_desc), OBJECT(KEY(0), NONE, FIELD(5)), \
      DECODED, HOLDS, COPIED("pinned plan", WITH_OWNER), COPIED, DEFINITION, ALLOWS, DELETED, KEPT) \
    X(ACCESS, "access/", "<u32 kind><u32 object><u32 sub><u32 database>", MESSAGE(access_desc), \
      OBJECT(KEY(4), NONE, KEY(12)), \
      DECODED, HOLDS, COPIED("privileges", WITH_OWNER), COPIED, DEFINITION, ALLOWS, DELETED, KEPT) \
    X(SEQUENCE_STATE, "seqstate/", "<u64 sequence>", MESSAGE(sequence_state), OBJECT(KEY(4), NONE, NONE), \
      UNWATCHED, HOLDS, COPIED("sequence position", WITH_OWNER), COPIED, UNDONE, ALLOWS, DELETED, KEPT) \
    /* A name is unique because its creator compares that its key does not exist. */ \
    X(DATABASE_NAME, "name/db/", "<name>", BYTES("u32 id"), OBJECT(VALUE_END, NONE, VALUE_END), \
      WATCHED, STANDBY, REBUILT, REBUILT, COPIED, ALLOWS, DELETED, KEPT) \
    X(SCHEMA_NAME, "name/schema/", "<u32 database>/<name>", BYTES("u32 id"), OBJECT(VALUE_END, NONE, KEY(0)), \
      WATCHED, STANDBY, REBUILT, REBUILT, COPIED, ALLOWS, DELETED, KEPT) \
    X(RELATION_NAME, "name/rel/", "<u32 database>/<u32 schema>/<name>", \
      BYTES("r, v, S or i | u64 id, for an index that of its table"), OBJECT(VALUE_END, NONE, KEY(0)), \
      WATCHED, STANDBY, REBUILT, REBUILT, COPIED, ALLOWS, DELETED, KEPT) \
    X(TYPE_NAME, "name/type/", "<u32 database>/<u32 schema>/<name>", BYTES("u32 id"), \
      OBJECT(VALUE_END, NONE, KEY(0)), \
      WATCHED, STANDBY, REBUILT, REBUILT, COPIED, ALLOWS, DELETED, KEPT) \
    X(ROUTINE_NAME, "name/routine/", "<u32 database><u32 schema><signature>", BYTES("f | u64 id"), \
      OBJECT(VALUE_END, NONE, KEY(0)), \
      WATCHED, STANDBY, REBUILT, REBUILT, COPIED, ALLOWS, DELETED, KEPT) \
    /* The roles that backups mean: router/ddl/access/former_roles.h */ \
    X(FORMER_ROLE, "formerrole/", "<u64 origin><u32 id><name>", BYTES("u32 id | u64 moment"), CLUSTER, \
      WATCHED, STANDBY, OMITTED, OMITTED, COPIED, ALLOWS, STAYS, KEPT) \
    /* Keys that make concurrent schema changes conflict */ \
    X(TYPE_USE, "typeuse/", "<u32 type>", BYTES("router/ddl/type/type_users.c"), OBJECT(KEY(0), NONE, NONE), \
      WATCHED, STANDBY, OMITTED, OMITTED, COPIED, ALLOWS, DELETED, KEPT) \
    X(TABLE_USE, "tableuse/", "<u32 database>", BYTES("router/schema/logging.h"), DATABASE(KEY(0)), \
      WATCHED, STANDBY, OMITTED, OMITTED, COPIED, ALLOWS, DELETED, KEPT) \
    /* What routers have learned about tables */ \
    X(STATISTICS, "stats/", "<u32 table>", MESSAGE(table_stats), OBJECT(KEY(0), NONE, NONE), \
      WATCHED, STANDBY, REBUILT, REBUILT, COPIED, ALLOWS, EXPIRES, KEPT) \
    X(LESSON, "lesson/", "<u32 slot>", BYTES("router/txn/lesson_store.c"), OBJECT(VALUE(1), NONE, NONE), \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, EXPIRES, KEPT) \
    /* Logical replication: metadata/slots.h, metadata/journals.h, router/subscription */ \
    X(SLOT, "slot/", "<name>", MESSAGE(slot_desc), DATABASE(FIELD(3)), \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, REFUSES("replication slots"), DELETED, INVALIDATED) \
    X(SLOT_RECEIPT, "logging/receipt/", "<name>", BYTES("struct slot_receipt"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, ALLOWS, DELETED, KEPT) \
    X(LOGGING, "logging/", "<u32 database>", BYTES("router/schema/logging.h"), DATABASE(KEY(0)), \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, DELETED, KEPT) \
    X(LOGGING_RISE, "logging/rise/", "<u32 database>", BYTES("router/schema/logging.h"), DATABASE(KEY(0)), \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, DELETED, KEPT) \
    X(JOURNAL_LIST, "journal/list/", "<u32 database><u64 shard>", BYTES("metadata/journals.h"), DATABASE(KEY(0)), \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, EXPIRES, KEPT) \
    X(JOURNAL_FLOOR, "journal/floor/", "<u32 database, or 0 for all>", BYTES("u64 timestamp"), DATABASE(KEY(0)), \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, EXPIRES, INVALIDATED) \
    X(SUBSCRIPTION, "subscription/", "<u64 id>", MESSAGE(subscription), OBJECT(KEY(4), NONE, FIELD(2)), \
      WATCHED, PAIR, OMITTED, OMITTED, UNDONE, REFUSES("subscriptions"), REFUSED, KEPT) \
    X(SUBSCRIPTION_NAME, "name/subscription/", "<database in decimal>/<name>", BYTES("u32 id"), \
      OBJECT(VALUE_END, NONE, DECIMAL), \
      WATCHED, PAIR, OMITTED, OMITTED, UNDONE, ALLOWS, REFUSED, KEPT) \
    /* Cron jobs and row TTLs: router/cron */ \
    X(SCHEDULE, "schedule/of/", "<u8 kind><u64 id>", MESSAGE(schedule), OBJECT(FIELD(3), NONE, NONE), \
      WATCHED, NONE, REBUILT, REBUILT, RESET, ALLOWS, EXPIRES, KEPT) \
    X(SCHEDULE_CHANGED, "schedule/changed", "", BYTES("router/cron/README.md"), CLUSTER, \
      WATCHED, STANDBY, OMITTED, OMITTED, COPIED, ALLOWS, STAYS, KEPT) \
    X(SCHEDULE_SYNCED, "schedule/synced", "", BYTES("router/cron/README.md"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, RESET, ALLOWS, STAYS, KEPT) \
    /* Backups, restores and moves of rows: router/archive/jobs.h */ \
    X(ARCHIVE, "archive/desc/", "<name>", MESSAGE(archive_desc), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, REFUSES("an archive"), STAYS, KEPT) \
    X(ARCHIVE_IDENTITY, "archive/cluster", "", MESSAGE(archive_identity), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(ARCHIVE_EXPECTED, "archive/expected", "", BYTES("why the cluster should have an archive"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(COPY_JOB, "archive/job/", "<u64 id>", MESSAGE(archive_job), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, REFUSES("a backup or a restore under way"), STAYS, KEPT) \
    X(FAILED_MOVE, "failed/", "<u64 job>", MESSAGE(archive_job), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, ALLOWS, STAYS, KEPT) \
    X(RESTORE_PLAN, "archive/plan/", "<u64 job>", MESSAGE(restore_plan), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, ALLOWS, STAYS, KEPT) \
    X(RESTORE_CLAIM, "archive/claim/", "<a name that a restore will create>", BYTES("its job"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, ALLOWS, STAYS, KEPT) \
    X(CLIENTS_BUSY, "archive/busy", "", BYTES("router/archive/pace.c"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(BUCKET_REQUEST, "archive/grow/", "<u32 table><u32 index>", BYTES("metadata/buckets.h"), \
      OBJECT(KEY(0), NONE, NONE), \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, EXPIRES, KEPT) \
    /* Branches, and rows that wait to be removed: metadata/bases.h, router/ddl/copy/wipes.h */ \
    X(BASE, "base/", "<u32 database>", MESSAGE(branch_desc), DATABASE(KEY(0)), \
      WATCHED, NONE, OMITTED, REBUILT, LOCAL, WAITS, EXPIRES, KEPT) \
    X(ORIGIN, "origin/", "<u32 database>", MESSAGE(meta_past_reply), DATABASE(KEY(0)), \
      UNWATCHED, NONE, OMITTED, REBUILT, LOCAL, ALLOWS, DELETED, KEPT) \
    X(DROPPED, "dropped/", "<u64 timestamp><u32 database, or 0>", MESSAGE(schema_change), DATABASE(KEY(8)), \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, WAITS, EXPIRES, KEPT) \
    X(WIPE, "archive/wipe/", "<u64 timestamp>", MESSAGE(schema_change), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, WAITS, EXPIRES, KEPT) \
    X(TRUNCATED, "truncated/", "<u64 timestamp>", MESSAGE(schema_change), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, WAITS, EXPIRES, KEPT) \
    /* GC holds and the history of the catalog: metadata/holds.h */ \
    X(HOLD, "hold/", "<u64 holder>", BYTES("u64 timestamp"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, ALLOWS, STAYS, KEPT) \
    X(STANDING_HOLD, "standing", "", BYTES("u64 timestamp"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, INVALIDATED) \
    X(SLOT_HOLD, "slothold", "", BYTES("u64 timestamp"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(EARLY_WATERMARKS, "early", "", BYTES("metadata/cache/history.h"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(PAST, "past/", "<u64 revision><key>", BYTES("metadata/past_record.h"), CLUSTER, \
      UNWATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, EXPIRES, KEPT) \
    /* A pair of sites: metadata/site.h */ \
    X(SITE, "standby/site/", "<u64 1>", MESSAGE(site_desc), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(SITE_FEED, "standby/feed", "", MESSAGE(standby_feed), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, REFUSES("a standby of its own"), STAYS, INVALIDATED) \
    X(SITE_WIPED, "standby/wiped/", "<u64 timestamp>", MESSAGE(schema_wipe), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(SITE_DISCARDED, "standby/discarded", "", BYTES("u64 timestamp"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(SITE_PROGRESS, "standby/progress", "", MESSAGE(standby_progress), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(SITE_SHOWN, "standby/shown", "", MESSAGE(standby_mark), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(SITE_BORDERS, "standby/borders", "", BYTES("u64 hash | start keys"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(SITE_DUTIES, "standby/duties", "", MESSAGE(primary_duties), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(SITE_MARK, "standby/mark/", "<u64 timestamp>", MESSAGE(standby_mark), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(SITE_MARK_PART, "standby/part/", "<u64 timestamp><u32 index>", MESSAGE(standby_catalog), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    /* Nodes and shards */ \
    X(CLUSTER, "cluster", "", BYTES("u64 id | name"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(MEMBERS, "members", "", MESSAGE(meta_members), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, INVALIDATED) \
    X(NODE, "node/", "<u64 id>", MESSAGE(node_desc), NODE, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(SHARD, "shard/", "<start key>", MESSAGE(shard_desc), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, INVALIDATED) \
    X(SETTING, "setting/", "<name>", BYTES("depends on the name"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(JOB, "job/", "<u64 id>", MESSAGE(job_desc), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, ALLOWS, STAYS, KEPT) \
    X(COUNTER, "counter/", "<kind>", BYTES("u64 last id"), CLUSTER, \
      UNWATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, INVALIDATED) \
    X(SEQUENCE_GENERATION, "seqgeneration", "", BYTES("metadata/requests.c"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(ADVISORY, "advisory/", "<u64 incarnation>", BYTES("u64 node"), NODE, \
      UNWATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(XID_LEASE, "xids/", "<u64 node>", BYTES("router/txn/xids.c"), NODE, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(DIVERGED, "diverged/", "<u64 shard><u64 replica>", MESSAGE(divergence), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(RESCUE, "rescue", "", BYTES("enum rescue_stage"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    X(RESCUED, "rescued/", "<u64 shard>", MESSAGE(rescued_shard), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    /* Objects that the catalog does not have yet, or any more: metadata/uncataloged.h */ \
    X(RESTORE_RULES, "archive/rules/", "<u64 job>", MESSAGE(schema_change), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, ENDED, ALLOWS, STAYS, KEPT) \
    X(KEPT_DATABASE, "keptdb/", "<u32 id>", BYTES("metadata/uncataloged.h"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, EXPIRES, KEPT) \
    /* Statements that have crashed a node */ \
    X(BLOCKED, "blocked/", "<u64 key>", BYTES("server/crashes/crashes.h"), CLUSTER, \
      WATCHED, NONE, OMITTED, OMITTED, LOCAL, ALLOWS, STAYS, KEPT) \
    /* Extensions that are written in SQL: metadata/extensions.h */ \
    X(PACKAGE, "extpackage/", "<name>", MESSAGE(extension_package), CLUSTER, \
      DECODED, HOLDS, COPIED("files of extension", NAMED_BY(EXTENSION)), OMITTED, DEFINITION, ALLOWS, STAYS, KEPT) \
    X(MEMBER, "extmember/", "<u32 database><u32 object>", MESSAGE(extension_member), OBJECT(KEY(4), NONE, KEY(0)), \
      DECODED, HOLDS, COPIED("extension member", WITH_DATABASE), COPIED, DEFINITION, ALLOWS, DELETED, KEPT) \
    /* A dropped database whose keys are still being deleted: metadata/tombstones.h */ \
    X(TOMBSTONE, "deaddb/", "<u32 id>", BYTES("empty"), CLUSTER, \
      WATCHED, STANDBY, OMITTED, OMITTED, DEFINITION, WAITS, EXPIRES, KEPT) \
    /* The cluster's time zones: metadata/rule_set.h */ \
    X(RULE_SET, "rules/current", "", MESSAGE(rule_set), CLUSTER, \
      DECODED, STANDBY, OMITTED, OMITTED, DEFINITION, ALLOWS, STAYS, KEPT) \
    /* The GEOS of the cluster, which only release 1.0.0-rc.1 and older ones read */ \
    X(GEOS, "geos/", "<version>", BYTES("1"), CLUSTER, \
      WATCHED, STANDBY, OMITTED, OMITTED, COPIED, ALLOWS, STAYS, KEPT)
/* clang-format on */

enum key_kind {
#define X(name, ...) KEY_KIND_##name,
    KEY_KINDS(X)
#undef X
    /* A key without a row, and the number of rows. It may hold a user's data, so a standby copies it, and
     * a backup fails rather than leave it out. */
    KEY_KIND_UNKNOWN
};

/* In a switch without a default, "case KEY_KINDS_OUTSIDE_BACKUPS:" stands for all kinds that backups do not
 * copy. The compiler then reports a new kind of descriptor that the switch lacks. */
/* clang-format off */
#define KEY_CASE_NONE(kind)
#define KEY_CASE_COPIED(noun, restore) KEY_CASE_NONE
#define KEY_CASE_REBUILT(kind) kind: case
#define KEY_CASE_OMITTED(kind) kind: case
#define KEY_CASE(name, prefix, layout, value, owner, cache, history, backup, ...) KEY_CASE_##backup(KEY_KIND_##name)
#define KEY_KINDS_OUTSIDE_BACKUPS KEY_KINDS(KEY_CASE) KEY_KIND_UNKNOWN
/* clang-format on */

enum key_owner { KEY_OWNER_CLUSTER, KEY_OWNER_NODE, KEY_OWNER_DATABASE, KEY_OWNER_OBJECT };

enum key_cache {
    KEY_CACHE_UNWATCHED, /* Only the metadata group has it. */
    KEY_CACHE_WATCHED,   /* Every node has a copy. */
    KEY_CACHE_DECODED,   /* It is also a descriptor in catalog snapshots. */
};

/* Which GC holds keep its old values. Each level includes those before it. */
enum key_history {
    KEY_HISTORY_NONE,
    KEY_HISTORY_STANDBY, /* the hold of a standby */
    KEY_HISTORY_PAIR,    /* those of the next level, while the cluster has a standby */
    KEY_HISTORY_HOLDS,   /* those of backups and branches, and the standing hold */
    KEY_HISTORY_SLOTS,   /* that of replication slots, which decode rows by it */
};

/* For the columns backup and branch. */
enum key_copy {
    KEY_COPY_OMITTED,
    KEY_COPY_REBUILT, /* The new database gets its own, which is not read from the catalog history. */
    KEY_COPY_COPIED,
};

/* Which restores write a key that backups copy. The ids in the key and in the value are replaced. */
enum key_restore {
    KEY_RESTORE_WITH_OWNER,    /* all that write its owner */
    KEY_RESTORE_WITH_DATABASE, /* the same, except RESTORE TABLE */
    /* NAMED_BY(kind): RESTORE CLUSTER, and all that write an object of that kind with the same name.
     * Databases share the key, so one that exists is never replaced. */
    KEY_RESTORE_NAMED_BY,
    KEY_RESTORE_PLANNED, /* It has an id of its own, and needs code in router/archive. */
};

enum key_standby {
    /* Each site has its own, */
    KEY_STANDBY_LOCAL,
    KEY_STANDBY_ENDED, /* and an old primary deletes it when it becomes the standby. */
    KEY_STANDBY_RESET, /* and a promotion deletes it, so that it is rebuilt. */
    /* The standby copies it. If an old primary has changed it after the promotion's moment, */
    KEY_STANDBY_COPIED,     /* the rejoin keeps the change. */
    KEY_STANDBY_UNDONE,     /* the rejoin undoes the change. */
    KEY_STANDBY_DEFINITION, /* the rejoin is refused. */
};

/* Whether a cluster that has such a key can become a standby: ALLOWS, WAITS or REFUSES(what it has). */
struct key_new_standby {
    bool waits;
    const char *refusal; /* or NULL */
};

/* What DROP DATABASE does with such a key of its database. */
enum key_drop {
    KEY_DROP_STAYS, /* It belongs to no database. */
    KEY_DROP_DELETED,
    KEY_DROP_REFUSED,
    KEY_DROP_EXPIRES, /* Background work deletes it later, so it may outlive its owner. */
};

/* INVALIDATED: it may be wrong after commits were lost, and members/rescue.c replaces or advances it. */
enum key_rescue { KEY_RESCUE_KEPT, KEY_RESCUE_INVALIDATED };

struct key_id_place {
    enum {
        KEY_ID_NONE,
        KEY_ID_KEY,
        KEY_ID_DECIMAL,
        KEY_ID_VALUE,
        KEY_ID_VALUE_END,
        KEY_ID_FIELD
    } in;
    uint32_t at;
};

struct key_info {
    struct slice prefix;
    const char *layout;
    const ProtobufCMessageDescriptor *type; /* NULL if the value is no message */
    struct key_new_standby new_standby;
    enum key_kind kind;
    enum key_owner owner;
    struct key_id_place object, schema, database;
    enum key_cache cache;
    enum key_history history;
    enum key_copy backup, branch;
    enum key_standby standby;
    enum key_drop drop;
    enum key_rescue rescue;
    const char *noun; /* NULL unless it is a descriptor that backups copy */
    enum key_restore restore;
    enum key_kind named_by;
};

extern const struct key_info key_kinds[KEY_KIND_UNKNOWN + 1];
#define EACH_KEY_KIND(k)                                                                           \
    for (const struct key_info *(k) = key_kinds; (k)->kind != KEY_KIND_UNKNOWN; (k)++)

/* Never NULL. */
const struct key_info *key_info_of(struct slice key);

/* The ids that a key and its value name. Each is 0 if there is none. The object of a comment is an oid,
 * which may be that of a built-in object or of a part of a table. The value is not decoded. */
struct key_ids {
    uint32_t object, schema, database;
};
struct key_ids key_ids_of(struct slice key, struct slice value);
/* Replaces those of the ids that are in the key. The kind must be one that backups copy. */
void key_renumber(uint8_t *key, size_t len, uint32_t (*new_id)(const void *ctx, uint32_t id),
                  const void *ctx);

/* Calls fn for each descriptor that belongs to the database, and for the database's own, in the order of
 * their keys, until fn returns false. The cost does not depend on other databases. */
struct catalog;
void catalog_each_in_database(const struct catalog *c, uint32_t database_id,
                              bool (*fn)(void *ctx, struct slice key, const void *descriptor),
                              void *ctx);

/* For tests: writing a key without a row aborts the process. Set it before any thread starts. */
extern bool key_kinds_are_enforced;

#endif
