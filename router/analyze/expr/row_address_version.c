/* See row_address_version.h. */
#include "row_address_version.h"

#include "record.h"
#include "row_address.h"

/* The var of the key's first column, or -1. */
static int first_column(const struct expr *key)
{
    struct expr **columns = nullptr;
    key = ctid_columns(key, &columns) > 0 ? columns[0] : key;
    return key->kind == EXPR_COLUMN ? key->index : -1;
}

struct rel *ctid_table(const struct query *q, const struct expr *key)
{
    int var = first_column(key);
    struct rel *table = var >= 0 ? q->vars[var].table : nullptr;
    return table != nullptr && table->table != nullptr ? table : nullptr;
}

/* Unlike query_column(), it needs no privilege. The client never sees the value. */
static struct expr *column_of(struct analyzer *z, int version)
{
    return expr_column(z->a, TYPE_XID, -1, version);
}

static void pass_on(struct analyzer *z, struct rel *r, int version)
{
    if (rel_has_var(r, version)) {
        return;
    }
    size_t n = (size_t)r->nvars;
    r->vars = memcpy(ARENA_ARRAY(z->a, int, n + 1), r->vars, n * sizeof(int));
    r->vars[r->nvars++] = version;
    if (r->kind == REL_PROJECT) {
        r->exprs = (struct expr **)memcpy((void *)ARENA_ARRAY(z->a, struct expr *, n + 1),
                                          (void *)r->exprs, n * sizeof(struct expr *));
        r->exprs[r->nexprs++] = column_of(z, version);
    }
}

static int carry_version(struct analyzer *z, struct rel *r, int var, uint32_t *out_table);

/* One that is not analyzed yet may still turn out to read another. */
static bool are_readers_known(const struct query *q)
{
    for (int i = 0; i < q->nctes; i++) {
        if (!q->ctes[i]->is_analyzed) {
            return false;
        }
    }
    return true;
}

/* Gives a WITH query that has only this reader one more column. Returns the reader's var for it. */
// NOLINTNEXTLINE(misc-no-recursion): rels are a tree
static int carry_through_cte(struct analyzer *z, const struct rel *reader, int var,
                             uint32_t *out_table)
{
    struct cte *c = reader->cte;
    if (c->refs != 1 || c->dml != nullptr || !are_readers_known(z->q)) {
        return -1;
    }
    int inner = -1;
    for (int i = 0; i < c->nouts && inner < 0; i++) {
        inner = reader->vars[i] == var ? carry_version(z, c->rel, c->outs[i], out_table) : -1;
    }
    if (inner < 0) {
        return -1;
    }
    size_t n = (size_t)c->nouts++;
    c->outs = memcpy(ARENA_ARRAY(z->a, int, n + 1), c->outs, n * sizeof(int));
    c->outs[n] = inner;
    return query_var(z->q, "xmin", TYPE_XID, -1);
}

/* Returns the var of the version, or -1 if rows are merged or copied on the way from the table. */
// NOLINTNEXTLINE(misc-no-recursion): rels are a tree
static int carry_version(struct analyzer *z, struct rel *r, int var, uint32_t *out_table)
{
    int version = -1;
    switch (r->kind) {
    case REL_TABLE:
        version = z->q->vars[var].table == r ? table_version_var(z, r) : -1;
        *out_table = r->table->id;
        break;
    case REL_CTE:
        version = carry_through_cte(z, r, var, out_table);
        break;
    case REL_PROJECT:
        for (int i = 0; i < r->nexprs && version < 0; i++) {
            int below = r->vars[i] == var ? first_column(r->exprs[i]) : -1;
            version = below >= 0 && rel_has_var(r->left, below)
                          ? carry_version(z, r->left, below, out_table)
                          : -1;
        }
        break;
    case REL_JOIN:
        version = carry_version(z, rel_has_var(r->left, var) ? r->left : r->right, var, out_table);
        break;
    case REL_FILTER:
    case REL_SORT:
    case REL_LIMIT:
    case REL_LOCK:
        version = carry_version(z, r->left, var, out_table);
        break;
    default:
        break;
    }
    if (version >= 0) {
        pass_on(z, r, version);
    }
    return version;
}

static void append(struct analyzer *z, struct expr *call, uint32_t table, int version)
{
    call_append(z, call, expr_const(z->a, TYPE_OID, datum_int(table)));
    call_append(z, call, column_of(z, version));
}

void ctid_append_version_of_result(struct analyzer *z, struct rel *rel, int var, struct expr *call)
{
    uint32_t table = 0;
    int version = z->q->vars[var].ctid != TYPE_TID ? -1 : carry_version(z, rel, var, &table);
    if (version >= 0) {
        append(z, call, table, version);
    }
}

void ctid_append_version_of_target(struct analyzer *z, const struct expr *key, struct expr *call)
{
    struct rel *table = ctid_table(z->q, key);
    if (table == nullptr) {
        return;
    }
    for (const struct rel *r = table->above; r != nullptr; r = r->above) {
        if (r->kind != REL_JOIN && r->kind != REL_FILTER && r->kind != REL_PROJECT &&
            r->kind != REL_LOCK && r->kind != REL_SORT && r->kind != REL_LIMIT) {
            return;
        }
    }
    int version = table_version_var(z, table);
    for (struct rel *r = table; r != nullptr; r = r->above) {
        pass_on(z, r, version);
    }
    append(z, call, table->table->id, version);
}

void ctid_append_version_of_input(struct analyzer *z, struct rel *r, const struct expr *key,
                                  struct expr *call)
{
    uint32_t table = 0;
    int var = first_column(key);
    struct rel *from = r->kind == REL_FILTER || r->kind == REL_JOIN ? r : r->left;
    int version =
        from != nullptr && rel_has_var(from, var) ? carry_version(z, from, var, &table) : -1;
    if (version >= 0) {
        append(z, call, table, version);
    }
}

void ctid_append_trust(struct analyzer *z, struct expr *call, enum address_trust trust)
{
    call_append(z, call, expr_const(z->a, TYPE_INT4, datum_int(trust)));
}
