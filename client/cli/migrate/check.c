/* sherd migrate check: asks the source's catalogs, and tries the schema in a transaction that is
 * rolled back. `start` makes the same checks. */
#include "migrate.h"

#define SOURCE_MAJOR_MIN 13

/* Whether the index i is the replica identity of the table r. */
#define IS_IDENTITY                                                                                \
    "i.indrelid = r.oid AND i.indisvalid AND i.indimmediate AND CASE r.relreplident"               \
    " WHEN 'd' THEN i.indisprimary WHEN 'i' THEN i.indisreplident END"
#define HAS_NO_KEY "NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = r.oid AND i.indisprimary)"
#define COLUMNS " JOIN pg_attribute a ON a.attrelid = r.oid AND a.attnum > 0 AND NOT a.attisdropped"
#define WHERE_SETTING(name, condition) "SELECT NULL WHERE current_setting('" name "')" condition

/* A rule applies if its query returns rows. They name the objects, or are NULL. */
static const struct rule {
    enum severity severity;
    const char *query, *text, *remedy;
} rules[] = {
    {SEVERITY_BLOCKS, WHERE_SETTING("wal_level", " <> 'logical'"),
     "The source does not write the log that logical replication needs.",
     "Set wal_level = logical, and restart it. A managed service has a switch for this."},
    {SEVERITY_BLOCKS, "SELECT NULL WHERE pg_is_in_recovery()", "The source is a standby.",
     "Give the URL of the primary."},
    {SEVERITY_BLOCKS,
     WHERE_SETTING("max_replication_slots",
                   "::int < 2 + (SELECT count(*) FROM pg_replication_slots)"
                   " OR current_setting('max_wal_senders')::int"
                   " < 2 + (SELECT count(*) FROM pg_stat_replication)"),
     "The source needs two free replication slots and two free WAL senders.",
     "Raise max_replication_slots and max_wal_senders, and restart it."},
    {SEVERITY_BLOCKS, "SELECT NULL WHERE NOT has_database_privilege(current_database(), 'CREATE')",
     "The role may not create a publication or a schema on the source.",
     "GRANT CREATE ON DATABASE to it."},
    {SEVERITY_BLOCKS, "SELECT NULL FROM pg_namespace WHERE nspname = 'sherd_migrate'",
     "The source has the schema sherd_migrate of another migration.",
     "Abort that migration. If it is finished, run DROP SCHEMA sherd_migrate CASCADE there."},
    {SEVERITY_BLOCKS,
     "SELECT DISTINCT format('GRANT %s TO %I;', relowner::regrole, current_user) FROM " RELATIONS
     " WHERE relkind IN ('r', 'p', 'S') AND NOT pg_has_role(relowner, 'USAGE')",
     "The role must have the rights of the owners of all tables and sequences.",
     "Run these statements on the source, or connect as the owner."},
    {SEVERITY_BLOCKS,
     "SELECT name FROM " RELATIONS " WHERE " IS_STREAMED " AND row_security_active(oid)",
     "Row-level security hides rows of these tables from the role.",
     "Give the role BYPASSRLS on the source."},
    {SEVERITY_BLOCKS,
     "SELECT format('ALTER TABLE %s REPLICA IDENTITY FULL;', name) FROM " RELATIONS
     " WHERE " IS_STREAMED " AND relreplident <> 'f'"
     " AND NOT EXISTS (SELECT FROM pg_index i WHERE " IS_IDENTITY ")",
     "These tables have no replica identity. Once they are published, the source would refuse to "
     "update or delete their rows.",
     "Give each a primary key that is not deferrable, or run these statements on the source."},
    {SEVERITY_BLOCKS,
     "SELECT format('%s.%I', name, attname) FROM " RELATIONS COLUMNS " WHERE " IS_STREAMED
     " AND attgenerated <> '' AND (relreplident = 'f'"
     " AND current_setting('server_version_num')::int >= 180000 OR EXISTS"
     " (SELECT FROM pg_index i WHERE " IS_IDENTITY " AND attnum = ANY (i.indkey)))",
     "These generated columns belong to a replica identity, but a stream does not carry them. The "
     "source could refuse updates of their tables.",
     "Choose a unique index of other columns with REPLICA IDENTITY USING INDEX."},
    {SEVERITY_BLOCKS,
     "SELECT format('ALTER TABLE %s %s TRIGGER %I;', name, CASE tgenabled WHEN 'A' THEN 'ENABLE'"
     " ELSE 'DISABLE' END, tgname) FROM " RELATIONS " JOIN pg_trigger ON tgrelid = r.oid"
     " WHERE tgenabled IN ('A', 'R') AND tgname <> 'sherd_migrate_fence'",
     "These triggers also fire for replicated rows, so their effects would be applied twice.",
     "Run these statements on the source, and undo them after the migration."},

    {SEVERITY_LEFT_OUT,
     "SELECT name FROM " RELATIONS " WHERE relkind = 'r' AND relpersistence = 'u'",
     "No stream carries the rows of unlogged tables. These will be empty.",
     "If their rows matter, run ALTER TABLE ... SET LOGGED on the source."},
    {SEVERITY_LEFT_OUT, "SELECT NULL FROM pg_largeobject_metadata LIMIT 1",
     "No stream carries large objects.",
     "Move them into bytea columns, or copy them with pg_dump --data-only --blobs "
     "--exclude-table='*.*' while they do not change."},
    {SEVERITY_LEFT_OUT, "SELECT unnest(extconfig)::regclass FROM pg_extension",
     "The rows of these tables of extensions are not carried.",
     "Insert them again after the cutover, for example with cron.schedule()."},

    {SEVERITY_NOTE, "SELECT NULL",
     "No stream carries schema changes. One on the source stops the migration.",
     "Hold back deployments and jobs that change the schema or add partitions."},
    {SEVERITY_NOTE, WHERE_SETTING("max_slot_wal_keep_size", " = '-1'"),
     "The source keeps its log until the cluster has applied it, without a limit. A long copy or a "
     "stopped migration can fill its disk.",
     "Set max_slot_wal_keep_size to what the disk can spare, and watch sherd migrate status."},
    {SEVERITY_NOTE, WHERE_SETTING("synchronous_standby_names", " ~ '[*]'"),
     "The source accepts any receiver as a synchronous standby, so commits could wait for the "
     "migration.",
     "Name the standbys in synchronous_standby_names."},
    {SEVERITY_NOTE,
     "SELECT name FROM " RELATIONS " WHERE " IS_STREAMED " AND relreplident = 'f' AND " HAS_NO_KEY,
     "These tables have no primary key, so each replicated update or delete scans the table. The "
     "way back stops at one if a column's type has no equality operator, such as json.",
     "Add primary keys, unless the tables are small or only get inserts."},
    {SEVERITY_NOTE, "SELECT name FROM " RELATIONS " WHERE relkind = 'm'",
     "The rows of these materialized views are not copied. They are computed at the cutover.",
     "None is needed, unless they must keep outdated rows."},
    {SEVERITY_NOTE,
     "SELECT datcollate FROM pg_database WHERE datname = current_database()"
     " AND datcollate !~ '^(C|POSIX)([.]|$)' UNION SELECT collname FROM " RELATIONS COLUMNS
     " JOIN pg_collation c ON c.oid = attcollation"
     " WHERE collprovider = 'c' AND collcollate !~ '^(C|POSIX)([.]|$)'",
     "sherd implements these locales with ICU, so punctuation may sort differently.",
     "Test the queries whose order matters."},
    {SEVERITY_NOTE, WHERE_SETTING("server_encoding", " <> 'UTF8'"),
     "The source's encoding is not UTF8, and its text will be converted.",
     "Let clients set client_encoding. Text that is not valid stops the copy."},
    {SEVERITY_NOTE, "SELECT NULL FROM " RELATIONS " WHERE relkind = 'S' LIMIT 1",
     "In sherd, sequences have gaps, and their values rise only within one node.",
     "Do not use them to order rows by time."},
    {SEVERITY_NOTE, WHERE_SETTING("max_prepared_transactions", " <> '0'"),
     "The source allows PREPARE TRANSACTION, which sherd does not support.",
     "Make sure that the application does not use it."},
    {SEVERITY_NOTE,
     "SELECT 'publication ' || pubname FROM pg_publication UNION ALL"
     " SELECT 'subscription ' || subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid"
     " WHERE datname = current_database() UNION ALL SELECT 'slot ' || slot_name"
     " FROM pg_replication_slots WHERE database = current_database()",
     "The source's own logical replication is not carried.",
     "Disable its subscriptions before the cutover, and create all of these again afterwards."},
    {SEVERITY_NOTE, "SELECT rolname FROM pg_roles WHERE rolsuper AND rolname <> 'sherd'",
     "These roles will be superusers of the whole cluster, unless they exist there already.",
     "Create them there beforehand, if they should not."},
    {SEVERITY_NOTE,
     "SELECT format('ALTER TABLE %s SET (sharding = ''hash'', shards = 8);', name) FROM " RELATIONS
     " JOIN pg_index i ON i.indrelid = r.oid AND indisprimary"
     " JOIN pg_attribute a ON a.attrelid = r.oid AND attnum = indkey[0]"
     " LEFT JOIN pg_attrdef d ON adrelid = r.oid AND adnum = attnum"
     " WHERE " IS_STREAMED " AND reltuples >= 1e6 AND (attidentity <> ''"
     " OR pg_get_expr(adbin, adrelid) ~ 'nextval|uuidv7'"
     " OR atttypid IN ('timestamp'::regtype, 'timestamptz'::regtype, 'date'::regtype))",
     "These tables are large and have rising keys, so one shard takes all their inserts.",
     "If that is too much for one core, run these statements in the cluster at any time after the "
     "copy. They work online. Range scans then read all shards of the table."},
};

