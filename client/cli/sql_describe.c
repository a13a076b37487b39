/* \d NAME: a relation's columns, and below them what belongs to it. In the queries, "@" is its OID. */
#include "sql.h"

#include "base/scoped.h"

#include <string.h>

#define ANCESTORS "(SELECT relid::oid FROM pg_partition_ancestors(@) UNION SELECT @)"
#define CONSTRAINT "'\"' || conname || '\" ' || pg_get_constraintdef(oid, true)"
#define OF_TABLE "'TABLE \"' || conrelid::regclass::text || '\" CONSTRAINT '"
#define TRIGGERS(state)                                                                            \
    "SELECT '    ' || regexp_replace(pg_get_triggerdef(oid, true), '^CREATE (CONSTRAINT "          \
    ")?TRIGGER ', '') "                                                                            \
    "FROM pg_trigger WHERE tgrelid = @ AND NOT tgisinternal AND tgenabled = '" state               \
    "' ORDER BY tgname"

static const struct section {
    const char *relkinds;
    const char *heading; /* or NULL */
    const char *lines;
} sections[] = {
    {"iI", NULL,
     "SELECT concat(CASE WHEN indisprimary THEN 'primary key, ' WHEN indisunique THEN 'unique, ' "
     "END, amname, "
     "', for table \"', nspname, '.', t.relname, '\"', ', predicate (' || pg_get_expr(indpred, "
     "indrelid, true) || ')', "
     "CASE WHEN NOT indisvalid THEN ', invalid' END) FROM pg_index, pg_class i, pg_am m, pg_class "
     "t, pg_namespace n "
     "WHERE indexrelid = @ AND i.oid = @ AND m.oid = i.relam AND t.oid = indrelid AND n.oid = "
     "t.relnamespace"},
    {"S", NULL,
     "SELECT format('%s: %I.%I.%I', CASE deptype WHEN 'a' THEN 'Owned by' ELSE 'Sequence for "
     "identity column' END, "
     "nspname, relname, attname) FROM pg_depend, pg_class t, pg_namespace n, pg_attribute WHERE "
     "objid = @ "
     "AND classid = 'pg_class'::regclass AND deptype IN ('a', 'i') AND t.oid = refobjid AND n.oid "
     "= relnamespace "
     "AND attrelid = refobjid AND attnum = refobjsubid"},
    {"rpf", NULL,
     "SELECT concat('Partition of: ', inhparent::regclass, ' ', pg_get_expr(relpartbound, oid)) "
     "FROM pg_class, pg_inherits WHERE oid = @ AND inhrelid = @ AND relispartition"},
    {"p", NULL, "SELECT 'Partition key: ' || pg_get_partkeydef(@)"},
    {"rpm", "Indexes:",
     "SELECT concat('    \"', relname, '\" ', CASE WHEN contype = 'x' THEN "
     "pg_get_constraintdef(k.oid, true) ELSE concat("
     "CASE WHEN indisprimary THEN 'PRIMARY KEY, ' WHEN contype = 'u' THEN 'UNIQUE CONSTRAINT, ' "
     "WHEN indisunique THEN 'UNIQUE, ' END, "
     "substring(pg_get_indexdef(indexrelid, 0, true), ' USING (.*)'), CASE WHEN condeferrable THEN "
     "' DEFERRABLE' END, "
     "CASE WHEN condeferred THEN ' INITIALLY DEFERRED' END) END, CASE WHEN indisclustered THEN ' "
     "CLUSTER' END, "
     "CASE WHEN NOT indisvalid THEN ' INVALID' END, CASE WHEN indisreplident THEN ' REPLICA "
     "IDENTITY' END) "
     "FROM pg_index JOIN pg_class i ON i.oid = indexrelid LEFT JOIN pg_constraint k ON conindid = "
     "indexrelid "
     "AND conrelid = @ AND contype <> 'f' WHERE indrelid = @ ORDER BY NOT indisprimary, relname"},
    {"rpf", "Check constraints:",
     "SELECT '    ' || " CONSTRAINT
     " FROM pg_constraint WHERE conrelid = @ AND contype = 'c' ORDER BY conname"},
    {"rp", "Foreign-key constraints:",
     "SELECT concat('    ', CASE WHEN conrelid <> @ THEN " OF_TABLE " END, " CONSTRAINT
     ") FROM pg_constraint "
     "WHERE contype = 'f' AND conparentid = 0 AND conrelid IN " ANCESTORS
     " ORDER BY conrelid <> @, conname"},
    {"rp", "Referenced by:",
     "SELECT '    ' || " OF_TABLE " || " CONSTRAINT " FROM pg_constraint "
     "WHERE contype = 'f' AND conparentid = 0 AND confrelid IN " ANCESTORS " ORDER BY conname"},
    {"rp", NULL,
     "SELECT concat('Policies', CASE WHEN NOT relrowsecurity THEN ' (row security disabled)' "
     "WHEN relforcerowsecurity THEN ' (forced row security enabled)' WHEN n = 0 THEN ' (row "
     "security enabled)' END, ':', "
     "CASE n WHEN 0 THEN ' (none)' END) FROM pg_class, (SELECT count(*) AS n FROM pg_policy WHERE "
     "polrelid = @) p "
     "WHERE oid = @ AND (relrowsecurity OR n > 0)"},
    {"rp", NULL,
     "SELECT concat('    POLICY \"', polname, '\"', CASE WHEN NOT polpermissive THEN ' AS "
     "RESTRICTIVE' END, "
     "' FOR ' || ('{SELECT,INSERT,UPDATE,DELETE}'::text[])[strpos('rawd', polcmd::text)], "
     "E'\\n      TO ' || (SELECT string_agg(rolname, ',' ORDER BY rolname) FROM pg_roles r WHERE "
     "r.oid = ANY (polroles)), "
     "E'\\n      USING (' || pg_get_expr(polqual, @) || ')', E'\\n      WITH CHECK (' || "
     "pg_get_expr(polwithcheck, @) || ')') "
     "FROM pg_policy WHERE polrelid = @ ORDER BY polname"},
    {"rpvf", "Triggers:", TRIGGERS("O")},
    {"rpvf", "Disabled user triggers:", TRIGGERS("D")},
    {"rpvf", "Triggers firing always:", TRIGGERS("A")},
    {"rpvf", "Triggers firing on replica only:", TRIGGERS("R")},
    {"rf", NULL,
     "SELECT 'Inherits: ' || string_agg(inhparent::regclass::text, E',\\n          ' ORDER BY "
     "inhseqno) "
     "FROM pg_class, pg_inherits WHERE oid = @ AND inhrelid = @ AND NOT relispartition"},
    {"r", NULL,
     "SELECT 'Child tables: ' || string_agg(inhrelid::regclass::text, E',\\n              ' ORDER "
     "BY inhrelid::regclass::text) "
     "FROM pg_inherits WHERE inhparent = @"},
    {"p", NULL,
     "SELECT 'Partitions: ' || coalesce(string_agg(concat(oid::regclass, ' ', "
     "pg_get_expr(relpartbound, oid)), "
     "E',\\n            ' ORDER BY relname), '(none)') FROM pg_inherits JOIN pg_class ON oid = "
     "inhrelid WHERE inhparent = @"},
};

