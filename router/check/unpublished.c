/* See unpublished.h. */
#include "unpublished.h"

#include "base/loop/parking.h"
#include "base/scoped.h"
#include "catalog/catalog_names.h"
#include "catalog/extensions/reference_systems.h"
#include "catalog/partition.h"
#include "checker.h"
#include "sql/acl_item.h"
#include "txn/exempt_reads.h"

enum { BYTES_PER_SECOND = 32 << 20 }; /* the default of sherd.check_rate */

static bool has_all_rows(const struct unpublished *tables, uint32_t id)
{
    SCOPED_ARENA(a);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(tables->catalog, id);
    if (t == NULL) {
        return false;
    }
    int n = 0;
    const Sherd__V1__TableDesc **family = partition_family(tables->catalog, a, t, &n);
    for (int i = 0; i < n; i++) {
        if (!table_is_partitioned(family[i]) && !tables->has_rows(tables->ctx, family[i]->id)) {
            return false;
        }
    }
    return true;
}

static struct status *check_rows_and_keys(struct checker *c, const struct unpublished *tables)
{
    const Sherd__V1__TableDesc *t = c->table;
    TRY(txn_read_timestamp(c->f, c->x->txn, &c->snapshot));
    TRY(check_table_rows(c, t));
    for (size_t i = 0; i < t->n_constraints; i++) {
        const Sherd__V1__ConstraintDesc *key = t->constraints[i];
        if (key->kind == SHERD__V1__CONSTRAINT_KIND__CONSTRAINT_FOREIGN_KEY && key->validated &&
            has_all_rows(tables, key->ref_table_id)) {
            TRY(check_foreign_key(c, t, key));
        }
    }
    return NULL;
}

struct status *check_unpublished(struct fiber *f, const struct unpublished *tables,
                                 const Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    SCOPED_ARENA(row_arena);
    struct exec x = {.arena = a,
                     .env = {.router = tables->router,
                             .catalog = tables->catalog,
                             .database_id = t->database_id,
                             .authority = authority_of_system(EXEMPT_STORED_VALUES),
                             .fires_no_triggers = true}};
    const struct type_io io = {.names = &database_names, .names_ctx = &x.env};
    x.env.io = &io;
    struct txn_options o = {.read_only = true};
    x.txn = txn_begin_apart(tables->router, READ_SERVER_STATE, &o);
    /* As in a restore, the functions of its indexes need no privileges (ddl/index/key_checks.h). */
    Sherd__V1__TableDesc unowned = *t;
    OWNER_SET(&unowned, 0);
    struct checker c = {.f = f,
                        .x = &x,
                        .table = &unowned,
                        .table_arena = a,
                        .row_arena = row_arena,
                        .eval = reference_eval_ctx(a, &x.env, x.txn),
                        .bytes_per_second = BYTES_PER_SECOND,
                        .next_notice_ns = UINT64_MAX};
    bool was_allowed = fiber_allow_parking(true);
    struct status *st = check_rows_and_keys(&c, tables);
    (void)fiber_allow_parking(was_allowed);
    txn_rollback(f, x.txn);
    return st;
}
