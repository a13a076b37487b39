/* What `sherd migrate check` asks the source: a table of rules, and the code that applies them. */
#include "migrate.h"

#include "cli.h"

/* A member of a superuser can become one. */
#define GRANT_OF_OWNER                                                                             \
    "CASE WHEN " HAS_SUPERUSER_OWNER                                                               \
    " THEN format('-- %s belongs to a superuser: connect as one, or"                               \
    " give it another owner', name) ELSE format('GRANT %s TO %I;', relowner::regrole, "            \
    "current_user) END"

#define HAS_NO_KEY "NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = r.oid AND i.indisprimary)"
#define WHERE_SETTING(name, condition) "SELECT NULL WHERE current_setting('" name "')" condition

/* The expressions that PostgreSQL evaluates when it stores a row of the table `relid`. */
#define EXPRESSIONS                                                                                \
    "(SELECT conrelid AS relid, tableoid AS classid, oid AS objid, pg_get_expr(conbin, conrelid)"  \
    " AS sql FROM pg_constraint WHERE contype = 'c' AND conrelid > 0 UNION ALL SELECT indrelid,"   \
    " 'pg_class'::regclass, indexrelid, concat_ws(', ', pg_get_expr(indexprs, indrelid),"          \
    " pg_get_expr(indpred, indrelid)) FROM pg_index UNION ALL SELECT adrelid, d.tableoid, d.oid,"  \
    " pg_get_expr(adbin, adrelid) FROM pg_attrdef d JOIN pg_attribute ON attrelid = adrelid AND"   \
    " attnum = adnum AND attgenerated <> '') e"
/* Whether the table r has a column of a type that is not built in. */
#define HAS_OWN_TYPE "r.oid IN (SELECT attrelid FROM pg_attribute WHERE atttypid >= 16384)"

/* A query for the partitions, as r, that take only some hashes of a key with an enum. */
#define ENUM_HASH_PARTITIONS(columns)                                                              \
    "WITH RECURSIVE parts (whole, part) AS (SELECT oid, typelem FROM pg_type"                      \
    " UNION ALL SELECT oid, typbasetype FROM pg_type UNION ALL SELECT rngtypid, rngsubtype"        \
    " FROM pg_range UNION ALL SELECT t.oid, atttypid FROM pg_type t"                               \
    " JOIN pg_attribute ON attrelid = typrelid), with_enum (type) AS (SELECT oid FROM pg_type"     \
    " WHERE typtype = 'e' UNION SELECT whole FROM parts JOIN with_enum ON part = type)"            \
    " SELECT DISTINCT " columns " FROM " RELATIONS " JOIN pg_inherits ON inhrelid = r.oid"         \
    " JOIN pg_partitioned_table ON partrelid = inhparent JOIN pg_attribute ON attrelid ="          \
    " inhparent WHERE partstrat = 'h' AND pg_get_expr(relpartbound, r.oid) !~ 'modulus 1,' AND"    \
    " (attnum = ANY (partattrs) AND atttypid IN (TABLE with_enum) OR EXISTS (SELECT FROM"          \
    " pg_opclass o WHERE o.oid = ANY (partclass) AND opcintype = 'anyenum'::regtype))"

/* The columns of a probe after its name and statement are those of `struct owner`: the tables, the outer
 * query and the settings. A probe that runs stored expressions has them in the outer query. */
#define READS ", quote_literal(name)"
#define OVER_ROWS "'TABLE ONLY ' || name" READS
#define ON_DEFAULT_PATH ", 'SET LOCAL search_path TO DEFAULT;'"

/* A probe that runs the checks of the domains in a row of each table. */
#define DOMAIN_PROBES                                                                              \
    "SELECT name, " OVER_ROWS ", format('SELECT FROM (TABLE given LIMIT 1) t"                      \
    " WHERE (ROW(t.*)::text::%s)::text IS NULL', name) FROM " RELATIONS " WHERE " IS_STREAMED      \
    " AND " HAS_OWN_TYPE
#define NAME_ERRORS "42883 42P01 42704"
/* Any error of data. The probe reads one table, and ends in a condition, so that the row can be found. */
#define ROW_ERRORS "22"

/* A probe that reads a value as the source's subscription would, if the application uses the type.
 * The subscription has the role's own settings, and this session does not. */
#define INPUT_PROBE(type, setting, is_misread)                                                     \
    "SELECT '" setting " = ' || reset_val, $$SELECT WHERE " is_misread "$$, '', NULL,"             \
    " 'SET LOCAL " setting " TO DEFAULT;' FROM pg_settings WHERE name = '" setting "'"             \
    " AND '{" type "," type "[]}'::regtype[]::oid[] && ARRAY(SELECT atttypid FROM " COLUMNS        \
    " WHERE relkind IN ('r', 'c') UNION SELECT typbasetype FROM " OWN_TYPES ")"

/* The source's subscription converts names and first copies from this encoding, although they come in its own. */
#define WHERE_CLIENT_ENCODING_DIFFERS                                                              \
    "SELECT c FROM (SELECT c FROM pg_db_role_setting, unnest(setconfig) c WHERE c ~"               \
    " '^client_encoding=' AND setrole IN (0, quote_ident(current_user)::regrole) AND setdatabase"  \
    " IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())) ORDER BY setrole"   \
    " DESC, setdatabase DESC LIMIT 1) s WHERE pg_char_to_encoding(substr(c, 17)) NOT IN (0,"       \
    " pg_char_to_encoding(getdatabaseencoding()))"
#define CLIENT_ENCODING_REMEDY                                                                     \
    "Let the role that cuts over have the database's own encoding, with ALTER ROLE ... SET "       \
    "client_encoding on the source."