static const struct section verbose_sections[] = {
    {"vm", "View definition:", "SELECT pg_get_viewdef(@, true)"},
    {"rpvmiI", NULL,
     "SELECT 'Options: ' || nullif(array_to_string(reloptions, ', '), '') FROM pg_class WHERE oid "
     "= @"},
};

static const struct section shards = {
    "rpm", "Shards:",
    "SELECT concat('    shard ', shard_id, ', leader on node ' || max(leader_node)::text) FROM "
    "sherd_table_shards "
    "WHERE table_id IN (SELECT relid::oid FROM pg_partition_tree(@) UNION SELECT @) GROUP BY "
    "shard_id ORDER BY shard_id"};

/* The relkind, "t" if the role may see shards, and the title. */
static const char facts_sql[] =
    "SELECT concat(relkind, has_table_privilege('pg_catalog.sherd_table_shards', 'SELECT'), "
    "CASE WHEN relkind = 'r' AND relpersistence = 'u' THEN 'Unlogged table' ELSE "
    "('{Table,Partitioned table,View,Materialized view,Index,Partitioned index,Sequence,Foreign "
    "table,Composite type}'::text[])"
    "[strpos('rpvmiISfc', relkind::text)] END, ' \"', nspname, '.', relname, '\"') "
    "FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = @";

