/* See stray_rows.h. */
#include "stray_rows.h"

#include "analyze/execute_right.h"
#include "analyze/partition_tree.h"
#include "base/scoped.h"
#include "base/turn.h"
#include "catalog/fields.h"
#include "ddl/rows.h"
#include "router_internal.h"
#include "schema/table_changes.h"
#include "schema/table_versions.h"

static bool has_uncommitted_partition(struct router *r, const struct catalog *c,
                                      const Sherd__V1__TableDesc *t)
{
    SCOPED_CATALOG(committed, r);
    for (size_t i = 0; i < t->n_partitions; i++) {
        const Sherd__V1__TableDesc *now = catalog_table_by_id(c, t->partitions[i]);
        const Sherd__V1__TableDesc *old = catalog_table_by_id(committed, t->partitions[i]);
        if (now != NULL && now != old &&
            (old == NULL || old->parent_id != t->id ||
             !fields_equal_without(&old->partition_bound->base, &now->partition_bound->base, 0))) {
            return true;
        }
    }
    return false;
}

bool stray_rows_are_possible(struct router *r, const struct catalog *c, struct txn *txn,
                             const struct schema_txn *own, const Sherd__V1__TableDesc *t)
{
    if (t->n_partitions == 0 || txn_isolation(txn) == TXN_READ_COMMITTED || txn_start(txn) == 0) {
        return false;
    }
    return table_may_have_other_rows(c, t, txn_start(txn)) ||
           (own != NULL && txn_isolation(txn) == TXN_REPEATABLE_READ &&
            schema_has_changed(own, t->id) && has_uncommitted_partition(r, c, t));
}

/* Whether the leaf and its ancestors had their present parents and bounds in the snapshot. Its rows can
 * then be out of bounds only because a default partition has become narrower. */
static struct status *has_kept_its_place(struct snapshot_history *h, const struct catalog *c,
                                         uint32_t root, const Sherd__V1__TableDesc *t, bool *out)
{
    *out = true;
    for (; *out && t->id != root; t = partition_parent(c, t)) {
        if (t->partition_bound->is_default && t->readable_since == BORN_AS_PARTITION) {
            continue; /* This needs no history. */
        }
        struct table_versions all;
        TRY(table_versions_read(h, t, &all));
        const Sherd__V1__TableDesc *old = all.v[0];
        *out = all.n > 1 && old->changed_at <= h->snapshot && old->parent_id == t->parent_id &&
               fields_equal_without(&old->partition_bound->base, &t->partition_bound->base, 0);
    }
    return NULL;
}

static bool has_stray_row(const struct partition_tree *tree, const struct partition *leaf,
                          const struct batch *rows)
{
    SCOPED_ARENA(a);
    const Sherd__V1__TableDesc *root = tree->root.table;
    struct batch of_root = *rows;
    of_root.ncols = (int)root->n_columns;
    of_root.types = ARENA_ARRAY(a, uint32_t, root->n_columns);
    of_root.cols = ARENA_ARRAY(a, struct datum *, root->n_columns);
    for (size_t i = 0; i < leaf->table->n_columns; i++) {
        if (leaf->from_root[i] >= 0) {
            of_root.types[leaf->from_root[i]] = rows->types[i];
            of_root.cols[leaf->from_root[i]] = rows->cols[i];
        }
    }
    for (int i = 0; i < rows->nrows; i++) {
        struct datum key[PARTITION_KEYS_MAX];
        const struct partition *home = NULL;
        /* A row whose key cannot be computed here may have moved too. */
        if (status_consume(
                partition_route(tree, &(struct eval_ctx){0}, a, &of_root, i, key, &home)) ||
            home != leaf) {
            return true;
        }
    }
    return false;
}

static struct status *find_stray_row(struct fiber *f, struct txn *txn,
                                     const struct partition_tree *tree,
                                     const struct partition *leaf, bool *out_found)
{
    SCOPED_ARENA(a);
    struct fragment all = rows_fragment(a, leaf->table, leaf->table->version);
    struct op *scan = txn_scan(a, txn, &all, false);
    struct batch *rows = NULL;
    struct status *st = NULL;
    while (!*out_found) {
        TRY_GOTO(op_next(f, scan, &rows), out);
        if (rows == NULL) {
            break;
        }
        *out_found = has_stray_row(tree, leaf, rows);
        TRY_GOTO(turn_share(f), out);
    }
out:
    op_close(scan);
    return st;
}

struct status *stray_rows_check(struct fiber *f, const struct plan_env *env, struct txn *txn,
                                const struct schema_txn *own, const Sherd__V1__TableDesc *t)
{
    SCOPED_ARENA(a);
    struct snapshot_history h = {
        .f = f, .router = env->router, .arena = a, .snapshot = txn_start(txn)};
    const struct partition_tree *tree = NULL;
    struct plan_env system = *env;
    system.authority = authority_of_system(EXEMPT_STORED_VALUES);
    TRY(partition_tree_make(f, &system, a, t, &tree));
    for (int i = 0; i < tree->nleaves; i++) {
        const Sherd__V1__TableDesc *leaf = tree->leaves[i]->table;
        bool has_strays = false, are_read = false;
        if (table_form_stamp(leaf) - 1 > txn_start(txn) ||
            (own != NULL && schema_owns(own, leaf->id) && !schema_is_new(own, leaf->id))) {
            TRY(find_stray_row(f, txn, tree, tree->leaves[i], &has_strays));
        }
        if (has_strays && txn_isolation(txn) == TXN_REPEATABLE_READ) {
            TRY(has_kept_its_place(&h, env->catalog, t->id, leaf, &are_read));
        }
        if (has_strays && !are_read) {
            return status_new(CONFLICT,
                              "could not serialize access: rows have left partition \"%s\" after "
                              "the transaction's snapshot",
                              leaf->name);
        }
    }
    return NULL;
}
