/* What the files of `sherd migrate` share. README.md has the stages and their invariants. */
#ifndef CLIENT_MIGRATE_H
#define CLIENT_MIGRATE_H

#include "server.h"

#include <stdio.h>

/* Every stage but the first is stored in the cluster, by the name that state.c gives it. */
enum stage {
    STAGE_NONE,
    STAGE_PREPARING, /* the cluster has the tables; the source may not be set up yet */
    STAGE_CARRYING,  /* the same for the tables that a change of the schema has brought */
    STAGE_COPYING,
    STAGE_FOLLOWING,
    STAGE_CUTOVER_FENCING,
    STAGE_CUTOVER_OPENING,
    STAGE_MOVED,
    STAGE_BACK_FENCING,
    STAGE_BACK_OPENING,
    STAGE_ABORTING,
    STAGE_FINISHING,
};

#define DOUBTS_MAX (1 << 20)
#define DISK_FULL "53100"
#define LOCK_TIMEOUT "55P03"
#define SNAPSHOT_IS_LATE "25001"
#define PAUSE_SETTING "sherd_migrate.pause" /* as in router/migration.h */

struct migration {
    struct arena *a;
    struct server source, cluster;
    struct server
        fencer; /* a connection to the source, from fence_prepare() to the fence's change */
    const char *database; /* in the cluster */
    bool has_database;    /* if not, `cluster` is connected to template1 */

    /* The options. */
    const char *pg_dump;
    const char *recopied; /* the tables to copy again, as literals with a comma after each */
    const char *source_address, *cluster_address; /* as the other server sees it, or NULL */
    bool is_partial, is_one_way, is_without_source, is_forced, skips_verify;
    long timeout_s, lag_max_s;
    const char *formats; /* see schema_read_formats() */
    bool is_compared;    /* this command has found the rows equal */
    bool acts_as_owners; /* what stream_check_owners() has found */
    bool has_warned_of_owners;
    bool is_going_back; /* the command is `back` */

    /* The stored state. */
    enum stage stage;
    const char *name;        /* of the publications, slots and subscriptions, and of the role */
    const char *turn;        /* counts the commands; only the latest can change the stage */
    const char *objects;     /* the source's schema, as schema_describe() saw it */
    const char *description; /* in sherd_migrate: the table of `objects` and of the properties */
    bool sets_read_only;     /* the fence also sets the source's default_transaction_read_only */
    bool has_way_back;
    long verified_doubts; /* stream_doubts() at the last `verify` */
    bool needs_verify; /* for a change of the schema; stored as the complement of verified_doubts */
    const char *source_start; /* the source's start time at the last cutover or `verify`, or NULL */
    long source_publication;  /* stream_publication() when it was made or last verified, or 0 */
    long
        settled_doubt; /* stream_way_back_doubt() before a comparison whose result the user knows */
    bool has_differences; /* the last comparison of the rows has found some */
    bool is_reopened;     /* the source has left the migration by `reopen` */

    /* The stored state as this command has left it, for when it tries again. */
    const char *own_name; /* NULL before its first turn */
    enum stage own_stage;
    long own_turn;
};

/* For pg_extension: whether the cluster has its files. Its data then counts as the application's. */
#define IS_CARRIED "extname::text = ANY (current_setting('" EXTENSIONS_SETTING "')::text[])"
/* For a FROM clause: the members of these extensions in a catalog, as `member`, with their `extname`. */
#define CARRIED_MEMBERS(catalog)                                                                   \
    "(SELECT objid AS member, extname FROM pg_depend JOIN pg_extension e ON e.oid = refobjid"      \
    " WHERE classid = '" catalog "'::regclass AND deptype = 'e' AND " IS_CARRIED ") members"
#define CARRIED_RELATIONS CARRIED_MEMBERS("pg_class")
#define CARRIED_ROUTINES CARRIED_MEMBERS("pg_proc")
/* The application's relations, for a FROM clause: pg_class with its qualified `name`, as r. */
#define RELATIONS                                                                                  \
    "(SELECT c.*, c.oid::regclass::text AS name FROM pg_class c"                                   \
    " JOIN pg_namespace n ON n.oid = c.relnamespace"                                               \
    " WHERE " IS_USER_SCHEMA " AND c.oid NOT IN (SELECT objid FROM pg_depend"                      \
    " WHERE classid = 'pg_class'::regclass AND deptype = 'e' AND (refobjid NOT IN"                 \
    " (SELECT oid FROM pg_extension WHERE " IS_CARRIED ")"                                         \
    " OR objid IN (SELECT oid FROM pg_class WHERE relkind IN ('v', 'c', 'f'))))) r"