static const char *columns_sql(struct arena *a, char relkind, bool is_verbose)
{
    static const char of_table[] = "coalesce((SELECT collname FROM pg_collation l, pg_type t WHERE "
                                   "l.oid = attcollation AND t.oid = atttypid "
                                   "AND l.oid <> typcollation), '') AS \"Collation\", CASE WHEN "
                                   "attnotnull THEN 'not null' ELSE '' END AS \"Nullable\", "
                                   "format(CASE concat(attidentity, attgenerated) WHEN 'a' THEN "
                                   "'generated always as identity' "
                                   "WHEN 'd' THEN 'generated by default as identity' WHEN 's' THEN "
                                   "'generated always as (%s) stored' "
                                   "WHEN 'v' THEN 'generated always as (%s)' ELSE '%s' END, "
                                   "(SELECT pg_get_expr(adbin, @, true) FROM pg_attrdef WHERE "
                                   "adrelid = @ AND adnum = attnum)) AS \"Default\"";
    static const char of_index[] = "(SELECT CASE WHEN attnum <= indnkeyatts THEN 'yes' ELSE 'no' "
                                   "END FROM pg_index WHERE indexrelid = @) AS \"Key?\", "
                                   "pg_get_indexdef(@, attnum, true) AS \"Definition\"";
    if (relkind == 'S') {
        return "SELECT format_type(seqtypid, NULL) AS \"Type\", seqstart AS \"Start\", seqmin AS "
               "\"Minimum\", seqmax AS \"Maximum\", "
               "seqincrement AS \"Increment\", CASE WHEN seqcycle THEN 'yes' ELSE 'no' END AS "
               "\"Cycles?\", seqcache AS \"Cache\" "
               "FROM pg_sequence WHERE seqrelid = @";
    }
    return arena_printf(
        a,
        "SELECT attname AS \"Column\", format_type(atttypid, atttypmod) AS \"Type\", %s%s "
        "FROM pg_attribute WHERE attrelid = @ AND attnum > 0 AND NOT attisdropped ORDER BY attnum",
        relkind == 'i' || relkind == 'I' ? of_index : of_table,
        is_verbose ? ", coalesce(col_description(@, attnum), '') AS \"Description\"" : "");
}

struct relation {
    struct shell *sh;
    struct arena *a;
    const char *oid;
    char relkind;
    const char *footer;
};

static const char *with_oid(const struct relation *r, const char *sql)
{
    for (const char *at; (at = strchr(sql, '@')) != NULL;) {
        sql = arena_printf(r->a, "%.*s%s::oid%s", (int)(at - sql), sql, r->oid, at + 1);
    }
    return catalog_sql(r->a, sql);
}

static void add_line(struct relation *r, const char *line)
{
    if (line != NULL) {
        r->footer = *r->footer == '\0' ? line : arena_printf(r->a, "%s\n%s", r->footer, line);
    }
}

static bool add_sections(struct relation *r, const struct section *s, size_t count)
{
    for (; count > 0; s++, count--) {
        const char *lines = strchr(s->relkinds, r->relkind) != NULL
                                ? shell_ask(r->sh, r->a, with_oid(r, s->lines))
                                : "";
        if (lines == NULL) {
            return false;
        }
        if (*lines != '\0') {
            add_line(r, s->heading);
            add_line(r, lines);
        }
    }
    return true;
}

static bool describe(struct shell *sh, const char *oid, bool is_verbose)
{
    SCOPED_ARENA(a);
    struct relation r = {.sh = sh, .a = a, .oid = oid, .footer = ""};
    const char *facts = shell_ask(sh, a, with_oid(&r, facts_sql));
    if (facts == NULL || *facts == '\0') {
        return facts != NULL && shell_fail(sh, "the relation with OID %s has been dropped", oid);
    }
    r.relkind = facts[0];
    if (!add_sections(&r, sections, sizeof(sections) / sizeof(sections[0])) ||
        (is_verbose && !add_sections(&r, verbose_sections,
                                     sizeof(verbose_sections) / sizeof(verbose_sections[0]))) ||
        (facts[1] == 't' && !add_sections(&r, &shards, 1))) {
        return false;
    }
    struct table_format before = sh->format;
    sh->format.title = facts + 2;
    sh->format.footer = r.footer;
    sh->format.is_expanded = sh->format.expands_if_wide = false;
    bool is_well = shell_show(sh, with_oid(&r, columns_sql(a, r.relkind, is_verbose)));
    sh->format = before;
    return is_well;
}

bool describe_relations(struct arguments *in, const char *pattern)
{
    const char *matches = pattern_condition(in, pattern, "relname", "pg_table_is_visible(c.oid)");
    if (matches == NULL) {
        return false;
    }
    const char *sql = arena_printf(in->a,
                                   "SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = "
                                   "relnamespace WHERE %s ORDER BY nspname, relname",
                                   matches);
    const char *oids = shell_ask(in->sh, in->a, catalog_sql(in->a, sql));
    if (oids == NULL || *oids == '\0') {
        return oids != NULL &&
               shell_fail(in->sh, "Did not find any relation named \"%s\".", pattern);
    }
    bool is_well = true;
    for (char *rest = arena_strdup(in->a, oids); rest != NULL && is_well && !shell_is_stopping();) {
        is_well = describe(in->sh, strsep(&rest, "\n"), strchr(in->name, '+') != NULL);
    }
    return is_well;
}