/* A rule applies if its query returns rows. They name the objects, or are NULL. */
struct rule {
    enum severity severity;
    const char *query, *text, *remedy;
};

/* These do not apply once the migration has its own slot and schema. */
static const struct rule rules_before_start[] = {
    {SEVERITY_BLOCKS,
     WHERE_SETTING("max_replication_slots",
                   "::int < 2 + (SELECT count(*) FROM pg_replication_slots)"
                   " OR current_setting('max_wal_senders')::int"
                   " < 2 + (SELECT count(*) FROM pg_stat_replication)"),
     "The source needs two free replication slots and two free WAL senders.",
     "Raise max_replication_slots and max_wal_senders, and restart it."},
    {SEVERITY_BLOCKS, "SELECT NULL FROM pg_namespace WHERE nspname = 'sherd_migrate'",
     "The source has the schema sherd_migrate of another migration.",
     "Abort that migration. If it is finished or its cluster is lost, run sherd migrate reopen, "
     "and then DROP SCHEMA sherd_migrate CASCADE on the source."},
};

static const struct rule rules[] = {
    {SEVERITY_BLOCKS, WHERE_SETTING("wal_level", " <> 'logical'"),
     "The source does not write the log that logical replication needs.",
     "Set wal_level = logical, and restart it. A managed service has a switch for this."},
    {SEVERITY_BLOCKS, "SELECT NULL WHERE pg_is_in_recovery()", "The source is a standby.",
     "Give the URL of the primary."},
    {SEVERITY_BLOCKS, "SELECT NULL WHERE NOT has_database_privilege(current_database(), 'CREATE')",
     "The role may not create a publication or a schema on the source.",
     "GRANT CREATE ON DATABASE to it."},
    {SEVERITY_BLOCKS,
     "SELECT DISTINCT " GRANT_OF_OWNER " FROM " RELATIONS
     " WHERE relkind IN ('r', 'p', 'S') AND NOT pg_has_role(relowner, 'USAGE')",
     "The role must have the rights of the owners of all tables and sequences.",
     "Run these statements on the source, or connect as the owner."},
    {SEVERITY_BLOCKS,
     "SELECT name FROM " RELATIONS " WHERE relkind IN ('r', 'p', 'S')"
     " AND pg_has_role(relowner, 'USAGE') AND NOT (has_schema_privilege(relnamespace, 'USAGE')"
     " AND has_table_privilege(oid, 'SELECT'))",
     "The role lacks SELECT on these relations, or USAGE on their schemas.",
     "Grant these privileges to it on the source."},
    {SEVERITY_BLOCKS,
     "SELECT name FROM " RELATIONS " WHERE " IS_STREAMED " AND row_security_active(oid)",
     "Row-level security hides rows of these tables from the role.", BYPASSRLS_HINT},
    {SEVERITY_BLOCKS,
     "SELECT format('ALTER TABLE %s DETACH PARTITION %s FINALIZE;', inhparent::regclass,"
     " inhrelid::regclass) FROM pg_inherits i WHERE (to_jsonb(i) ->> 'inhdetachpending')::bool",
     "These partitions are half detached.", "Run these statements on the source."},
    {SEVERITY_LEFT_OUT,
     "SELECT DISTINCT format('ALTER TABLE %s VALIDATE CONSTRAINT %I;', name, c.conname)"
     " FROM " COLUMNS " JOIN pg_constraint c ON c.conrelid = r.oid AND c.contype = 'n'"
     " AND c.conkey[1] = attnum AND NOT c.convalidated JOIN pg_inherits ON inhrelid = r.oid"
     " JOIN pg_constraint p ON p.conrelid = inhparent AND p.contype = 'n' AND p.convalidated"
     " AND NOT p.connoinherit WHERE (inhparent, p.conkey[1], attname) IN"
     " (SELECT attrelid, attnum, attname FROM pg_attribute WHERE attrelid = inhparent)",
     "These constraints NOT NULL are NOT VALID, although that of a parent is valid.",
     "Run these statements on the source."},
    /* ADD COLUMN with NOT NULL NO INHERIT, and SET EXPRESSION, can leave a child so. */
    {SEVERITY_LEFT_OUT,
     "SELECT format('ALTER TABLE %s ADD NOT NULL %I%s;', name, attname,"
     " CASE WHEN relkind = 'r' AND relhassubclass THEN ' NO INHERIT' END) FROM " COLUMNS
     " WHERE relkind IN ('r', 'p') AND current_setting('server_version_num')::int >= 180000"
     " AND attnotnull AND (r.oid, attnum) NOT IN (SELECT conrelid, conkey[1] FROM pg_constraint"
     " WHERE contype = 'n' AND conrelid <> 0)",
     "These columns refuse NULL without a constraint, so pg_dump omits their NOT NULL.",
     "Run these statements on the source."},
    {SEVERITY_LEFT_OUT,
     "SELECT format('ALTER TABLE %s %s CONSTRAINT %I%s;', name, CASE WHEN relispartition"
     " THEN 'VALIDATE' ELSE 'ADD' END, conname, CASE WHEN NOT relispartition"
     " THEN ' ' || pg_get_constraintdef(c.oid) END) FROM " RELATIONS
     " JOIN pg_constraint c ON conrelid = r.oid WHERE contype = 'c' AND NOT conislocal"
     " AND NOT (relispartition AND convalidated) AND " IS_STRICTER_THAN_PARENTS,
     "These checks are enforced, but pg_dump writes only those of the parents, which are not.",
     "Run these statements on the source."},
    {SEVERITY_BLOCKS,
     "SELECT name FROM " RELATIONS " WHERE " IS_STREAMED " AND NOT EXISTS (SELECT FROM pg_attribute"
     " WHERE attrelid = r.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '')",
     "These tables have no columns, or only generated ones, so they cannot be copied.",
     "Add a column to each on the source, or drop them."},
    {SEVERITY_BLOCKS,
     "SELECT format('ALTER TABLE %s %s TRIGGER %I;', name, CASE tgenabled WHEN 'A' THEN 'ENABLE'"
     " ELSE 'DISABLE' END, tgname) FROM " RELATIONS " JOIN pg_trigger ON tgrelid = r.oid"
     " WHERE tgenabled IN ('A', 'R') AND tgname <> 'sherd_migrate_fence'",
     "These triggers also fire for replicated rows, so their effects would be applied twice.",
     "Run these statements on the source, and undo them after the migration."},
    {SEVERITY_BLOCKS,
     "SELECT name FROM " RELATIONS ", pg_get_expr(relpartbound, r.oid) bound"
     " WHERE bound ~ '^FOR VALUES FROM' AND octet_length(convert_to(bound, 'UTF8')) > length(bound)"
     " AND current_setting('server_encoding') NOT IN ('UTF8', 'LATIN1')",
     "The bounds of these partitions have characters that sort differently in UTF8, so their rows "
     "could belong to other partitions in the cluster.",
     "Choose bounds in ASCII, or convert the source to UTF8."},

    {SEVERITY_LEFT_OUT,
     "SELECT name FROM " RELATIONS " WHERE relkind = 'r' AND relpersistence = 'u'",
     "No stream carries the rows of unlogged tables. These will be empty.",
     "If their rows matter, run ALTER TABLE ... SET LOGGED on the source."},
    {SEVERITY_LEFT_OUT, "SELECT NULL FROM pg_largeobject_metadata LIMIT 1",
     "No stream carries large objects.",
     "Move them into bytea columns, or copy them with pg_dump --data-only --blobs "
     "--exclude-table='*.*' while they do not change."},

    /* The managed services give that right to the members of their own administrator roles. */
    {SEVERITY_WAY_BACK,
     "SELECT NULL WHERE NOT " IS_SUPERUSER " AND NOT EXISTS (SELECT FROM pg_roles WHERE rolname IN"
     " ('pg_create_subscription', 'rds_superuser', 'cloudsqlsuperuser', 'azure_pg_admin')"
     " AND pg_has_role(oid, 'USAGE'))",
     "The role may not create a subscription on the source.",
     "Grant it pg_create_subscription. Before PostgreSQL 16, run the cutover as a superuser. Or "
     "cut over with --one-way."},
    {SEVERITY_WAY_BACK, WHERE_SETTING("array_nulls", " = 'off'"),
     "The role has array_nulls off, so the source would store the text NULL for a null in an "
     "array.",
     "Switch it on with ALTER ROLE ... SET on the source, and after the start in the cluster too."},
    {SEVERITY_WAY_BACK,
     WHERE_CLIENT_ENCODING_DIFFERS " AND EXISTS (SELECT FROM " COLUMNS " WHERE " IS_STREAMED
                                   " AND name || attname ~ '[^ -~]')",
     "With this setting, the source would misread the names that are not in ASCII.",
     CLIENT_ENCODING_REMEDY},
    {SEVERITY_WAY_BACK,
     WHERE_SETTING("max_logical_replication_workers",
                   "::int <= (SELECT count(pid) FROM pg_stat_subscription)"),
     "The source has no free worker for a subscription.",
     "Raise max_logical_replication_workers, and restart it."},
    {SEVERITY_WAY_BACK,
     "SELECT DISTINCT " GRANT_OF_OWNER " FROM " RELATIONS
     " WHERE relkind = 'm' AND NOT pg_has_role(relowner, 'USAGE')",
     "The role needs the rights of the owners of all materialized views, to refresh them.",
     "Run these statements on the source, or connect as the owner."},
    {SEVERITY_WAY_BACK,
     "SELECT name FROM " RELATIONS ", " WRITE_PRIVILEGES " WHERE " IS_STREAMED
     " AND pg_has_role(relowner, 'USAGE') AND NOT has_table_privilege(oid, p) AND " IS_GRANTED
     " UNION SELECT name FROM " RELATIONS " WHERE relkind = 'S'"
     " AND pg_has_role(relowner, 'USAGE') AND NOT has_table_privilege(oid, 'UPDATE')",
     "The role lacks INSERT, UPDATE, DELETE or TRUNCATE on these relations.",
     "Grant these privileges to it on the source."},

    {SEVERITY_NOTE, "SELECT NULL",
     "No stream carries schema changes. After one on the source, the cluster may stop following.",
     "Run sherd migrate start again after each deployment or new partition, which carries them."},
    {SEVERITY_NOTE, WHERE_CLIENT_ENCODING_DIFFERS,
     "With this setting, the source would garble the text of a table that joins the way back after "
     "the cutover.",
     CLIENT_ENCODING_REMEDY},
    {SEVERITY_NOTE, "SELECT name FROM " EVENT_TRIGGERS,
     "These event triggers of the source fire for the statements of a switch, or at a login. One "
     "that refuses them or writes to a table makes "
     "cutover, back or reopen fail. One that writes at a login can lock clients out after the "
     "cutover.",
     "Disable those on the source after the start, so that they stay enabled in the cluster."},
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
     "These tables have no primary key, so each replicated update or delete scans the table. On "
     "the way back, PostgreSQL may change another row with equal values, such as 1.0 for 1.00.",
     "Add primary keys, unless the tables are small or only get inserts."},
    {SEVERITY_NOTE, ENUM_HASH_PARTITIONS("inhparent::regclass::text"),
     "These tables are partitioned by the hash of an enum, which differs between the servers. A "
     "row in them can stop the stream, or the way back.",
     "Keep them empty until the migration is finished, or partition them by list."},
    {SEVERITY_NOTE,
     "SELECT DISTINCT name FROM " RELATIONS " JOIN pg_trigger ON tgrelid = r.oid"
     " WHERE tgisinternal AND tgenabled <> 'O'",
     "The triggers of foreign keys are switched off or changed on these tables. That is not "
     "carried, so the cluster will check the keys and run their actions, such as ON DELETE "
     "CASCADE.",
     "Enable them on the source, or repeat the ALTER TABLE in the cluster before the cutover."},
    /* The stream names only the partitions, and PostgreSQL wants their parent truncated too. */
    {SEVERITY_NOTE,
     "SELECT format('%I of %s, to %s', conname, name, confrelid::regclass) FROM " RELATIONS
     " JOIN pg_constraint ON conrelid = r.oid AND contype = 'f' AND conparentid = 0"
     " WHERE relkind = 'p'",
     "These foreign keys belong to partitioned tables. After the cutover, a TRUNCATE of the table "
     "that one refers to stops the way back, because PostgreSQL cannot apply it.",
     "Use DELETE until the migration is finished. If the way back has stopped, drop the key on the "
     "source, and add it again when the source has caught up."},
    {SEVERITY_NOTE,
     "SELECT name FROM " COLUMNS " WHERE relkind = 'p' AND attidentity <> ''"
     " AND current_setting('server_version_num')::int >= 170000",
     "These partitioned tables have an identity column. In sherd, a row that is inserted directly "
     "into a partition does not get its value.",
     "Insert through the partitioned table, or give the column a sequence as its default."},
    {SEVERITY_NOTE, "SELECT name FROM " RELATIONS " WHERE relkind = 'm'",
     "The rows of these materialized views are not copied. They are computed at the cutover.",
     "None is needed, unless they must keep outdated rows."},
    {SEVERITY_NOTE,
     "SELECT datcollate FROM pg_database WHERE datname = current_database()"
     " AND datcollate !~ '^(C|POSIX)([.]|$)' UNION SELECT collname FROM " COLUMNS
     " JOIN pg_collation c ON c.oid = attcollation"
     " WHERE collprovider = 'c' AND collcollate !~ '^(C|POSIX)([.]|$)'",
     "sherd implements these locales with ICU, so punctuation may sort differently.",
     "Test the queries whose order matters."},
    /* Only the stored trees tell the collation of a call. 6412 is casefold(), and 100 the default collation. */
    {SEVERITY_NOTE,
     "SELECT DISTINCT pg_describe_object(classid, objid, part) FROM (SELECT tableoid, oid, 0,"
     " conbin::text FROM pg_constraint UNION ALL SELECT 'pg_class'::regclass, indexrelid, 0,"
     " concat(indexprs, indpred) FROM pg_index UNION ALL SELECT 'pg_class'::regclass, adrelid,"
     " adnum, adbin::text FROM pg_attrdef UNION ALL SELECT 'pg_class'::regclass, partrelid, 0,"
     " partexprs::text FROM pg_partitioned_table) e (classid, objid, part, tree)"
     " CROSS JOIN regexp_matches(tree, ':funcid 6412 [^{]*:inputcollid (\\d+)', 'g') m"
     " JOIN pg_collation c ON c.oid = m[1]::oid JOIN pg_database d ON datname = current_database()"
     " WHERE CASE c.oid WHEN 100 THEN to_jsonb(d) ->> 'datlocprovider' ELSE collprovider::text END"
     " = 'c' AND coalesce(collctype, datctype) !~ '^(C$|POSIX$|tr_|az_)'",
     "These objects call casefold() under a libc locale, where it is lower() on the source. sherd "
     "folds a few letters differently, such as the final sigma, so generated columns can get other "
     "values, and constraints can refuse rows and stop the copy.",
     "Replace casefold() with lower() on the source, which keeps its results."},
    {SEVERITY_NOTE, WHERE_SETTING("server_encoding", " <> 'UTF8'"),
     "The source's encoding is not UTF8, and its text will be converted. After the cutover, the "
     "way back stops for good at the first character that this encoding lacks.",
     "Let clients set client_encoding to the source's encoding until the migration is finished."},
    {SEVERITY_NOTE,
     "SELECT concat(j ->> 'datlocale', ' ', j ->> 'daticurules') FROM pg_database d, to_jsonb(d) j"
     " WHERE datname = current_database()"
     " AND (j ->> 'datlocprovider' = 'b' OR j ->> 'daticurules' IS NOT NULL)",
     "sherd has neither the locale provider builtin nor ICU rules for a database, so upper(), "
     "lower() and the order of text may differ.",
     "Test the queries that depend on them."},
    {SEVERITY_NOTE,
     "SELECT format('ALTER FUNCTION %s SET search_path = ...;', p.oid::regprocedure)"
     " FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace WHERE " IS_USER_SCHEMA
     " AND coalesce(proconfig::text, '') !~ 'search_path=' AND p.oid IN (SELECT refobjid"
     " FROM pg_depend WHERE refclassid = p.tableoid AND classid IN ('pg_constraint'::regclass,"
     " 'pg_class'::regclass)) AND regexp_split_to_array(lower(prosrc), '[^\\w.]+')"
     " && ARRAY(SELECT relname::text FROM " RELATIONS " UNION SELECT proname FROM pg_proc"
     " JOIN pg_namespace n ON n.oid = pronamespace WHERE " IS_USER_SCHEMA ")"
     " AND prolang IN (SELECT oid FROM pg_language WHERE lanname IN ('sql', 'plpgsql'))",
     "Constraints or indexes call these functions, which seem to name objects without a schema. "
     "Replicated rows are applied with an empty search path.",
     "Give each a search path on the source, before the start."},
    {SEVERITY_NOTE,
     "SELECT NULL FROM pg_database WHERE datname = current_database()"
     " AND NOT pg_has_role(datdba, 'USAGE')",
     "The role does not own the database, so the source will still say that it is writable after "
     "the cutover. Clients with target_session_attrs will not switch by themselves.",
     "Run the cutover with the rights of the database's owner."},
    {SEVERITY_NOTE,
     "SELECT DISTINCT setrole::regrole::text FROM pg_db_role_setting, unnest(setconfig) c"
     " WHERE setrole <> 0 AND c ~* '^default_transaction_read_only=(of|f|n|0)'"
     " AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))",
     "These roles switch default_transaction_read_only off, so the source will still tell them "
     "that it is writable after the cutover.",
     "Reset that setting on the source, or point their clients at the cluster yourself."},
    {SEVERITY_NOTE,
     "SELECT CASE setrole WHEN 0 THEN 'all roles' ELSE 'role ' || setrole::regrole::text END"
     " FROM pg_db_role_setting, unnest(setconfig) c WHERE c ~* '^session_replication_role=replica'"
     " AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))"
     " UNION SELECT 'routine ' || p.oid::regprocedure::text FROM " ROUTINES
     " WHERE concat(proconfig, prosrc) ~* 'session_replication_role'",
     "These set session_replication_role. With the value replica, the cluster accepts their writes "
     "even while it follows the source, and the source never gets them.",
     "Keep their clients away from the cluster before the cutover, and after going back."},
    {SEVERITY_NOTE, "SELECT pubname FROM pg_publication WHERE puballtables",
     "These publications will also send the tables of the source's schema sherd_migrate, at which "
     "their subscribers may stop.",
     "Let them name their tables, or create these tables on the subscribers too."},
    {SEVERITY_NOTE, "SELECT NULL FROM " RELATIONS " WHERE relkind = 'S' LIMIT 1",
     "In sherd, sequences have gaps. With a CACHE above 1, or in a cluster of several regions, "
     "their values rise only within one node.",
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
     "Disable its subscriptions before the cutover, and create all of these again afterwards. A "
     "publication of all tables in the cluster has those of sherd_migrate too, until finish."},
    {SEVERITY_NOTE, "SELECT NULL",
     "Both servers get a schema sherd_migrate, which other roles may not read. Their pg_dump "
     "fails.",
     "Let the role of a backup job read that schema, for example through pg_read_all_data."},
    {SEVERITY_NOTE,
     "SELECT DISTINCT p.oid::regprocedure::text FROM pg_proc p JOIN pg_roles o ON o.oid = proowner"
     " JOIN pg_depend ON refclassid = p.tableoid AND refobjid = p.oid WHERE NOT rolsuper AND"
     " rolname <> current_user AND (classid::regclass::text IN ('pg_constraint', 'pg_class',"
     " 'pg_attrdef', 'pg_operator') OR classid = 'pg_trigger'::regclass AND objid IN (SELECT oid"
     " FROM pg_trigger WHERE tgenabled IN ('A', 'R')))",
     "Tables may call these functions of other roles. On the way back, the source runs them as the "
     "table's owner if it can, and otherwise as the role that has cut over. The cutover then "
     "warns.",
     "If you do not trust their owners, cut over with --one-way."},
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

