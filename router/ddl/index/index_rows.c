/*
 * What index keys need beside the stored columns, when DDL reads and writes rows by itself: the
 * values of expressions (virtual columns), and which rows a partial index has.
 */
#include "ddl/rows.h"

#include "analyze/analyze.h"
#include "analyze/analyze_limits.h"
#include "analyze/execute_right.h"
#include "analyze/index_value.h"
#include "catalog/acl.h"
#include "catalog/catalog_names.h"
#include "catalog/extension.h"
#include "catalog/extensions/reference_systems.h"
#include "catalog/vector_index.h"
#include "exec/write/reference_changes.h"
#include "key_checks.h"
#include "metadata/special_tables.h"
#include "router_internal.h"
#include "schema/read_only.h"

#include "base/loop/parking.h"
#include "catalog/derived/rule_marks.h"

struct index_rows {
    struct router *router;
    const Sherd__V1__TableDesc *t;
    const struct permitted **values; /* by ordinal, of virtual columns */
    const struct permitted **wheres; /* by index */
    bool has_any;
    struct eval_ctx eval; /* without an arena */
};

/* Jobs have no session; the texts of descriptors mean the same without one. */
static void env_of(struct ddl *d, const Sherd__V1__TableDesc *t, struct plan_env *out)
{
    *out = d->x != NULL ? d->x->env
                        : env_of_system(d->router, NULL, t->database_id, EXEMPT_SERVER_WORK);
    out->catalog = d->catalog;
}

/* Whether the entries existed before, with the same values. */
static bool repeats_calls(const struct ddl *d, const Sherd__V1__TableDesc *t)
{
    /* A restore, whose tables have no version yet, and the retraining of an index repeat calls too. */
    bool repeats = d->repeats_index_calls || (d->x == NULL && t->version == 0);
    for (size_t i = 0; d->x == NULL && i < t->n_indexes; i++) {
        repeats |= t->indexes[i]->replaces_oid != 0;
    }
    return repeats;
}

struct status *index_rows_repeat(const struct ddl *d, struct arena *a,
                                 const Sherd__V1__TableDesc *t, struct index_rows **out)
{
    struct ddl repeating = *d;
    repeating.repeats_index_calls = true;
    return index_rows_make(&repeating, a, t, out);
}

/* A build does not record what it reads of spatial_ref_sys, so that must not change before the commit. */
static struct status *lock_reference_systems(struct ddl *d, const struct plan_env *env,
                                             const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__ExtensionDesc *postgis = extension_desc(env, EXTENSION_POSTGIS);
    bool may_read = postgis != NULL && reference_may_be_stored(t);
    const Sherd__V1__TableDesc *systems =
        may_read && d->x != NULL && d->schema != NULL && !d->x->is_last
            ? catalog_table(d->catalog, postgis->schema_id, slice_str(REFERENCE_TABLE))
            : NULL;
    return systems == NULL || schema_owns(d->schema, systems->id)
               ? NULL
               : schema_lock_tables(d->f, d->schema,
                                    &(struct plan_dep){systems->id, systems->version, TABLE_SHARE},
                                    1, false, d->tag);
}

struct status *index_rows_make(struct ddl *d, struct arena *a, const Sherd__V1__TableDesc *t,
                               struct index_rows **out)
{
    struct index_rows *x = ARENA_NEW(a, struct index_rows);
    struct plan_env env;
    env_of(d, t, &env);
    TRY(lock_reference_systems(d, &env, t));
    /* Release 0.6.0 stored the names inside a composite literal without their schemas. */
    uint32_t public = schema_oid_named(&env, "public");
    struct plan_env naming = env;
    naming.search_path[0] = public;
    naming.search_path_count = public != 0 ? 2 : 1;
    naming.search_path[naming.search_path_count - 1] = t->schema_id;
    const struct type_io plain = {.names = &database_names, .names_ctx = &naming};
    env.io = env.io != NULL ? env.io : &plain;
    x->router = d->router;
    x->t = t;
    x->eval = reference_eval_ctx(a, &env, d->x != NULL ? d->x->txn : NULL);
    bool is_replica = env.is_replica && authority_is_super(env.authority) &&
                      database_is_fenced(d->router, t->database_id);
    env.authority = authority_of_system(EXEMPT_STORED_VALUES);
    if (repeats_calls(d, t)) {
        t = key_drop_privileges(a, t);
    } else if (!d->rebuilds_unasked) {
        env.authority =
            authority_exempt(authority_of_owner(OWNER_OF(d->catalog, t)), EXEMPT_SCHEMA_CHANGE);
        env.authority =
            is_replica ? authority_exempt(env.authority, EXEMPT_REPLICA) : env.authority;
    }
    x->values = ARENA_ARRAY(a, const struct permitted *, t->n_columns + 1);
    x->wheres = ARENA_ARRAY(a, const struct permitted *, t->n_indexes + 1);
    struct expr *e = NULL;
    for (size_t i = 0; i < t->n_columns; i++) {
        if (index_keeps_expr(t, (uint32_t)i)) {
            TRY(inspect_index_value(d->f, &env, t, (uint32_t)i, a, &e));
            key_drop_checks(d, t, t->columns[i]->generated_sql, &e);
            x->values[i] = expr_permit_lazily(&env, a, e);
            x->has_any = true;
        }
    }
    for (size_t i = 0; i < t->n_indexes; i++) {
        const char *where = t->indexes[i]->where_sql;
        if (where != NULL && where[0] != '\0' && !index_is_abandoned(t->indexes[i])) {
            TRY(inspect_table_expr(d->f, &env, t, where, a, &e));
            key_drop_checks(d, t, where, &e);
            x->wheres[i] = expr_permit_lazily(&env, a, e);
            x->has_any = true;
        }
    }
    *out = x;
    return NULL;
}

