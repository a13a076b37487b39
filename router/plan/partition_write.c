/* What a write has to know about the partitions below its table, and about the tables above it. */
#include "catalog/partition.h"

#include "analyze/analyze.h"
#include "analyze/execute_right.h"
#include "analyze/partition_tree.h"
#include "base/turn.h"
#include "catalog/inherit.h"
#include "pnode.h"
#include "triggers.h"

struct key_reads {
    const struct dml *d;
    bool is_set;
};

static void see_key_column(void *ctx, int ordinal)
{
    struct key_reads *k = ctx;
    for (int i = 0; i < k->d->nsets; i++) {
        k->is_set |= k->d->sets[i].ordinal == ordinal;
    }
}

static bool may_move(const struct partition *p, const struct dml *d)
{
    struct key_reads k = {.d = d};
    for (size_t i = 0; p->key != NULL && i < p->key->n_columns; i++) {
        expr_vars(p->keys[i], see_key_column, &k);
    }
    for (int i = 0; i < p->nchildren && !k.is_set; i++) {
        k.is_set = may_move(&p->children[i], d);
    }
    return k.is_set;
}

/* Which columns the statement sets, by the ordinals of the leaf. */
static const struct dml *sets_in_leaf(struct arena *a, const struct dml *d,
                                      const Sherd__V1__TableDesc *leaf)
{
    struct dml *own = ARENA_NEW(a, struct dml);
    own->tag = d->tag;
    own->nsets = d->nsets;
    own->sets = ARENA_ARRAY(a, struct set_item, d->nsets + 1);
    for (int i = 0; i < d->nsets; i++) {
        own->sets[i].ordinal =
            (int)table_column(leaf, d->table->columns[d->sets[i].ordinal]->name)->ordinal;
    }
    return own;
}

struct status *table_write_family(struct fiber *f, const struct plan_env *env, struct arena *a,
                                  const struct dml *d, struct table_write *w)
{
    const char *sql;
    TRY(partition_constraint(env, a, w->table, &sql));
    struct call_mark before = calls_mark(env);
    TRY(sql != NULL ? analyze_table_expr(f, env, w->table, sql, a, &w->bound) : NULL);
    if (w->root != NULL) { /* The root notes the keys. */
        calls_exempt(env, before, EXEMPT_STORED_VALUES);
    }
    if (!table_is_partitioned(w->table)) {
        return NULL;
    }
    TRY(partition_tree_make(f, env, a, w->table, &w->tree));
    bool stays = d != NULL && !may_move(&w->tree->root, d);
    for (int i = 0; i < w->tree->nleaves && stays; i++) {
        stays = !triggers_may_set_columns(env, w->tree->leaves[i]->table);
    }
    w->nleaves = w->tree->nleaves;
    w->leaves = ARENA_ARRAY(a, struct table_write, w->nleaves + 1);
    for (int i = 0; i < w->nleaves; i++) {
        const Sherd__V1__TableDesc *leaf = w->tree->leaves[i]->table;
        TRY(turn_share(f));
        TRY(arena_reserve(a, 0));
        w->leaves[i].root = w;
        TRY(table_write_make(f, env, a, leaf, stays ? sets_in_leaf(a, d, leaf) : NULL,
                             &w->leaves[i]));
    }
    w->rowid = -1; /* all of this is done by the leaves */
    w->ngenerated = w->nvirtual = w->nchecks = 0;
    return NULL;
}

void query_depends_on_family(struct query *q, const struct catalog *c,
                             const Sherd__V1__TableDesc *t)
{
    const struct family *f = family_of(t);
    if (f != NULL) {
        q->needs_lease = true; /* a member that is not read cannot tell of a new heir */
        for (int i = 0; i < f->nmembers; i++) {
            query_depends(q, f->members[i].table);
        }
        return;
    }
    query_depends(q, t);
    for (size_t i = 0; i < t->n_partitions; i++) {
        query_depends_on_family(q, c, catalog_table_by_id(c, t->partitions[i]));
    }
}