/* The query of a probe returns names and statements. The rule applies to the names whose statement
 * returns a row, or raises one of the errors. */
static const struct probe {
    const char *errors; /* SQLSTATEs */
    struct rule rule;
} probes[] = {
    {"22021 22P05",
     {SEVERITY_BLOCKS,
      "SELECT name, format('SELECT FROM ONLY %s t WHERE convert_to(ROW(t.*)::text, %L) IS NULL',"
      " name, 'UTF8')" READS " FROM " RELATIONS " WHERE " IS_STREAMED
      " AND current_setting('server_encoding') NOT IN ('UTF8', 'LATIN1')",
      "These tables have text that cannot be converted to UTF8.", "Correct it on the source."}},
    {"",
     {SEVERITY_BLOCKS,
      "SELECT format('%s.%I', name, attname), format('SELECT FROM %s WHERE octet_length(%2$I::text)"
      " <> octet_length(convert_to(%2$I::text, %3$L)) LIMIT 1', name, attname, 'UTF8')" READS
      " FROM " COLUMNS
      " JOIN pg_partitioned_table ON partrelid = r.oid AND attnum = ANY (partattrs)"
      " WHERE partstrat = 'h' AND attcollation <> 0"
      " AND current_setting('server_encoding') <> 'UTF8'",
      "These partition keys have other hashes in UTF8, so their rows would belong to other "
      "partitions in the cluster.",
      "Partition the tables by another column, or convert the source to UTF8."}},
    {"",
     {SEVERITY_BLOCKS,
      ENUM_HASH_PARTITIONS("inhparent::regclass, format('SELECT FROM %s LIMIT 1', name)" READS),
      "These tables are partitioned by the hash of an enum. It depends on OIDs, so their rows "
      "would belong to other partitions in the cluster.",
      "Partition them by list, or by the hash of another column."}},
    {"",
     {SEVERITY_BLOCKS,
      "SELECT format('%s.%I', name, attname), format('SELECT FROM ONLY %s WHERE %I::text ~ %L"
      " LIMIT 1', name, attname, 'infinity')" READS " FROM " COLUMNS
      " JOIN pg_type t ON t.oid = atttypid"
      " WHERE " IS_STREAMED " AND current_setting('server_version_num')::int >= 170000"
      " AND ARRAY[t.oid, typbasetype] && '{interval,interval[]}'::regtype[]::oid[]",
      "These columns have infinite intervals, which sherd cannot store.",
      "Replace them on the source, and make sure that the application writes no more."}},
    {"",
     {SEVERITY_BLOCKS,
      "SELECT format('%s.%I', name, attname), format('SELECT FROM ONLY %s WHERE %s.geometrytype(%I)"
      " !~ %L AND %2$s.st_astext(%3$I) ~ %5$L LIMIT 1', name, extnamespace::regnamespace, attname,"
      " '^(MULTI)?(POINT|LINESTRING|POLYGON)', 'CIRCULAR|CURVE|SURFACE|TIN|TRIANGLE')" READS
      " FROM " COLUMNS
      " JOIN pg_type t ON t.oid = atttypid JOIN pg_extension ON extname = 'postgis'"
      " JOIN pg_type g ON g.oid IN (t.oid, t.typbasetype) AND g.typnamespace = extnamespace"
      " WHERE " IS_STREAMED " AND g.typname IN ('geometry', 'geography')",
      "These columns have curves or surfaces, which sherd cannot store.",
      "Convert them with ST_ForceSFS() on the source, and make sure that the application writes "
      "no more."}},
    {ROW_ERRORS,
     {SEVERITY_BLOCKS,
      "SELECT format('%s.%I', name, attname), format('SELECT FROM ONLY %s WHERE num_nulls(%I) < 0',"
      " name, attname)" READS " FROM " COLUMNS " WHERE " IS_STREAMED " AND attgenerated = 'v'",
      "These virtual columns cannot be computed for a row. sherd computes them when it stores the "
      "row, so the copy would stop.",
      "Correct the rows or the expressions on the source. Only the first row is named."}},
    /* A row of 65 MB needs at least 256 kB when it is compressed. */
    {"",
     {SEVERITY_BLOCKS,
      "SELECT name, format('SELECT FROM ONLY %s WHERE 0::bigint %s > 65 << 20 LIMIT 1', name,"
      " string_agg(format('+ coalesce(%s(%I), 0)', CASE WHEN atttypid IN ('text'::regtype,"
      " 'varchar'::regtype, 'bytea'::regtype) THEN 'octet_length' ELSE 'pg_column_size' END,"
      " attname), ' '))" READS " FROM " COLUMNS " WHERE " IS_STREAMED " AND attlen = -1"
      " AND pg_relation_size(reltoastrelid) > 256 << 10 GROUP BY name",
      "These tables have a row of more than 65 MB, which is sherd's limit.",
      "Divide or remove the longest values."}},
    /* PostgreSQL compresses or hashes long keys. sherd stores them whole, and puts a sort key of at
     * least a byte for each character before text in a language's order. The estimate must not be too
     * high, or it would refuse rows that fit. So an array of a fixed-width type counts by its elements. */
    {"",
     {SEVERITY_BLOCKS,
      "SELECT name, " OVER_ROWS ", format('SELECT FROM given %I WHERE %s LIMIT 1', relname,"
      " string_agg(test, ' OR '))" ON_DEFAULT_PATH " FROM (SELECT name, r.relname,"
      " format('CASE WHEN %s THEN 32::bigint %s > 64 << 10 END', coalesce(pg_get_expr(indpred,"
      " r.oid), 'true'), string_agg(format('+ coalesce(' || CASE WHEN typcategory = 'A' AND typelem"
      " IN (SELECT oid FROM pg_type WHERE typlen > 0) THEN '9 * cardinality(%s)' WHEN typname ="
      " 'bytea' THEN 'octet_length(%s)' WHEN CASE indcollation[k] WHEN 100 THEN CASE to_jsonb(d)"
      " ->> 'datlocprovider' WHEN 'i' THEN 'icu' ELSE datcollate END ELSE coalesce(collname, 'C')"
      " END ~ '^(C|POSIX|ucs_basic|pg_.*)([.]|$)' OR amname = 'btree' AND indclass[k] IN (SELECT"
      " oid FROM pg_opclass WHERE opcname ~ '_pattern_ops$') THEN 'octet_length((%s)::text)' ELSE"
      " 'octet_length((%1$s)::text) + length((%1$s)::text)' END || ', 0)',"
      " pg_get_indexdef(indexrelid, k + 1, false)), ' ')) AS test"
      " FROM " RELATIONS " JOIN pg_index ON indrelid = r.oid"
      " JOIN pg_database d ON datname = current_database() JOIN pg_class x ON x.oid = indexrelid"
      " JOIN pg_am am ON am.oid = x.relam CROSS JOIN generate_series(0, indnkeyatts - 1) k"
      " JOIN pg_attribute ON (attrelid, attnum) = (r.oid, indkey[k])"
      " OR indkey[k] = 0 AND (attrelid, attnum) = (x.oid, k + 1) JOIN pg_type t ON t.oid = atttypid"
      " LEFT JOIN pg_collation c ON c.oid = indcollation[k] WHERE " IS_STREAMED " AND indisvalid"
      " AND amname IN ('btree', 'hash') AND (typlen = -1 AND typcategory <> 'N'"
      " OR amname = 'hash' AND indkey[k] = 0) GROUP BY name, r.relname, indexrelid,"
      " pg_get_expr(indpred, r.oid)) i GROUP BY name, relname",
      "These tables have a primary key or an index entry of more than 64 kB, which is sherd's "
      "limit. Text in a language's order counts up to twice.",
      "Shorten the longest values, or index a hash of them, such as md5()."}},
    {"",
     {SEVERITY_BLOCKS,
      "SELECT format('%I of %s', conname, name), " OVER_ROWS ", format('SELECT FROM given %I"
      " WHERE NOT (%s) LIMIT 1', relname, pg_get_expr(conbin, conrelid))" ON_DEFAULT_PATH
      " FROM " RELATIONS " JOIN pg_constraint c ON conrelid = r.oid AND contype = 'c'"
      " WHERE " IS_STREAMED " AND convalidated AND (pg_get_expr(conbin, conrelid) ~*"
      " 'now\\(|current_|localtime|_timestamp\\(' OR c.oid IN (SELECT objid FROM pg_depend"
      " WHERE classid = c.tableoid AND refclassid = 'pg_proc'::regclass))",
      "Old rows no longer satisfy these CHECK constraints, so the copy would stop.",
      "Correct the rows, or create the constraints again as NOT VALID."}},
    {"",
     {SEVERITY_BLOCKS,
      "SELECT format('%I of %s', conname, name), format('SELECT FROM %s %s c WHERE %s"
      " AND NOT EXISTS (SELECT FROM %s p WHERE %s) LIMIT 1', CASE relkind WHEN 'r' THEN 'ONLY' END,"
      " name, string_agg(format('num_nulls(c.%I) = 0', f.attname), ' AND '), confrelid::regclass,"
      " string_agg(format('p.%I OPERATOR(%s.%s) c.%I', p.attname, oprnamespace::regnamespace,"
      " oprname, f.attname), ' AND '))" READS " || format(', %L', confrelid) FROM " RELATIONS
      " JOIN pg_constraint ON conrelid = r.oid"
      " CROSS JOIN unnest(conkey, confkey, conpfeqop) k (own, other, equality)"
      " JOIN pg_attribute f ON f.attrelid = r.oid AND f.attnum = own"
      " JOIN pg_attribute p ON p.attrelid = confrelid AND p.attnum = other"
      " JOIN pg_operator o ON o.oid = equality WHERE contype = 'f' AND convalidated"
      " AND conparentid = 0 AND relpersistence = 'p' GROUP BY conname, name, relkind, confrelid",
      "Rows break these foreign keys, so the cluster could not create them.",
      "Correct the rows, or create the constraints again as NOT VALID."}},
    /* The session has an empty search path, as the subscriptions of both servers have. */
    {NAME_ERRORS,
     {SEVERITY_BLOCKS,
      "SELECT name, " OVER_ROWS ", format('SELECT FROM (TABLE given LIMIT 1) %I"
      " WHERE ROW(%s)::text IS NULL', relname, sql) FROM " RELATIONS " JOIN " EXPRESSIONS
      " ON relid = r.oid JOIN pg_depend USING (classid, objid) WHERE " IS_STREAMED
      " AND classid <> 'pg_class'::regclass AND refclassid = 'pg_proc'::regclass"
      " UNION " DOMAIN_PROBES,
      "A constraint or generated column of these tables fails with an empty search path, so the "
      "copy would stop.",
      "Run ALTER FUNCTION ... SET search_path on the source."}},

    /* A table without rows is tried with NULLs. */
    {NAME_ERRORS " 42501",
     {SEVERITY_WAY_BACK,
      "SELECT DISTINCT name, " OVER_ROWS ", format('SELECT FROM (SELECT) \" \" LEFT JOIN"
      " (TABLE given LIMIT 1) %I ON true WHERE ROW(%s)::text IS NULL', relname, sql) "
      "FROM " RELATIONS " JOIN " EXPRESSIONS
      " ON relid = r.oid JOIN pg_depend USING (classid, objid) WHERE " IS_STREAMED
      " AND refclassid = 'pg_proc'::regclass"
      " UNION " DOMAIN_PROBES,
      "A constraint, index or generated column of these tables fails with an empty search path "
      "and this role, with which the source would apply the cluster's changes.",
      "If a permission is denied, grant it to the role. Otherwise run ALTER FUNCTION ... SET "
      "search_path on the source, before the start. Later, cut over with --partial, and run it "
      "right afterwards."}},
    {"2200M",
     {SEVERITY_WAY_BACK, INPUT_PROBE("xml", "xmloption", "'a<b/>'::text::xml IS NULL"),
      "With this setting of the role, the source would refuse XML values that are no documents.",
      "Run ALTER ROLE ... SET xmloption = content on the source."}},
    {"22P02",
     {SEVERITY_WAY_BACK,
      INPUT_PROBE("money", "lc_monetary",
                  "cash_send('-$1,234.56'::text::money) <> int8send(-123456)"),
      "With this setting of the role, the source would refuse or misread the cluster's values of "
      "the type money.",
      "Run ALTER ROLE ... SET lc_monetary = 'C' on the source."}},

    {"42883",
     {SEVERITY_NOTE,
      "SELECT name, format('SELECT FROM (SELECT DISTINCT * FROM ONLY %s) t WHERE false', "
      "name)" READS " FROM " RELATIONS " WHERE " IS_STREAMED
      " AND relreplident = 'f' AND " HAS_NO_KEY,
      "The way back stops at the first update or delete in these tables, because PostgreSQL cannot "
      "compare their rows.",
      "Add primary keys, unless the tables only get inserts."}},
    {"23514",
     {SEVERITY_NOTE,
      "SELECT name, " OVER_ROWS ", format('SELECT FROM given t"
      " WHERE (ROW(t.*)::text::%s)::text IS NULL', name) FROM " RELATIONS " WHERE " IS_STREAMED
      " AND " HAS_OWN_TYPE
      " AND EXISTS (SELECT FROM pg_constraint WHERE contypid <> 0 AND NOT convalidated)",
      "Old rows of these tables break a NOT VALID constraint of a domain. The way back stops at "
      "the next update of such a row. The stream to the cluster stops if one moves to another "
      "partition.",
      "Correct the rows, or drop the constraint until the migration is finished."}},
};