struct status *check_may_subscribe(struct migration *m, bool *out)
{
    /* The managed services give that right to the members of their own administrator roles. */
    return sql_any(&m->source, out,
                   "SELECT FROM pg_roles WHERE current_setting('is_superuser') = 'on'"
                   " OR rolname IN ('pg_create_subscription', 'rds_superuser', 'cloudsqlsuperuser',"
                   " 'azure_pg_admin') AND pg_has_role(oid, 'USAGE')");
}

static struct status *check_access(struct migration *m, struct findings *f)
{
    SCOPED_COPY(replication, &m->source);
    server_set(&replication, "replication", "database");
    replication.title = "the source for replication";
    struct status *st = server_connect(&replication);
    if (st != NULL) {
        findings_add_error(f, st,
                           "Give the role REPLICATION, and connect without a connection pooler.");
    }
    bool may_subscribe;
    TRY(check_may_subscribe(m, &may_subscribe));
    if (!may_subscribe) {
        findings_add(f, SEVERITY_NOTE,
                     "The role may not create a subscription on the source, which the way back "
                     "needs.",
                     NULL,
                     "Grant it pg_create_subscription. Before PostgreSQL 16, run the cutover as a "
                     "superuser. Or cut over with --one-way.");
    }
    return NULL;
}

static struct status *check_cluster(struct migration *m, struct findings *f)
{
    bool is_ready, has_relations;
    TRY(sql_any(&m->cluster, &is_ready,
                "SELECT WHERE current_setting('is_superuser') = 'on'"
                " AND to_regclass('pg_catalog.sherd_nodes') IS NOT NULL"));
    if (!is_ready) {
        return status_hint(status_new(DENIED, "--to must name a superuser of a sherd cluster"),
                           "Give the SQL port, as in postgresql://sherd@HOST:7432.");
    }
    TRY(sql_any(&m->cluster, &has_relations, "SELECT FROM " RELATIONS " LIMIT 1"));
    if (has_relations && m->has_database) {
        findings_add(f, SEVERITY_BLOCKS,
                     arena_printf(m->a, "The cluster's database %s is not empty.",
                                  sql_name(m->a, m->database)),
                     NULL, "Drop it, or name another database in --to.");
        m->has_database = false;
        server_set(&m->cluster, "dbname", "template1");
        TRY(server_connect(&m->cluster));
    }
    return NULL;
}

