/*
 * Rows have neither a place in a heap nor the numbers of transactions, so system columns give what
 * applications ask them for:
 *
 *   tableoid  the table
 *   ctid      the primary key, declared or hidden, and the version. row_address.h makes a tid of them
 *   xmin      the version of the row: a hash of its stored bytes (row_version() in sql/codec.h)
 *   xmax      in RETURNING of an INSERT: 0, unless ON CONFLICT has updated the row
 *
 * All else is refused.
 */
#include "system_column.h"

#include "analyze/refusal.h"
#include "analyze/refused.h"
#include "analyze/routine/routines.h"
#include "catalog/inherit.h"
#include "catalog/system.h"
#include "late_call.h"
#include "record.h"
#include "router/router.h"
#include "row_address.h"

bool has_system_column(const struct nsitem *it, const char *name)
{
    static const char *const names[] = {"tableoid", "ctid", "xmin", "xmax", "cmin", "cmax"};
    bool is_table = it->rel != NULL && it->source == NULL &&
                    (it->rel->system != NULL || (it->table != NULL && !table_has_view(it->table)));
    for (size_t i = 0; is_table && i < sizeof(names) / sizeof(*names); i++) {
        if (strcmp(names[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* A table's own column of such a name also hides the system columns of tables in sub-selects. */
static bool is_hidden_from_outside(const struct scope *sc, const char *name)
{
    for (sc = sc->parent; sc != NULL; sc = sc->parent) {
        for (int i = sc->first; i < sc->nitems; i++) {
            const struct nsitem *it = sc->items[i];
            const Sherd__V1__ColumnDesc *c =
                it->table != NULL && has_system_column(it, name) ? table_column(it->table, name)
                                                                 : NULL;
            if (c != NULL && !table_is_hidden(it->table, c)) {
                return true;
            }
        }
    }
    return false;
}

struct status *system_column_item(const struct scope *sc, const char *name,
                                  const struct nsitem **out)
{
    *out = NULL;
    for (int i = sc->first; i < sc->nitems; i++) {
        if (sc->items[i]->hides_columns || !has_system_column(sc->items[i], name)) {
            continue;
        }
        if (is_hidden_from_outside(sc, name)) {
            return NULL;
        }
        if (*out != NULL) {
            return status_sql(INVALID, "42702", "column reference \"%s\" is ambiguous", name);
        }
        *out = sc->items[i];
    }
    return NULL;
}

/* NULL where an outer join has no row, which is told by a column that has no NULLs. */
static struct expr *of_row(struct analyzer *z, struct expr *column, struct expr *value)
{
    struct expr *is_row = expr_bool(z->a, EXPR_IS_NULL, 1, &column);
    struct expr *e = expr_bool(z->a, EXPR_CASE, 2, (struct expr *[]){is_row, value});
    is_row->negate = true;
    e->type = value->type;
    e->typmod = value->typmod;
    return e;
}

static struct expr *key_column(struct analyzer *z, struct scope *sc, struct scope *owner,
                               const struct nsitem *it, size_t i)
{
    int var = it->table != NULL ? it->rel->col_vars[it->table->indexes[0]->columns[i]->ordinal]
                                : it->rel->vars[0];
    scope_outer(z, sc, owner, var);
    return query_column(z->q, var);
}

/* The rows of different partitions or heirs may have the same key, unless the parent declares it. */
static bool has_row_key(const Sherd__V1__TableDesc *t)
{
    return t->partition_key == NULL ||
           (family_of(t) == NULL && !t->hidden_primary_key && !t->indexes[0]->is_incomplete);
}

/* The var is no column of the row: whoever writes the row sets its slot. */
static struct expr *was_updated(struct analyzer *z, struct scope *sc, struct scope *owner)
{
    struct dml *d = owner->inserted;
    if (d->conflict != CONFLICT_UPDATE) {
        return expr_const(z->a, TYPE_XID, datum_int(0));
    }
    if (d->xmax == NULL) {
        d->xmax = query_column(z->q, query_var(z->q, "xmax", TYPE_XID, -1));
        query_slot(z->q, d->xmax->index);
    }
    scope_outer(z, sc, owner, d->xmax->index);
    return expr_copy(z->a, d->xmax);
}

/* Whether the text is about to be stored, or is a stored query. A view below a definition that is only
 * printed or checked does not count, so that the one above it can still be dumped. */
static bool is_in_definition(const struct analyzer *z)
{
    const struct plan_env *env = z->env;
    if (z->view_depth > 0) {
        return !env->is_definition || !env->is_stored_text;
    }
    return env->view != NULL || (env->literals != NULL && env->literals->binds_calls);
}

/* The scan of the table gets one more column. */
static struct expr *version_column(struct analyzer *z, struct scope *sc, struct scope *owner,
                                   struct rel *table)
{
    int var = version_var(table->col_vars, table->table);
    if (var < 0) {
        var = table->col_vars[table->table->n_columns] = query_var(z->q, "xmin", TYPE_XID, -1);
        z->q->vars[var].table = table;
        z->q->vars[var].ordinal = (int)table->table->n_columns;
    }
    if (!rel_has_var(table, var)) {
        rel_pass_up(z, table, var);
    }
    scope_outer(z, sc, owner, var);
    return query_column(z->q, var);
}

static bool has_unread_column(const struct query *q, const struct rel *table)
{
    bool has = false;
    for (size_t i = 0; i < table->table->n_columns && !has; i++) {
        has = column_is_visible(table->table, table->table->columns[i]) &&
              q->vars[table->col_vars[i]].reads == 0;
    }
    return has;
}

/* The version is a hash that tells about all columns, so it needs SELECT on them. */
static void read_all_columns(struct query *q, const struct rel *table)
{
    for (int i = 0; i < table->nvars; i++) {
        q->vars[table->vars[i]].reads++;
    }
}

static struct status *row_version_of(struct analyzer *z, struct scope *sc, struct scope *owner,
                                     const struct nsitem *it, struct expr **out)
{
    if (has_unread_column(z->q, it->rel) && is_in_definition(z)) {
        struct status *st = status_new(
            UNSUPPORTED, "a definition cannot use xmin without all columns of \"%s\"", it->name);
        st = status_detail(st, "xmin is a hash of the row, so whoever reads it can test guesses "
                               "about the other columns.");
        TRY(refuse_use(z->env,
                       status_hint(st, "List xmin after all columns, or use a version column.")));
    }
    *out = version_column(z, sc, owner, it->rel);
    read_all_columns(z->q, it->rel);
    return NULL;
}

/* The address in a definition. It tells about all columns, so its reader needs SELECT on the table. */
static struct status *stored_address(struct analyzer *z, const struct rel *table, struct expr **io)
{
    struct expr *args[] = {*io, NULL};
    struct expr *asked[] = {expr_const(z->a, TYPE_OID, datum_int(table->table->id)),
                            expr_const(z->a, TYPE_TEXT, datum_bytes(slice_str("SELECT")))};
    TRY(IMPLIED(z, make_call(z, "has_table_privilege", 2, asked, -1, &args[1])));
    *io = address_expr(z, ADDRESS_GIVE, TYPE_TID, 2, args);
    z->q->has_stored_ctid = true;
    return NULL;
}

static struct status *ctid_of(struct analyzer *z, struct scope *sc, struct scope *owner,
                              const struct nsitem *it, int location, struct expr **out)
{
    int n = (int)it->table->indexes[0]->n_columns;
    struct expr **columns = ARENA_ARRAY(z->a, struct expr *, n);
    const char **names = ARENA_ARRAY(z->a, const char *, n);
    for (int i = 0; i < n; i++) {
        columns[i] = key_column(z, sc, owner, it, (size_t)i);
        names[i] = z->q->vars[columns[i]->index].name;
    }
    bool is_stored = ctid_is_in_definition(z->env);
    bool is_new = z->env->is_new_definition && z->env->view == NULL;
    if (is_new &&
        it->table->partition_key != NULL) { /* A dump adds the key after the definition. */
        return status_hint(
            unsupported(z, location, "the ctid of a partitioned table in a definition"),
            "Use its primary key.");
    }
    if (is_new && !z->is_in_tid_cast) {
        note_binding(z, (struct literal){.location = location, .routine = LITERAL_CTID});
    } else if (is_stored && !z->is_in_tid_cast) { /* It may still be printed and bound. */
        if (z->env->trace == NULL) {
            return status_hint(
                status_new(UNSUPPORTED, "a definition takes ctid for the primary key"),
                HINT_CREATE_AGAIN);
        }
        *out = n == 1 ? columns[0] : of_row(z, columns[0], record_make(z, n, columns, names, -1));
        return NULL;
    }
    *out = ctid_make(z, n, columns, names, version_column(z, sc, owner, it->rel));
    if (is_stored) {
        return stored_address(z, it->rel, out);
    }
    read_all_columns(z->q, it->rel);
    return NULL;
}

struct status *system_column(struct analyzer *z, struct scope *sc, struct scope *owner,
                             const struct nsitem *it, const char *name, int location,
                             struct expr **out)
{
    const Sherd__V1__TableDesc *t = it->table;
    if (it->has_no_version && strcmp(name, "tableoid") != 0) {
        return unsupported(z, location, "system column \"%s\" of \"%s\" in this statement", name,
                           it->name);
    }
    if (sc->place != NULL && strcmp(sc->place, "WHEN") == 0 && strcmp(name, "tableoid") != 0) {
        struct status *st = status_sql(
            INVALID, "42P10", "cannot use system column \"%s\" in MERGE WHEN condition", name);
        TRY(refuse_use(z->env, at(z, status_hint(st, "Compare it in ON."), location)));
    }
    if (strcmp(name, "tableoid") == 0 && t != NULL && t->partition_key != NULL) { /* in a policy */
        int var = it->rel->col_vars[table_column(t, name)->ordinal];
        scope_outer(z, sc, owner, var);
        *out = query_column(z->q, var);
    } else if (strcmp(name, "tableoid") == 0) {
        *out =
            of_row(z, key_column(z, sc, owner, it, 0),
                   expr_const(z->a, TYPE_OID, datum_int(t != NULL ? t->id : it->rel->system->oid)));
    } else if (strcmp(name, "ctid") == 0 && t != NULL && has_row_key(t)) {
        TRY(ctid_of(z, sc, owner, it, location, out));
    } else if (strcmp(name, "xmin") == 0 && t != NULL) {
        TRY(at(z, row_version_of(z, sc, owner, it, out), location));
    } else if (strcmp(name, "xmin") == 0 && system_table_by_oid(it->rel->system->oid) != NULL &&
               system_table_kind(it->rel->system) == 'r') {
        TRY(at(z, catalog_row_version(z, sc, owner, it, out), location));
    } else if (strcmp(name, "xmax") == 0 && owner->inserted != NULL) {
        *out = was_updated(z, sc, owner);
    } else {
        return at(
            z,
            status_hint(status_new(UNSUPPORTED, "system column \"%s\" of \"%s\" is not supported",
                                   name, it->name),
                        "Tell the rows of a table apart by their primary key, and their versions by "
                        "xmin."),
            location);
    }
    (*out)->location = location;
    return NULL;
}