#define IS_USER_SCHEMA                                                                             \
    "n.nspname !~ '^pg_' AND n.nspname NOT IN ('information_schema', 'sherd_migrate')"
#define COLUMNS                                                                                    \
    RELATIONS " JOIN pg_attribute a ON a.attrelid = r.oid AND attnum > 0 AND NOT attisdropped"
/* Whether the check c is enforced, although no parent's is. Only PostgreSQL 18 can inherit such a one. */
#define IS_STRICTER_THAN_PARENTS                                                                   \
    "(to_jsonb(c) ->> 'conenforced' = 'true' AND c.coninhcount > 0 AND NOT EXISTS (SELECT"         \
    " FROM pg_inherits JOIN pg_constraint p ON p.conrelid = inhparent WHERE inhrelid = c.conrelid" \
    " AND p.conname = c.conname AND NOT p.connoinherit"                                            \
    " AND to_jsonb(p) ->> 'conenforced' = 'true'))"
#define COLUMN_NAME "'column ' || name || '.' || quote_ident(attname)"
/* The application's routines, as p, its types, as t, its collations and its text search objects. */
#define ROUTINES                                                                                   \
    "pg_proc p JOIN pg_namespace n ON n.oid = pronamespace AND " IS_USER_SCHEMA                    \
    " AND p.oid NOT IN (SELECT objid FROM pg_depend WHERE classid = 'pg_proc'::regclass"           \
    " AND deptype IN ('e', 'i'))"
#define OWN_TYPES                                                                                  \
    "pg_type t JOIN pg_namespace n ON n.oid = typnamespace AND " IS_USER_SCHEMA                    \
    " AND (typtype IN ('d', 'e', 'r') OR typrelid IN (SELECT oid FROM pg_class"                    \
    " WHERE relkind = 'c')) AND t.oid NOT IN (SELECT objid FROM pg_depend"                         \
    " WHERE classid = 'pg_type'::regclass AND deptype = 'e')"
#define COLLATIONS                                                                                 \
    "(SELECT c.oid, format('%I.%I', nspname, collname) AS name FROM pg_collation c"                \
    " JOIN pg_namespace n ON n.oid = collnamespace WHERE " IS_USER_SCHEMA ") c"
#define TEXT_SEARCH_OBJECTS                                                                        \
    "(SELECT 'text search configuration' AS kind, format('%I.%I', nspname, cfgname) AS name,"      \
    " ARRAY(SELECT m::text FROM pg_ts_config_map m WHERE mapcfg = c.oid ORDER BY 1)::text"         \
    " AS definition FROM pg_ts_config c JOIN pg_namespace n ON n.oid = cfgnamespace"               \
    " WHERE " IS_USER_SCHEMA " UNION ALL SELECT 'text search dictionary',"                         \
    " format('%I.%I', nspname, dictname), ROW(d.oid, dictinitoption)::text FROM pg_ts_dict d"      \
    " JOIN pg_namespace n ON n.oid = dictnamespace WHERE " IS_USER_SCHEMA ") t"
/* The source's event triggers that fire for this session's statements or at a login, as e. */
#define EVENT_TRIGGERS                                                                             \
    "(SELECT quote_ident(evtname) AS name, * FROM pg_event_trigger WHERE evtenabled::text IN"      \
    " ('A', CASE WHEN evtevent <> 'login' AND current_setting('session_replication_role') ="       \
    " 'replica' THEN 'R' ELSE 'O' END) AND evtevent <> 'table_rewrite') e"
/* For pg_database: whether it is the session's database, and the role has its owner's rights. */
#define IS_OWN_DATABASE "datname = current_database() AND pg_has_role(datdba, 'USAGE')"
/* Whether a stream carries the rows of r. */
#define IS_STREAMED "(r.relkind = 'r' AND r.relpersistence = 'p')"
/* Whether the index i is the replica identity of the table r. */
#define IS_IDENTITY                                                                                \
    "i.indrelid = r.oid AND i.indisvalid AND i.indimmediate AND CASE r.relreplident"               \
    " WHEN 'd' THEN i.indisprimary WHEN 'i' THEN i.indisreplident END"
/* For pg_subscription, which has those of all databases. A copy of the database has the same name. */
#define IS_SUBSCRIPTION_HERE                                                                       \
    "subdbid = (SELECT oid FROM pg_database WHERE datname = current_database())"