struct status *check_servers(struct migration *m, struct findings *f)
{
    if (server_major(&m->source) < SOURCE_MAJOR_MIN) {
        return status_hint(
            status_new(UNSUPPORTED, "the source is older than PostgreSQL %d", SOURCE_MAJOR_MIN),
            "Upgrade it first, or move it with pg_dump.");
    }
    TRY(check_cluster(m, f));
    TRY(check_access(m, f));
    for (const struct rule *r = rules; r < rules + sizeof(rules) / sizeof(rules[0]); r++) {
        SCOPED_ROWS(subjects);
        TRY(sql_rows(&m->source, &subjects, "SELECT * FROM (%s) s ORDER BY 1", r->query));
        if (subjects.count > 0) {
            findings_add(f, r->severity, r->text, &subjects, r->remedy);
        }
    }
    return NULL;
}

struct status *migrate_check(struct migration *m)
{
    if (m->stage != STAGE_NONE) {
        return migrate_status(m);
    }
    SCOPED_FINDINGS(f);
    TRY(check_servers(m, &f));
    TRY(sql_run(&m->cluster, "BEGIN"));
    TRY(schema_load(m, &f));
    TRY(sql_run(&m->cluster, "ROLLBACK"));
    findings_print(&f);
    TRY(findings_verdict(&f, m->is_partial));
    say("Nothing was changed, and nothing stands in the way.");
    state_print_next(m);
    return NULL;
}