static struct status *apply_rule(struct migration *m, const struct rule *r, struct findings *f)
{
    SCOPED_ROWS(subjects);
    TRY(sql_rows(&m->source, &subjects, "SELECT * FROM (%s) s ORDER BY 1", r->query));
    findings_add(f, r->severity, r->text, &subjects, r->remedy);
    return NULL;
}

static const char *tid_text(struct arena *a, uint64_t position)
{
    return arena_printf(a, "'(%u,%u)'", (unsigned)(position >> 16), (unsigned)(position & 0xffff));
}

/* Halves the range of ctids in which the probe fails, which reads the table about once more. */
static struct status *find_failing_row(struct migration *m, struct owner *o, const char *sql,
                                       const char **out)
{
    uint64_t low = 0, high = (UINT64_C(1) << 48) - 1;
    while (low < high) {
        uint64_t middle = low + ((high - low) / 2);
        bool any;
        TRY(sql_run(&m->source, "ROLLBACK; BEGIN; SET LOCAL enable_seqscan = off"));
        struct status *st = owner_any(o, &any, "%s AND ctid BETWEEN %s AND %s", sql,
                                      tid_text(m->a, low), tid_text(m->a, middle));
        if (st == NULL) {
            low = middle + 1;
        } else if (text_has_prefix(st->sqlstate, ROW_ERRORS)) {
            status_free(st);
            high = middle;
        } else {
            return st;
        }
    }
    *out = tid_text(m->a, low);
    return NULL;
}