void index_rows_evaluate_in(struct index_rows *x, struct eval_ctx eval)
{
    x->eval = eval;
}

static struct batch row_batch(const struct index_rows *x, struct arena *a, struct datum *row)
{
    int n = (int)x->t->n_columns;
    struct batch b = {.ncols = n, .nrows = 1, .cap = 1, .arena = a};
    b.cols = ARENA_ARRAY(a, struct datum *, n + 1);
    b.types = ARENA_ARRAY(a, uint32_t, n + 1);
    for (int c = 0; c < n; c++) {
        b.cols[c] = &row[c];
        b.types[c] = x->t->columns[c]->type;
    }
    return b;
}

/* An expression can take long, and must then give way in a job too. */
static struct status *evaluate(const struct index_rows *x, const struct permitted *e,
                               struct batch *row, struct datum *out)
{
    struct eval_ctx ctx = x->eval;
    ctx.arena = row->arena;
    bool was_allowed = fiber_allow_parking(true);
    struct status *st = permitted_eval(&ctx, e, row, NULL, 1, out);
    (void)fiber_allow_parking(was_allowed);
    return st;
}

struct status *index_rows_fill(const struct index_rows *x, struct arena *a, struct datum *row)
{
    if (!x->has_any) {
        return NULL;
    }
    struct batch b = row_batch(x, a, row);
    for (size_t i = 0; i < x->t->n_columns; i++) {
        if (x->values[i] != NULL) {
            TRY(evaluate(x, x->values[i], &b, &row[i]));
        }
    }
    return NULL;
}

struct status *index_rows_has(const struct index_rows *x, struct arena *a,
                              const Sherd__V1__IndexDesc *ix, struct datum *row, bool *out)
{
    *out = !index_is_abandoned(ix);
    for (size_t i = 0; x->has_any && i < x->t->n_indexes; i++) {
        if (x->t->indexes[i]->index_id == ix->index_id && x->wheres[i] != NULL) {
            struct batch b = row_batch(x, a, row);
            struct datum d;
            TRY(evaluate(x, x->wheres[i], &b, &d));
            *out = !d.is_null && d.i != 0;
        }
    }
    return NULL;
}

/* ---- inverted indexes ---- */

int index_rows_batch(const Sherd__V1__TableDesc *t, int usual)
{
    enum { TERM_ROWS = 200 };
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i]->inverted) {
            return TERM_ROWS;
        }
    }
    return usual;
}

static struct status *term_keys(const struct index_rows *x, const struct tree_reader *by,
                                const Sherd__V1__IndexDesc *ix, struct datum *row,
                                struct terms *out)
{
    bool has = true;
    TRY(index_rows_has(x, out->arena, ix, row, &has));
    struct buf b = {0};
    struct status *st = table_index_key(x->t, x->t->indexes[0], row, &b);
    struct slice row_key = arena_drain(out->arena, &b);
    buf_deinit(&b);
    return st != NULL || !has ? st : index_entry_keys(by, x->t, ix, row, row_key, out);
}

struct status *index_rows_delete_terms(const struct index_rows *x, struct fiber *f, struct txn *txn,
                                       const Sherd__V1__IndexDesc *ix, const struct row_copy *rows,
                                       int n)
{
    if (!ix->inverted) {
        return NULL;
    }
    struct arena *a = arena_create(0);
    struct txn_write *ops = ARENA_ARRAY(a, struct txn_write, WRITE_OPS_MAX);
    struct txn_write_result result = {0};
    struct status *st = NULL;
    size_t bytes = 0;
    int nops = 0;
    for (int r = 0; r < n && st == NULL; r++) {
        struct terms keys = {.arena = a};
        st = term_keys(x, &(struct tree_reader){f, x->router, txn}, ix, rows[r].values, &keys);
        for (int i = 0; i < keys.n && st == NULL; i++) {
            ops[nops++] =
                (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_DELETE, .key = keys.v[i]};
            bytes += keys.v[i].len;
            if (nops == WRITE_OPS_MAX || bytes >= WRITE_BYTES_MAX) {
                st = txn_write(f, txn, a, ops, nops, x->t->id, x->t->version, false, &result);
                nops = 0;
                bytes = 0;
            }
        }
    }
    if (st == NULL && nops > 0) {
        st = txn_write(f, txn, a, ops, nops, x->t->id, x->t->version, false, &result);
    }
    arena_destroy(a);
    return st;
}