/* A privilege `p` on the relation `r` that no role has is not needed, as on a table that only gets inserts. */
#define WRITE_PRIVILEGES "unnest('{INSERT,UPDATE,DELETE,TRUNCATE}'::text[]) p"
#define IS_GRANTED                                                                                 \
    "p IN (SELECT (aclexplode(acl)).privilege_type FROM (SELECT relacl AS acl FROM pg_class"       \
    " WHERE oid = r.oid OR oid IN (SELECT pg_partition_ancestors(r.oid))"                          \
    " UNION ALL SELECT attacl FROM pg_attribute WHERE attrelid = r.oid) a"                         \
    " UNION ALL SELECT unnest('{INSERT,UPDATE,DELETE}'::text[]) FROM pg_auth_members"              \
    " WHERE roleid = to_regrole('pg_write_all_data'))"
#define HAS_SUPERUSER_OWNER "relowner IN (SELECT oid FROM pg_roles WHERE rolsuper)"
#define IS_SUPERUSER "current_setting('is_superuser') = 'on'"
/* For a FROM clause on the source: the tables, as srrelid, of the subscription that %s names. */
#define SUBSCRIBED                                                                                 \
    "pg_subscription_rel JOIN pg_subscription s ON s.oid = srsubid AND subname = '%s'"

/* Each stream has a table of one row, in which a change marks a position. */
#define MARK_TABLES                                                                                \
    "CREATE TABLE sherd_migrate.mark_in (migration text PRIMARY KEY, mark text);"                  \
    "CREATE TABLE sherd_migrate.mark_out (migration text PRIMARY KEY, mark text);"

/* ---- the commands: check.c, start.c, verify.c, switch.c, end.c and state.c ---- */