/* Appends the name to `found` if the rule applies, and to `unknown` if that could not be decided.
 * These are lists of literals, each after a comma. */
static struct status *run_probe(struct migration *m, const struct probe *p, const struct rows *r,
                                int row, struct buf *found, struct buf *unknown)
{
    const char *name = rows_text(r, row, 0), *outer = rows_text(r, row, 3);
    struct owner o = {&m->source, rows_text(r, row, 2), rows_text(r, row, 4), .outer = outer};
    bool applies = false;
    TRY(sql_run(&m->source, "BEGIN; SET LOCAL statement_timeout = '%lds'", m->timeout_s));
    struct status *st = owner_any(&o, &applies, "%s", rows_text(r, row, 1));
    if (st != NULL && !status_is(st, STATUS_INVALID)) {
        return st;
    }
    if (st != NULL) {
        /* A privilege that the owner lacks says nothing about the migration's role. */
        applies = strstr(p->errors, st->sqlstate) != NULL &&
                  (!o.is_other || strcmp(st->sqlstate, "42501") != 0);
        name = arena_printf(m->a, "%s (%s)", name, st->message);
    }
    bool names_row = st != NULL && strcmp(p->errors, ROW_ERRORS) == 0 &&
                     text_has_prefix(st->sqlstate, ROW_ERRORS);
    bool is_failure = status_consume(st);
    if (names_row) {
        const char *ctid = NULL;
        TRY(find_failing_row(m, &o, rows_text(r, row, 1), &ctid));
        name = arena_printf(m->a, "%s, where ctid = %s", name, ctid);
    }
    if (applies || is_failure) {
        buf_printf(applies || names_row ? found : unknown, ", %s", sql_literal(m->a, name));
    }
    return sql_run(&m->source, "ROLLBACK");
}

