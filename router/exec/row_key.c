/* See router/row_key.h. */
#include "router/row_key.h"

#include "catalog/acl.h"
#include "analyze/analyze.h"
#include "router_internal.h"

#include <strings.h>

struct search {
    const struct catalog *catalog;
    struct arena *a;
    struct slice name;
    const Sherd__V1__TableDesc *found;
    int count;
};

static struct status *malformed(void)
{
    return status_hint(status_sql(INVALID, "42601", "this does not name a row"),
                       "Write the table and values of its primary key: table orders (5000, 'x').");
}

static struct slice trimmed(const char *text, size_t len)
{
    while (len > 0 && text[len - 1] == ' ') {
        len--;
    }
    return slice_make(text, len);
}

static bool see_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct search *s = ctx;
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(s->catalog, t->schema_id);
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(s->catalog, t->database_id);
    if (schema == NULL || db == NULL || t->n_indexes == 0 || t->partition_key != NULL) {
        return true;
    }
    const char *full = arena_printf(s->a, "%s.%s.%s", db->name, schema->name, t->name);
    if (slice_eq(s->name, slice_str(t->name)) || slice_eq(s->name, slice_str(full)) ||
        slice_eq(s->name, slice_str(full + strlen(db->name) + 1))) {
        s->found = t;
        s->count++;
    }
    return true;
}

/* Returns what follows the value. */
static const char *read_value(const char *p, struct arena *a, struct slice *out)
{
    p += strspn(p, " ");
    if (*p != '\'') {
        *out = trimmed(p, strcspn(p, ",)"));
        return p + strcspn(p, ",)");
    }
    char *text = arena_alloc(a, strlen(p));
    size_t len = 0;
    for (p++; *p != '\0'; p++) {
        if (*p == '\'' && *++p != '\'') {
            break;
        }
        text[len++] = *p;
    }
    *out = slice_make(text, len);
    return p + strspn(p, " ");
}

/* p: at the opening parenthesis. */
static struct status *encode(const Sherd__V1__TableDesc *t, const char *p, struct arena *a,
                             struct buf *out)
{
    const Sherd__V1__IndexDesc *ix = t->indexes[0];
    struct datum *values = ARENA_ARRAY(a, struct datum, ix->n_columns + 1);
    int n = 0;
    do {
        if ((size_t)n == ix->n_columns) {
            return status_new(INVALID, "more values than the key of \"%s\" has columns", t->name);
        }
        const Sherd__V1__ColumnDesc *c = t->columns[ix->columns[n]->ordinal];
        if (c->type >= OID_FIRST_OF_USERS) {
            return status_hint(
                status_new(UNSUPPORTED, "splitting at a value of a user's type is not supported"),
                "Name only the columns before \"%s\", or split in the middle.", c->name);
        }
        struct slice text;
        p = read_value(p + 1, a, &text);
        TRY(type_input(a, &(struct type_io){0}, c->type, c->typmod, text, &values[n++]));
    } while (*p == ',');
    if (!slice_eq(trimmed(p, strlen(p)), slice_str(")"))) {
        return malformed();
    }
    if (n < index_hash_columns(t, ix)) {
        return status_new(INVALID, "\"%s\" is hashed by %d columns: give a value for each", t->name,
                          index_hash_columns(t, ix));
    }
    return index_prefix_key(t, ix, n, values, out);
}

struct status *router_row_key(struct router *r, const char *text, struct arena *a,
                              struct slice *out)
{
    static const char word[] = "table ";
    const char *open = strchr(text, '(');
    if (strncasecmp(text, word, strlen(word)) != 0 || open == NULL) {
        return malformed();
    }
    text += strlen(word);
    text += strspn(text, " ");
    struct catalog *catalog = catalog_current(r->catalog);
    struct search s = {.catalog = catalog, .a = a, .name = trimmed(text, (size_t)(open - text))};
    struct buf key = {0};
    catalog_each_table(catalog, see_table, &s);
    struct status *st =
        s.count == 1
            ? encode(s.found, open, a, &key)
            : status_hint(status_new(INVALID, "%s table with rows is named \"%.*s\"",
                                     s.count == 0 ? "no" : "more than one", (int)s.name.len, text),
                          "Write DATABASE.SCHEMA.TABLE, without quotes; of a partitioned table "
                          "name a partition.");
    *out = arena_copy(a, buf_slice(&key));
    buf_deinit(&key);
    catalog_unref(catalog);
    return st;
}
