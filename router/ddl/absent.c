/*
 * What there is not: statements that are refused, each by its name and with what to do instead, and
 * DROP of objects of kinds that nobody can have made.
 */
#include "ddl.h"

#include "analyze/analyze.h"
#include "analyze/parse/token.h"
#include "base/scoped.h"
#include "catalog/names.h"
#include "router_internal.h"

/* ---- statements ---- */

#define TYPES "Use the built-in types; a CHECK constraint limits a column's values."
#define ELSEWHERE "Foreign data is not read; load it with COPY."

static const struct {
    int node;
    const char *name, *hint;
} refused[] = {
#define N(x) PG_QUERY__NODE__NODE_##x
    {N(ALTER_TYPE_STMT), "ALTER TYPE", TYPES},
    {N(CREATE_FDW_STMT), "CREATE FOREIGN DATA WRAPPER", ELSEWHERE},
    {N(CREATE_FOREIGN_SERVER_STMT), "CREATE SERVER", ELSEWHERE},
    {N(CREATE_FOREIGN_TABLE_STMT), "CREATE FOREIGN TABLE", ELSEWHERE},
    {N(CREATE_OP_CLASS_STMT), "CREATE OPERATOR CLASS", TYPES},
    {N(CREATE_OP_FAMILY_STMT), "CREATE OPERATOR FAMILY", TYPES},
    {N(CREATE_PLANG_STMT), "CREATE LANGUAGE", "Functions can be written in SQL and in PL/pgSQL."},
    {N(CREATE_TABLE_SPACE_STMT), "CREATE TABLESPACE",
     "All data lies in the nodes' data directories."},
    {N(CREATE_USER_MAPPING_STMT), "CREATE USER MAPPING", ELSEWHERE},
    {N(DEFINE_STMT), "creating a base type, or a text search parser or template",
     "They need functions in C. Use the built-in types, parser and templates."},
    {N(MERGE_STMT), "MERGE", "Use INSERT ... ON CONFLICT, or UPDATE and INSERT in a transaction."},
    {N(NOTIFY_STMT), "NOTIFY", "Listeners would not be told: poll a table."},
#undef N
};

/* The text from one token up to another. */
static const char *text_between(struct arena *a, const struct slice *from, const struct slice *to)
{
    return arena_strndup(a, from->data, (size_t)(to[-1].data + to[-1].len - from->data));
}

/* The statements that make a row trigger with the rule's condition and commands. */
static struct status *trigger_for(struct arena *a, const PgQuery__RuleStmt *s, struct slice sql,
                                  const char **out)
{
    const struct slice *t = NULL;
    const struct slice *where = NULL;
    TRY(parse_tokens(a, arena_strndup(a, sql.data, sql.len), &t));
    for (; t->len > 0 && (!token_is_word(t, "do") || slice_eq(t[-1], slice_str("."))); t++) {
        where = where == NULL && token_is_word(t, "where") ? t + 1 : where;
    }
    bool is_delete = s->event == PG_QUERY__CMD_TYPE__CMD_DELETE;
    const char *condition = where != NULL ? text_between(a, where, t) : NULL;
    const char *body = s->instead ? "RETURN NULL; " : "";
    if (s->n_actions > 0) {
        const struct slice *from = t + 1 + (s->instead || token_is_word(t + 1, "also"));
        while (t->len > 0) {
            t++;
        }
        bool is_list = from->data[0] == '(' && t[-1].data[0] == ')';
        from += is_list;
        for (t -= is_list; t[-1].data[0] == ';';) {
            t--;
        }
        body = arena_printf(a, "%s; %s", text_between(a, from, t), body);
    }
    if (condition != NULL) {
        body = arena_printf(a, "IF %s THEN %sEND IF; ", condition, body);
    }
    if (condition != NULL || !s->instead) {
        body = arena_printf(a, "%sRETURN %s; ", body, is_delete ? "OLD" : "NEW");
    }
    const char *name = quote_name(a, s->rulename);
    const char *schema = s->relation->schemaname;
    bool is_insert = s->event == PG_QUERY__CMD_TYPE__CMD_INSERT;
    const char *event = is_insert ? "INSERT" : "UPDATE";
    *out = arena_printf(
        a,
        "CREATE FUNCTION %s() RETURNS trigger LANGUAGE plpgsql AS $rule$ BEGIN %sEND $rule$;\n"
        "CREATE TRIGGER %s %s %s ON %s%s%s FOR EACH ROW EXECUTE FUNCTION %s();",
        name, body, name, s->instead ? "BEFORE" : "AFTER", is_delete ? "DELETE" : event,
        schema[0] != '\0' ? quote_name(a, schema) : "", schema[0] != '\0' ? "." : "",
        quote_name(a, s->relation->relname), name);
    return NULL;
}

static struct status *refuse_rule(const PgQuery__RuleStmt *s, struct slice sql)
{
    SCOPED_ARENA(a);
    const char *trigger = NULL;
    TRY(s->event != PG_QUERY__CMD_TYPE__CMD_SELECT ? trigger_for(a, s, sql, &trigger) : NULL);
    struct status *st = status_new(UNSUPPORTED, "CREATE RULE is not supported");
    if (trigger == NULL) {
        return status_hint(st, "Use CREATE OR REPLACE VIEW.");
    }
    return status_hint(st,
                       "Use this trigger, which runs once for each row. On a view it must be "
                       "INSTEAD OF, and a SELECT in it must be PERFORM.\n%s",
                       trigger);
}