struct status *migrate_check(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_start(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_status(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_verify(struct migration *m) STATUS_MUST_CHECK;
/* What `verify` does, at a stage at which it applies. Before the cutover it waits for the source's open
 * transactions, and fails with SNAPSHOT_IS_LATE after wait_s, unless that is 0. */
struct status *verify_rows(struct migration *m, long wait_s) STATUS_MUST_CHECK;
/* Compares two servers that nobody writes to. Writers are waiting, so it gives up after the timeout. */
struct status *verify_fenced_rows(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_cutover(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_back(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_abort(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_finish(struct migration *m) STATUS_MUST_CHECK;
struct status *migrate_reopen(struct migration *m) STATUS_MUST_CHECK;

/* ---- owner.c: statements on the application's rows ---- */

struct owner {
    struct server *server;
    const char *tables;   /* those of the statement, as a list of literals */
    const char *settings; /* SET LOCAL statements for it, or NULL */
    /* NULL, or a query that reads the statement's rows as `given`. Stored expressions and casts to the
     * application's types belong here, because parsing a constant can run the checks of a domain. */
    const char *outer;
    bool writes;      /* The statement keeps its changes, and returns two columns of text. */
    bool is_prepared; /* It reads only `tables`, and may use what owner_prepare() has made. */
    bool is_other;    /* Output: whether it runs as another role than the session's. */
};

/* sql_wait() gets the first two columns. A transaction that is open on the source must not be read-only.
 * After an error, the caller must roll back. */
struct status *owner_send(struct owner *o, const char *sql) STATUS_MUST_CHECK;
#define owner_text(o, out, ...) sql_query((o)->server, o, NULL, out, NULL, __VA_ARGS__)
#define owner_any(o, out, ...) sql_query((o)->server, o, NULL, NULL, out, __VA_ARGS__)
/* Moves the rows to sherd_migrate.replaced_rows in one statement, as the tables may refer to each other. */
struct status *owner_move_rows(struct server *source, const char *tables) STATUS_MUST_CHECK;
/* Outside a transaction, creates what a later one needs to read the tables without a transaction ID. */
struct status *owner_prepare(struct server *source) STATUS_MUST_CHECK;

/* ---- state.c ---- */

/* Connects to the cluster's database, or to template1 if it does not exist. */
struct status *cluster_connect(struct migration *m) STATUS_MUST_CHECK;
/* Creates the state, in the open transaction. */
struct status *state_create(struct migration *m) STATUS_MUST_CHECK;
/* Shuts out other commands until the connection to the source ends. */
struct status *state_lock_source(struct migration *m) STATUS_MUST_CHECK;
/* For the command that has taken the turn or made the state. An earlier command has lost the source's
 * lock by then, and this ends its session in the cluster too. */
struct status *state_begin_turn(struct migration *m) STATUS_MUST_CHECK;
/* With takes_turn, it also shuts out other commands, and statements of interrupted ones. */
struct status *state_load(struct migration *m, bool takes_turn) STATUS_MUST_CHECK;
/* Makes the connection to one of the two servers usable again. It fails with CONFLICT if another command
 * has run meanwhile. */
struct status *state_recover(struct migration *m, struct server *s) STATUS_MUST_CHECK;
struct status *state_save(struct migration *m, enum stage stage) STATUS_MUST_CHECK;
/* Tells the cluster that `verb` is about to stop writes. It raises an alert unless the switch is
 * completed or undone soon. */
struct status *state_note_pause(struct migration *m, const char *verb) STATUS_MUST_CHECK;
struct status *state_forget_pause(struct migration *m) STATUS_MUST_CHECK;
/* For the stage NONE. Fails if the source has a migration's stream all the same. */
struct status *state_check_none(struct migration *m) STATUS_MUST_CHECK;
/* The error of a command that does not apply at this stage. */
struct status *state_refusal(const struct migration *m) STATUS_MUST_CHECK;
/* Fails if the last comparison has found rows that differ. */
struct status *state_check_last_verify(const struct migration *m) STATUS_MUST_CHECK;
void state_print_next(const struct migration *m);

/* ---- identity.c ---- */

/* Creates the migration's schema on the source. */
struct status *identity_create(struct migration *m) STATUS_MUST_CHECK;
/* The statement that gives a new object of the source to the role that has started the migration, so that
 * this role can go on after another one's command. It is empty if that is needless or not allowed. */
struct status *identity_hand_over_sql(struct migration *m, const char *object,
                                      const char **out) STATUS_MUST_CHECK;
/* Whether the source is a copy of the database that has the migration. */
struct status *identity_is_copy(struct migration *m, bool *out) STATUS_MUST_CHECK;
/* Fails unless both databases belong to the state that was read. It sets is_reopened. */
struct status *identity_check(struct migration *m) STATUS_MUST_CHECK;
/* Fails if another host of the source's URL is a primary too. */
struct status *identity_check_primary(struct migration *m) STATUS_MUST_CHECK;
/* Fails if the cluster follows, but not this source. That may be a clone, or a promoted standby. */
struct status *identity_check_reader(struct migration *m) STATUS_MUST_CHECK;

/* ---- findings.c ---- */

enum severity {
    SEVERITY_BLOCKS,
    SEVERITY_LEFT_OUT,
    SEVERITY_WAY_BACK, /* the start works, but the way back would not */
    SEVERITY_NOTE,
    SEVERITY_COUNT
};

struct findings {
    struct buf text[SEVERITY_COUNT];
    int count[SEVERITY_COUNT];
};

#define SCOPED_FINDINGS(name) struct findings name SCOPED(findings_free) = {0}

/* `subjects` has a line in its first column for each object, or is NULL. Without lines, nothing is added. */
void findings_add(struct findings *f, enum severity severity, const char *text,
                  const struct rows *subjects, const char *remedy);
/* Frees st. Without a remedy, its hint is the remedy. */
void findings_add_error(struct findings *f, enum severity severity, struct status *st,
                        const char *remedy);
void findings_print(const struct findings *f);
/* An error if they do not allow the migration to start. */
struct status *findings_verdict(const struct findings *f, bool is_partial) STATUS_MUST_CHECK;
void findings_free(struct findings *f);

/* ---- check.c and rules.c ---- */

/* Examines the source and the cluster, but does not try the schema. */
struct status *check_servers(struct migration *m, struct findings *f) STATUS_MUST_CHECK;
/* Adds what the rules of this severity find in the source's catalogs. */
struct status *check_catalog(struct migration *m, enum severity severity,
                             struct findings *f) STATUS_MUST_CHECK;
/* The same, and what they find in its rows. */
struct status *check_rules(struct migration *m, enum severity severity,
                           struct findings *f) STATUS_MUST_CHECK;

/* ---- check.c: replica identities ---- */

/* Adds the source's replica identities that would fail on either server. */
struct status *replica_ids_find(struct migration *m, struct findings *f) STATUS_MUST_CHECK;
/* Fails if `writer` refuses UPDATE and DELETE of a table for its replica identity. Any other flaw of
 * either server is a warning, as are all with --partial. */
struct status *replica_ids_check(struct migration *m, struct server *writer) STATUS_MUST_CHECK;
/* The same for the time after a switch. */
struct status *replica_ids_check_switch(struct migration *m, struct server *to,
                                        bool is_fenced) STATUS_MUST_CHECK;
/* Fails if this array of tables must not join the way back. */
struct status *replica_ids_check_new(struct migration *m, const char *tables) STATUS_MUST_CHECK;

/* ---- trial.c ---- */

/* Creates the scratch database, with the source's locale, and connects m->cluster to it. */
struct status *trial_enter(struct migration *m) STATUS_MUST_CHECK;
/* Makes the scratch database the migration's database. An empty one says that it is read-only until
 * the schema is loaded. */
struct status *trial_keep(struct migration *m, bool is_empty) STATUS_MUST_CHECK;
/* Removes what trials have left on both servers, also those of a command that was killed. */
struct status *trial_remove(struct migration *m) STATUS_MUST_CHECK;
/* The same after a trial whose outcome is st, which is returned if it is an error. */
struct status *trial_end(struct migration *m, struct status *st) STATUS_MUST_CHECK;
/* Sends changes from the cluster to the source through a stream that is then dropped. Before the
 * start it must run in the scratch database. */
struct status *trial_of_way_back(struct migration *m) STATUS_MUST_CHECK;

/* ---- properties.c ---- */

/* A JSON object of the server's privileges, roles, settings and other properties. */
struct status *properties_describe(struct server *s, const char **out) STATUS_MUST_CHECK;
/* Prints the differences that have arisen since the start. With `refuses`, it is an error if the
 * source has a change of somebody's rights in the database that the cluster lacks. */
struct status *properties_check(struct migration *m, bool refuses) STATUS_MUST_CHECK;
/* An error if a quota would keep the application from writing to the cluster. */
struct status *properties_check_quotas(struct migration *m) STATUS_MUST_CHECK;
/* An error if the cluster has large objects that the source lacks. */
struct status *properties_check_large_objects(struct migration *m) STATUS_MUST_CHECK;

/* ---- compare.c ---- */

/* Warns of the objects that differ in the schema dumps of the two servers, or that pg_dump has failed. */
struct status *compare_schemas(struct migration *m) STATUS_MUST_CHECK;
/* Warns of members of added extensions that differ. It refuses only those that decide about access. */
struct status *compare_members(struct migration *m, bool refuses) STATUS_MUST_CHECK;

/* ---- views.c ---- */

/* Refreshes, on `to`, the materialized views that have rows on either server. */
struct status *views_refresh(struct migration *m, struct server *to) STATUS_MUST_CHECK;

/* ---- spatial.c ---- */

/* For a WHERE clause on spatial_ref_sys, after PostGIS's own condition for the users' rows. That one
 * misses a built-in SRID that the user has given another definition. */
#define OR_IS_REDEFINED                                                                            \
    " OR srid <> 900913 AND (upper(auth_name) IN ('EPSG', 'ESRI') AND auth_srid = srid) IS NOT "   \
    "TRUE"
/* Adds or updates, on `to`, the rows of spatial_ref_sys that pg_dump would write of `from`. */
struct status *spatial_copy_systems(struct server *from, struct server *to) STATUS_MUST_CHECK;
struct status *spatial_check_routines(struct migration *m, struct findings *f) STATUS_MUST_CHECK;

/* ---- sequences.c ---- */

/* Copies the sequences of `from`. *copied holds the values of the last call, or NULL, and only the
 * changed ones are written. */
struct status *sequences_copy(struct migration *m, struct server *from, bool is_fenced,
                              const char **copied) STATUS_MUST_CHECK;
/* The statements that save the values of the source's sequences, and make nextval() fail. */
struct status *sequences_fence_sql(struct migration *m, const char **out) STATUS_MUST_CHECK;
/* Fails if somebody has drawn from a sequence of the source that the fence could not close. */
struct status *sequences_check_fence(struct migration *m) STATUS_MUST_CHECK;
/* Those that give the sequences their saved values. */
struct status *sequences_lift_sql(struct migration *m, const char **out) STATUS_MUST_CHECK;
struct status *sequences_are_saved(struct migration *m, bool *out) STATUS_MUST_CHECK;
/* Raises the saved values above those of the columns, and names the sequences that fill none. */
struct status *sequences_raise(struct migration *m) STATUS_MUST_CHECK;

/* ---- dump.c, extensions.c, roles.c and schema.c ---- */

/* What makes one object. */
struct step {
    const char *label, *sql;
    bool is_late;     /* it runs after the rows are copied */
    bool is_optional; /* its refusal does not need --partial */
    bool may_exist;   /* CREATE EXTENSION may have made the object. */
};

struct steps {
    struct step *v;
    int n, cap;
};

struct status *dump_add_steps(struct migration *m, struct steps *steps) STATUS_MUST_CHECK;
/* The same for either server, within --timeout, and without the division into early and late. */
struct status *dump_whole(struct migration *m, const struct server *s,
                          struct steps *steps) STATUS_MUST_CHECK;
/* Reports the extensions that the cluster lacks. The steps of those that nothing uses lose their SQL. */
struct status *extensions_check(struct migration *m, struct steps *steps,
                                struct findings *f) STATUS_MUST_CHECK;
/* Names what a switch would leave behind, in an error or else in warnings. */
struct status *extensions_check_switch(struct migration *m, struct server *from,
                                       bool refuses) STATUS_MUST_CHECK;
/* Fails if the source has begun to use an extension that was left out. */
struct status *extensions_check_unused(struct migration *m, bool refuses) STATUS_MUST_CHECK;
/* Sets what IS_CARRIED means. Without the cluster, the source's fence tells it. */
struct status *extensions_choose(struct migration *m) STATUS_MUST_CHECK;
/* Deletes the rows that scripts have put into tables which are still to be copied. */
struct status *extensions_empty_tables(struct migration *m) STATUS_MUST_CHECK;
/* The roles and their memberships come before the schema, and the settings after it. */
struct status *roles_add_steps(struct migration *m, struct steps *steps,
                               struct findings *f) STATUS_MUST_CHECK;
struct status *settings_add_steps(struct migration *m, struct steps *steps,
                                  struct findings *f) STATUS_MUST_CHECK;
/* The oldest sherd.postgres_version that is no older than the source, or else the cluster's newest. */
int matching_version(const struct migration *m);

/* Sets m->formats to the statements that give a step the source's time zone and output formats. The
 * routines in an index or a partition key keep those of the session that has created it. */
struct status *schema_read_formats(struct migration *m) STATUS_MUST_CHECK;
/* In the open transaction, creates what the rows need, and stores the late steps in the state.
 * What the cluster refuses, early or late, is added to the findings. */
struct status *schema_load(struct migration *m, struct findings *f) STATUS_MUST_CHECK;
/* Parts of schema_load(). During a migration, a step whose object exists is skipped. */
struct status *schema_run_early(struct migration *m, struct steps *steps,
                                struct findings *f) STATUS_MUST_CHECK;
struct status *schema_store_late(struct migration *m, const struct steps *steps) STATUS_MUST_CHECK;
struct status *schema_find_missing(struct migration *m, struct findings *f) STATUS_MUST_CHECK;
/* Runs the stored steps. The stream must rest. */
struct status *schema_run_late(struct migration *m) STATUS_MUST_CHECK;
/* Sets m->objects. */
struct status *schema_describe(struct migration *m) STATUS_MUST_CHECK;
/* An array of the keys of `old_objects` that have changed or are gone in m->objects. */
struct status *schema_changed_keys(struct migration *m, const char *old_objects,
                                   const char **out) STATUS_MUST_CHECK;
/* Whether the source's schema differs from m->objects. If not, m->objects is renewed. */
struct status *schema_has_changed(struct migration *m, bool *out) STATUS_MUST_CHECK;
/* Makes the command begin again if the schema has changed since schema_describe(). */
struct status *schema_check_steady(struct migration *m) STATUS_MUST_CHECK;
/* An error if the source's schema differs from m->objects. */
struct status *schema_check_source(struct migration *m) STATUS_MUST_CHECK;
/* The same for only those changes that can alter rows. It applies while the source follows. */
struct status *schema_check_source_rows(struct migration *m) STATUS_MUST_CHECK;
/* An error if the tables of the two servers differ, or if `from` has stopped publishing one. */
struct status *schema_check_tables(struct migration *m, struct server *from) STATUS_MUST_CHECK;

/* ---- carry.c and align.c ---- */

/* Gives the cluster the source's present schema, and empties the tables that must be copied again.
 * The stream is then paused. An error may leave the cluster's transaction open. */
struct status *carry_changes(struct migration *m) STATUS_MUST_CHECK;
/* In the open transaction, aligns the properties, and adds to `late` those that must wait. Without
 * `late`, it aligns only what pg_dump's script relies on. */
struct status *align_properties(struct migration *m, struct steps *late,
                                struct findings *f) STATUS_MUST_CHECK;
/* Validates the partitions' copies of foreign keys that are valid on the source. */
struct status *align_validation(struct migration *m) STATUS_MUST_CHECK;
/* Names the constraints that only one server enforces, in an error or with --partial in a warning. */
struct status *align_check_enforcement(struct migration *m) STATUS_MUST_CHECK;

/* ---- not_null.c: these do nothing unless both servers speak as PostgreSQL 18 ---- */

/* In the open transaction, drops, weakens and renames the cluster's constraints NOT NULL. */
struct status *not_null_loosen(struct migration *m) STATUS_MUST_CHECK;
/* Adds what they lack. The stream must have caught up, and rest. */
struct status *not_null_tighten(struct migration *m) STATUS_MUST_CHECK;
/* Names those that still differ, in an error or with --partial in a warning. */
struct status *not_null_check(struct migration *m) STATUS_MUST_CHECK;

/* ---- stream.c: the stream from one server, `from`, to the other ---- */

struct status *stream_has_subscription(struct migration *m, struct server *to,
                                       bool *out) STATUS_MUST_CHECK;
/* Whether a connection reads the slot. */
struct status *stream_is_read(struct migration *m, struct server *from,
                              bool *out) STATUS_MUST_CHECK;

/* These do nothing if it has been done. */
struct status *stream_publish(struct migration *m, struct server *from) STATUS_MUST_CHECK;
struct status *stream_publish_new_tables(struct migration *m) STATUS_MUST_CHECK;
struct status *stream_create_slot(struct migration *m, struct server *from) STATUS_MUST_CHECK;
struct status *stream_drop_slot(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* A new slot waits for open transactions: in the cluster only a database's first one. A temporary slot
 * takes that wait for stream_create_slot(), while the switch can still be undone. */
struct status *stream_prepare_slot(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* Lets the source's standbys synchronize its slot, which nobody may be reading yet. If that is not
 * possible, it only warns. */
struct status *stream_allow_failover(struct migration *m) STATUS_MUST_CHECK;
/* The subscription is disabled at first. */
struct status *stream_subscribe(struct migration *m, struct server *from,
                                const char *options) STATUS_MUST_CHECK;
struct status *stream_disable(struct migration *m, struct server *from) STATUS_MUST_CHECK;
struct status *stream_unsubscribe(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* Drops the slot and the publication, and the role of the way back. */
struct status *stream_unpublish(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* An array of the tables that the source has not published all the time, or that the cluster should
 * have subscribed to by this stage and has not; or NULL. */
struct status *stream_find_gaps(struct migration *m, const char **out) STATUS_MUST_CHECK;
/* Of the cluster's subscription. Unlike DISABLE and ENABLE, it accepts no error that has stopped it. */
struct status *stream_pause(struct migration *m) STATUS_MUST_CHECK;
/* Lets it run, also if an interrupted command has paused it. */
struct status *stream_resume(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* Warns if the way back has to run other roles' code with the rights of this one. */
struct status *stream_check_owners(struct migration *m) STATUS_MUST_CHECK;
/* An error if it cannot go on without the user. */
struct status *stream_check(struct migration *m, struct server *from) STATUS_MUST_CHECK;
/* Only those errors after which the source may lack commits that the cluster has applied. */
struct status *stream_check_history(struct migration *m) STATUS_MUST_CHECK;
/* The same after giving the subscription this command's source, since it may name a former primary. */
struct status *stream_check_history_here(struct migration *m) STATUS_MUST_CHECK;
/* An error if the source does not apply the cluster's changes. It watches for some seconds. */
struct status *stream_check_way_back(struct migration *m) STATUS_MUST_CHECK;
/* The subscription's `doubts`, plus its OID times DOUBTS_MAX, because one that is made anew has none. */
struct status *stream_doubts(struct migration *m, long *out) STATUS_MUST_CHECK;
struct status *stream_has_new_doubts(struct migration *m, bool *out) STATUS_MUST_CHECK;
/* The transaction that has made the source's publication, or last changed its options; or 0. */
struct status *stream_publication(struct migration *m, long *out) STATUS_MUST_CHECK;
/* Sets m->source_start. */
struct status *stream_note_source_start(struct migration *m) STATUS_MUST_CHECK;
/* Whether the source has been started since then, and so may have lost commits of the way back. */
struct status *stream_source_restarted(struct migration *m, bool *out) STATUS_MUST_CHECK;
/* A new number each time the cluster sees that the source may lack commits of its slot, or 0. */
struct status *stream_way_back_doubt(struct migration *m, long *out) STATUS_MUST_CHECK;
/* Writes a mark, and returns it as a literal. */
struct status *stream_mark(struct migration *m, struct server *from,
                           const char **out) STATUS_MUST_CHECK;
/* An error if the cluster's subscription keeps failing for lack of space, in a wait that began at since_s.
 * It tries again by itself, but only the user can end this error. */
struct status *stream_check_space(struct migration *m, double since_s) STATUS_MUST_CHECK;
/* Waits until all that `from` has committed so far is applied. timeout_s 0 is no limit. */
struct status *stream_drain(struct migration *m, struct server *from,
                            long timeout_s) STATUS_MUST_CHECK;

/* ---- way_back.c ---- */

/* The comment of the cluster's publication while it has left out no change. */
#define WAY_BACK_COMPLETE "'complete'"

/* Adds the tables that both servers have got since the cutover, with their rows in the cluster. */
struct status *way_back_add_tables(struct migration *m) STATUS_MUST_CHECK;
/* These come before a comparison of the rows, and after one that has found no difference. */
struct status *way_back_begin_verify(struct migration *m) STATUS_MUST_CHECK;
struct status *way_back_note_complete(struct migration *m) STATUS_MUST_CHECK;
/* A list of the source's tables that have not got the cluster's rows, or NULL. Asks only the source. */
struct status *way_back_find_uncopied(struct migration *m, const char **out) STATUS_MUST_CHECK;
/* A sentence that says why the way back needs a `verify`, or NULL. */
struct status *way_back_find_gap(struct migration *m, const char **out) STATUS_MUST_CHECK;
/* An error if it does, or if the tables of the two servers differ. */
struct status *way_back_check(struct migration *m) STATUS_MUST_CHECK;
/* An error if the source may have lost commits of the way back since the last comparison. */
struct status *way_back_check_history(struct migration *m) STATUS_MUST_CHECK;
/* Names the source's constraints that the cluster lacks, so that its rows can violate them. */
struct status *way_back_warn_of_constraints(struct migration *m) STATUS_MUST_CHECK;
/* Fails if this role may not change the source's subscription. */
struct status *way_back_check_owner(struct migration *m) STATUS_MUST_CHECK;
/* Fails if the owner of the source's subscription, or without one this role, lacks a right. */
struct status *way_back_check_rights(struct migration *m) STATUS_MUST_CHECK;
/* Fails if the owner of the source's subscription could not run `back`. */
struct status *way_back_check_switch_rights(struct migration *m) STATUS_MUST_CHECK;

/* ---- fence.c ---- */

/* Sets m->sets_read_only, while the source has no fence. */
struct status *fence_choose(struct migration *m) STATUS_MUST_CHECK;
struct status *fence_warn_of_event_triggers(struct migration *m) STATUS_MUST_CHECK;
/* These fail if an event trigger would keep clients from logging in to the fenced source, or the fence from
 * being lifted. The second needs fence_prepare() and a fence. */
struct status *fence_try_login(struct migration *m) STATUS_MUST_CHECK;
struct status *fence_try_lift(struct migration *m) STATUS_MUST_CHECK;
/* Waits for the source's vacuums, and keeps new ones away until its fence is raised or lifted, or
 * m->fencer is closed. Writers go on. */
struct status *fence_prepare(struct migration *m) STATUS_MUST_CHECK;
/* Waits for the source's open transactions that would block fence_lift() and cannot be ended. */
struct status *fence_await_readers(struct migration *m) STATUS_MUST_CHECK;
/* When it returns, no transaction can write the application's tables or draw from its sequences,
 * except a subscription's. */
struct status *fence_raise(struct migration *m, struct server *s) STATUS_MUST_CHECK;
struct status *fence_lift(struct migration *m, struct server *s) STATUS_MUST_CHECK;
/* Whether the source has any part of a fence. */
struct status *fence_exists(struct migration *m, bool *out) STATUS_MUST_CHECK;
/* An error if the fence has a gap. */
struct status *fence_check(struct migration *m, struct server *s) STATUS_MUST_CHECK;
/* Says which clients of the source will not switch by themselves. */
struct status *fence_warn(struct migration *m) STATUS_MUST_CHECK;
/* After a cutover: names the physical slots that have not got the source's log up to now. */
struct status *fence_warn_of_standbys(struct migration *m) STATUS_MUST_CHECK;
/* Ends the application's sessions, as far as the role may. */
struct status *fence_end_sessions(struct server *s) STATUS_MUST_CHECK;

/* ---- start.c ---- */

struct copy_progress {
    double fraction;
    bool is_done;
    char note[80];
};

/* Brings a migration whose tables exist to the stage FOLLOWING, with the source's present schema. */
struct status *start_follow(struct migration *m) STATUS_MUST_CHECK;
struct status *start_copy_progress(struct migration *m,
                                   struct copy_progress *out) STATUS_MUST_CHECK;

/* ---- output.c ---- */

/* Starts as {.label = ...}. The time left follows from the rate since the first call. */
struct progress {
    const char *label;
    double start_s, start_fraction, shown_s;
};

/* On a terminal it redraws one line. Elsewhere it prints a line every ten seconds. */
void progress_show(struct progress *p, double fraction, const char *note);
/* The bar, the percentage and the time left. */
void progress_format(struct progress *p, double fraction, char *out, size_t size);
/* Removes the line. */
void progress_clear(void);
/* A line on standard output. Control characters, which a server's texts may hold, are replaced. */
void say(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Prints an error that is only an answer (INVALID) as a warning, and frees it. Returns any other. */
struct status *say_as_warning(struct status *st) STATUS_MUST_CHECK;
void make_printable(char *text);
double clock_seconds(void);

#endif