static struct status *report_names(struct migration *m, struct rule rule, const struct buf *names,
                                   struct findings *f)
{
    if (names->len == 0) {
        return NULL;
    }
    rule.query = arena_printf(m->a, "SELECT DISTINCT unnest(ARRAY[%.*s])", (int)names->len - 1,
                              (const char *)names->data + 1);
    return apply_rule(m, &rule, f);
}

static struct status *apply_probe(struct migration *m, const struct probe *p, struct findings *f)
{
    struct progress progress = {.label = "Examining rows"};
    SCOPED_ROWS(r);
    SCOPED_BUF(found);
    SCOPED_BUF(unknown);
    TRY(sql_rows(&m->source, &r, "SELECT *, NULL, NULL FROM (%s) probe", p->rule.query));
    for (int i = 0; i < r.count; i++) {
        progress_show(&progress, (double)i / r.count, rows_text(&r, i, 0));
        TRY(run_probe(m, p, &r, i, &found, &unknown));
    }
    TRY(report_names(m, p->rule, &found, f));
    struct rule undecided = {
        .severity = SEVERITY_NOTE,
        .text = arena_printf(m->a, "This could not be ruled out: %s", p->rule.text),
        .remedy = "Remove the cause of the error. If the time was too short, raise --timeout."};
    return report_names(m, undecided, &unknown, f);
}

struct status *check_catalog(struct migration *m, enum severity severity, struct findings *f)
{
    for (size_t i = 0; i < sizeof(rules_before_start) / sizeof(rules_before_start[0]); i++) {
        if (rules_before_start[i].severity == severity && m->stage == STAGE_NONE) {
            TRY(apply_rule(m, &rules_before_start[i], f));
        }
    }
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        if (rules[i].severity == severity) {
            TRY(apply_rule(m, &rules[i], f));
        }
    }
    return severity == SEVERITY_BLOCKS ? replica_ids_find(m, f) : NULL;
}

struct status *check_rules(struct migration *m, enum severity severity, struct findings *f)
{
    TRY(check_catalog(m, severity, f));
    for (size_t i = 0; i < sizeof(probes) / sizeof(probes[0]); i++) {
        if (probes[i].rule.severity == severity) {
            TRY(apply_probe(m, &probes[i], f));
        }
    }
    return NULL;
}