struct status *ddl_refuse(const struct parsed *p, int i)
{
    const PgQuery__Node *n = parsed_node(p, i);
    if (n != NULL && n->node_case == PG_QUERY__NODE__NODE_RULE_STMT) {
        return refuse_rule(n->rule_stmt, parsed_text(p, i));
    }
    const char *name = NULL, *hint = NULL;
    for (size_t k = 0; n != NULL && k < sizeof(refused) / sizeof(refused[0]); k++) {
        if (refused[k].node == (int)n->node_case) {
            name = refused[k].name;
            hint = refused[k].hint;
        }
    }
    if (name != NULL) {
        return status_hint(status_new(UNSUPPORTED, "%s is not supported", name), "%s", hint);
    }
    struct slice text = parsed_text(p, i);
    size_t len = 0; /* of its first two words */
    for (int words = 0; len < text.len && len < 60; len++) {
        if (text.data[len] == ' ' && ++words == 2) {
            break;
        }
    }
    return status_hint(
        status_new(UNSUPPORTED, "%.*s is not supported", (int)len, (const char *)text.data),
        "docs/reference/sql/README.md lists the supported statements.");
}

/* ---- DROP of what nobody can have made ---- */

struct absent {
    PgQuery__ObjectType type;
    const char *tag, *noun, *sqlstate;
    bool is_of_table; /* its name stands behind its table's */
};

static const struct absent kinds[] = {
#define O(x) PG_QUERY__OBJECT_TYPE__OBJECT_##x
    {O(ACCESS_METHOD), "DROP ACCESS METHOD", "access method", "42704", false},
    {O(CONVERSION), "DROP CONVERSION", "conversion", "42704", false},
    {O(FDW), "DROP FOREIGN DATA WRAPPER", "foreign-data wrapper", "42704", false},
    {O(FOREIGN_SERVER), "DROP SERVER", "server", "42704", false},
    {O(FOREIGN_TABLE), "DROP FOREIGN TABLE", "foreign table", "42P01", false},
    {O(LANGUAGE), "DROP LANGUAGE", "language", "42704", false},
    {O(OPCLASS), "DROP OPERATOR CLASS", "operator class", "42704", false},
    {O(OPFAMILY), "DROP OPERATOR FAMILY", "operator family", "42704", false},
    {O(RULE), "DROP RULE", "rule", "42704", true},
    {O(TRANSFORM), "DROP TRANSFORM", "transform", "42704", false},
    {O(TSPARSER), "DROP TEXT SEARCH PARSER", "text search parser", "42704", false},
    {O(TSTEMPLATE), "DROP TEXT SEARCH TEMPLATE", "text search template", "42704", false},
#undef O
};

/* Its name as the message has it: the last part, with its schema. */
static const char *object_name(struct ddl *d, const PgQuery__Node *n)
{
    PgQuery__Node *const *names = NULL;
    size_t count = 0;
    if (n->node_case == PG_QUERY__NODE__NODE_LIST) {
        names = n->list->items;
        count = n->list->n_items;
    } else if (n->node_case == PG_QUERY__NODE__NODE_TYPE_NAME) {
        names = n->type_name->names;
        count = n->type_name->n_names;
    } else {
        return node_str(n);
    }
    const char *last = count > 0 ? node_str(names[count - 1]) : "";
    return count > 1 ? arena_printf(d->a, "%s.%s", node_str(names[count - 2]), last) : last;
}

static struct status *drop_one(struct ddl *d, const struct absent *k, const PgQuery__Node *n,
                               bool missing_ok)
{
    struct status *st;
    if (k->is_of_table) {
        const PgQuery__List *l = n->list;
        const char *table = node_str(l->items[l->n_items - 2]);
        const char *schema = l->n_items > 2 ? node_str(l->items[l->n_items - 3]) : NULL;
        st = peek_table(d, schema, table) == NULL
                 ? status_sql(NOT_FOUND, "42P01", "relation \"%s\" does not exist", table)
                 : status_sql(NOT_FOUND, k->sqlstate, "%s \"%s\" for %s \"%s\" does not exist",
                              k->noun, node_str(l->items[l->n_items - 1]),
                              k->type == PG_QUERY__OBJECT_TYPE__OBJECT_RULE ? "relation" : "table",
                              table);
    } else {
        st = status_sql(NOT_FOUND, k->sqlstate, "%s \"%s\" does not exist", k->noun,
                        object_name(d, n));
    }
    if (!missing_ok) {
        return st;
    }
    ddl_notice(d, "%s, skipping", st->message);
    status_free(st);
    return NULL;
}

struct status *drop_absent(struct ddl *d, const PgQuery__DropStmt *s)
{
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (kinds[i].type != s->remove_type) {
            continue;
        }
        d->tag = kinds[i].tag;
        for (size_t k = 0; k < s->n_objects; k++) {
            TRY(drop_one(d, &kinds[i], s->objects[k], s->missing_ok));
        }
        return NULL;
    }
    return status_hint(status_new(UNSUPPORTED, "dropping this kind of object is not supported"),
                       "Tables, views, indexes, sequences, schemas and databases can be dropped.");
}
