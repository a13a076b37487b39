/* Builds the tree of a partitioned table, with the analyzed expressions of its keys. */
#include "partition_tree.h"

#include "base/check.h"
#include "catalog/inherit.h"
#include "catalog/permitted.h"
#include "catalog/table.h"
#include "router/parse.h"

#include <stdlib.h>

static struct status *add_leaf(const struct plan_env *env, struct arena *a,
                               struct partition_tree *tree, struct partition *p)
{
    const Sherd__V1__TableDesc *root = tree->root.table, *t = p->table;
    TRY(arena_reserve(a, t->n_columns * sizeof(int)));
    p->from_root = ARENA_ARRAY(a, int, t->n_columns + 1);
    for (uint32_t i = 0; i < t->n_columns; i++) {
        const Sherd__V1__ColumnDesc *c = t->columns[i], *same = table_ordinal(root, i);
        p->from_root[i] = -1;
        if (c->dropped) {
            continue;
        }
        if (same == NULL || same->dropped || strcmp(same->name, c->name) != 0) {
            same = table_column(root, c->name);
        }
        if (same == NULL || same->type != c->type) {
            return child_mismatch(env, root->name, t->name);
        }
        p->from_root[i] = (int)same->ordinal;
    }
    p->number = tree->nleaves++;
    tree->leaves[p->number] = tree->by_id[p->number] = p;
    return NULL;
}

static struct status *add_level(struct fiber *f, const struct plan_env *env, struct arena *a,
                                struct partition_tree *tree, struct partition *p)
{
    TRY(partition_level(env->catalog, a, p->table, p));
    p->number = tree->nlevels++;
    p->keys = ARENA_ARRAY(a, struct expr *, p->key->n_columns);
    p->permitted = ARENA_ARRAY(a, const struct permitted *, p->key->n_columns);
    for (size_t i = 0; i < p->key->n_columns; i++) {
        TRY(inspect_table_expr(f, env, tree->root.table, p->key->columns[i]->sql, a, &p->keys[i]));
        TRY(expr_permit_analyzed(env, p->keys[i], &p->permitted[i]));
    }
    for (int i = 0; i < p->nchildren; i++) {
        struct partition *child = &p->children[i];
        TRY(table_is_partitioned(child->table) ? add_level(f, env, a, tree, child)
                                               : add_leaf(env, a, tree, child));
    }
    return NULL;
}

static void add_members(struct arena *a, struct partition_tree *tree, const struct family *f)
{
    struct partition *root = &tree->root;
    root->key = &f->key;
    root->null_child = root->default_child = -1;
    root->children = ARENA_ARRAY(a, struct partition, f->nmembers);
    root->nchildren = tree->nleaves = f->nmembers;
    tree->nlevels = 1;
    for (int i = 0; i < f->nmembers; i++) {
        root->children[i] = (struct partition){
            .table = f->members[i].table, .number = i, .from_root = f->members[i].from_root};
        tree->leaves[i] = tree->by_id[i] = &root->children[i];
    }
}

static int id_from_leaf(const void *id, const void *leaf)
{
    uint32_t x = *(const uint32_t *)id, y = (*(const struct partition *const *)leaf)->table->id;
    return (x > y) - (x < y);
}

static int leaf_order(const void *a, const void *b)
{
    return id_from_leaf(&(*(const struct partition *const *)a)->table->id, b);
}

struct status *partition_tree_make(struct fiber *f, const struct plan_env *env, struct arena *a,
                                   const Sherd__V1__TableDesc *t, const struct partition_tree **out)
{
    struct partition_tree *tree = ARENA_NEW(a, struct partition_tree);
    const struct family *heirs = family_of(t);
    size_t most = heirs != NULL ? (size_t)heirs->nmembers : partition_family_size(env->catalog, t);
    tree->root.table = t;
    tree->tableoid = (int)table_column(t, "tableoid")->ordinal;
    tree->rowid = (int)table_column(t, "sherd_rowid")->ordinal;
    tree->leaves = ARENA_ARRAY(a, const struct partition *, most);
    tree->by_id = ARENA_ARRAY(a, const struct partition *, most);
    if (heirs != NULL) {
        add_members(a, tree, heirs);
    } else {
        TRY(add_level(f, env, a, tree, &tree->root));
    }
    qsort(tree->by_id, (size_t)tree->nleaves, sizeof(struct partition *), leaf_order);
    *out = tree;
    return NULL;
}

const struct partition *partition_leaf(const struct partition_tree *tree, uint32_t table_id)
{
    const struct partition *const *found = bsearch(&table_id, tree->by_id, (size_t)tree->nleaves,
                                                   sizeof(struct partition *), id_from_leaf);
    ASSERT(found != NULL);
    return *found;
}
