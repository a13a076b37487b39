/* See router/geos_change.h. */
#include "router/geos_change.h"

#include "analyze/routine/key_rules.h"
#include "base/scoped.h"
#include "catalog/names.h"
#include "catalog/objects.h"
#include "catalog/site.h"
#include "ddl/ddl.h"
#include "router_internal.h"

/* Its value is: u8 whether the newer GEOS is in use | u8 whether a change is pending | the u32 ids
 * of the tables that have been checked since. It is absent until the first change. */
#define KEY "geos/checked"

enum { HEAD_BYTES = 2, NAMED_MAX = 20 };

struct geos_state {
    bool is_changed; /* The stored version is not this node's. */
    bool is_pending;
    struct slice checked;
};

static struct geos_state read_state(struct ddl *d)
{
    struct slice value = {0};
    uint64_t revision = 0;
    struct geos_state s = {0};
    bool was_new = meta_get(d->router->meta, slice_str("geos/3.13.1"), NULL, NULL);
    if (meta_get(d->router->meta, slice_str(KEY), &value, &revision) && value.len >= HEAD_BYTES) {
        was_new = value.data[0] != 0;
        s.is_pending = value.data[1] != 0;
        s.checked = arena_copy(d->a, slice_make(value.data + HEAD_BYTES, value.len - HEAD_BYTES));
    }
    ddl_compare_revision(d, slice_str(KEY), revision);
    return was_new
               ? s
               : (struct geos_state){.is_changed = true, .is_pending = true};
}

/* A standby gets the key from its primary. */
static struct status *write_state(struct ddl *d, bool is_pending, struct slice checked)
{
    if (!site_is_writable(d->router)) {
        return NULL;
    }
    SCOPED_BUF(value);
    buf_put_u8(&value, true);
    buf_put_u8(&value, is_pending);
    buf_put_slice(&value, checked);
    ddl_put_bytes(d, slice_str(KEY), arena_copy(d->a, buf_slice(&value)));
    return ddl_commit(d);
}

struct geos_uses {
    struct plan_env env; /* for the catalog and the database */
    const Sherd__V1__TableDesc *table;
    struct buf *names; /* or NULL */
    int count;
};

static void see_expression(struct geos_uses *u, const char *sql, const char *what, const char *name)
{
    const Sherd__V1__TableDesc *t = u->table;
    if (text_uses_spatial_library(&u->env, t, sql) && ++u->count <= NAMED_MAX && u->names != NULL) {
        buf_printf(u->names, "%s%s \"%s\" in %s.%s.%s", u->count > 1 ? ", " : "", what, name,
                   catalog_database_by_id(u->env.catalog, t->database_id)->name,
                   schema_name(u->env.catalog, t->schema_id), t->name);
    }
}

static void see_checks(struct geos_uses *u, Sherd__V1__ConstraintDesc *const *checks, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        see_expression(u, checks[i]->check_sql, "constraint", checks[i]->name);
    }
}

static void see_table(struct geos_uses *u, struct slice checked, const Sherd__V1__TableDesc *t)
{
    const struct catalog *c = u->env.catalog;
    const Sherd__V1__SchemaDesc *schema = catalog_schema_by_id(c, t->schema_id);
    bool is_exempt =
        table_has_view(t) || t->partition_key != NULL || schema == NULL || schema->temp_node != 0;
    for (size_t at = 0; at + sizeof(t->id) <= checked.len; at += sizeof(t->id)) {
        is_exempt |= get_u32(checked.data + at) == t->id;
    }
    if (is_exempt) {
        return;
    }
    u->table = t;
    u->env.database_id = t->database_id;
    see_checks(u, t->constraints, t->n_constraints);
    for (size_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *column = t->columns[i];
        if (column->dropped || column->is_virtual) {
            continue;
        }
        see_expression(u, column->generated_sql, "column", column->name);
        const Sherd__V1__TypeDesc *domain = NULL;
        for (type_oid oid = column->domain;
             type_is_user(oid) && (domain = catalog_type_by_id(c, type_user_id(oid))) != NULL;
             oid = domain->below) {
            see_checks(u, domain->checks, domain->n_checks);
        }
    }
    while ((t = catalog_table_by_id(c, t->parent_id)) != NULL) {
        for (size_t i = 0; t->partition_key != NULL && i < t->partition_key->n_columns; i++) {
            see_expression(u, t->partition_key->columns[i]->sql, "the partition key of", t->name);
        }
    }
}

struct status *geos_change_survey(struct fiber *f, struct router *r, struct buf *out_names)
{
    SCOPED_CHANGE(d, f, r);
    struct geos_state s = read_state(&d);
    if (!s.is_pending) {
        return NULL;
    }
    struct geos_uses u = {.env.catalog = d.catalog, .names = out_names};
    struct database_list all = databases_of(d.catalog, d.a);
    for (int i = 0; i < all.n && u.count <= NAMED_MAX; i++) {
        if (catalog_extension(d.catalog, all.v[i]->id, "postgis") != NULL) {
            struct table_list tables = tables_of(d.catalog, all.v[i]->id, d.a);
            for (int k = 0; k < tables.n && u.count <= NAMED_MAX; k++) {
                see_table(&u, s.checked, tables.v[k]);
            }
        }
    }
    if (u.count > NAMED_MAX) {
        buf_printf(out_names, ", and more");
    }
    return s.is_changed || u.count == 0 ? write_state(&d, u.count > 0, slice_str("")) : NULL;
}

static struct status *add_checked(struct fiber *f, struct router *r, uint32_t table_id)
{
    SCOPED_CHANGE(d, f, r);
    SCOPED_BUF(checked);
    struct geos_state s = read_state(&d);
    struct geos_uses u = {.env.catalog = d.catalog};
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d.catalog, table_id);
    if (s.is_pending && t != NULL) {
        see_table(&u, s.checked, t);
    }
    if (u.count == 0) {
        return NULL;
    }
    buf_put_slice(&checked, s.checked);
    buf_put_u32(&checked, table_id);
    return write_state(&d, true, buf_slice(&checked));
}

struct status *geos_change_note_checked(struct fiber *f, struct router *r, uint32_t table_id)
{
    for (;;) {
        struct status *st = add_checked(f, r, table_id);
        if (!status_is(st, STATUS_CONFLICT)) {
            return st;
        }
        status_free(st);
        TRY(meta_refresh(f, r->meta));
    }
}
