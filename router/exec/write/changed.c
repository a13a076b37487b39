/* See changed.h. */
#include "changed.h"

#include "base/temp.h"
#include "pipeline.h"
#include "routing.h"

enum { KEY_BYTES = 128 }; /* what a key takes in a set, about */

void changed_init(struct changed *c, struct arena *a, bool is_shared)
{
    *c = (struct changed){.is_shared = is_shared};
    key_set_init(&c->keys, a);
}

static struct status *key_of(const struct plan_write *pw, struct arena *a, const struct batch *in,
                             int i, struct buf *out)
{
    struct datum *row = ARENA_ARRAY(a, struct datum, pw->t.ncolumns + 1);
    for (int c = 0; c < pw->t.ncolumns; c++) {
        row[c] = pw->old_cols[c] < 0 ? DATUM_NULL : in->cols[pw->old_cols[c]][i];
    }
    return row_key(&pw->t, a, row, out);
}

static void free_arena(void *a)
{
    arena_destroy(a);
}

/* Leaves may have primary keys of their own: there the columns of all of these count. */
static struct op *sort_by_key(struct arena *a, const struct plan_write *pw, struct op *in)
{
    const struct table_write *t = &pw->t;
    bool *is_key = ARENA_ARRAY(a, bool, t->ncolumns);
    for (int leaf = -1; leaf < t->nleaves; leaf++) {
        const Sherd__V1__IndexDesc *pk = (leaf < 0 ? t : &t->leaves[leaf])->indexes[0].desc;
        for (size_t i = 0; i < pk->n_columns; i++) {
            int c = (int)pk->columns[i]->ordinal;
            is_key[leaf < 0 ? c : t->tree->leaves[leaf]->from_root[c]] = true;
        }
    }
    struct sort_key *keys = ARENA_ARRAY(a, struct sort_key, t->ncolumns);
    int n = 0;
    for (int c = 0; c < t->ncolumns; c++) {
        if (pw->old_cols[c] >= 0 && (is_key[c] || (t->tree != NULL && c == t->tree->tableoid))) {
            keys[n++] =
                (struct sort_key){.column = pw->old_cols[c], .type = in->types[pw->old_cols[c]]};
        }
    }
    return op_sort(a, in, n, keys, -1);
}

/* Of the last batch's keys only one can come again: that of this batch's first row. */
static struct status *forget_recent(struct changed *c, const struct plan_write *pw,
                                    const struct batch *in)
{
    struct arena *a = c->recent.a;
    struct buf key = {0};
    struct status *st = merge_is_matched(pw, in, 0) ? key_of(pw, a, in, 0, &key) : NULL;
    int *slot = st == NULL ? key_set_find(&c->recent, buf_slice(&key)) : NULL;
    bool is_kept = slot != NULL && *slot != 0;
    arena_reset(a);
    key_set_init(&c->recent, a);
    if (is_kept) {
        key_set_add(&c->recent, buf_slice(&key), &slot);
        *slot = 1;
    }
    buf_deinit(&key);
    return st;
}

struct status *changed_read(struct run *r, const struct plan_write *pw, struct changed *c,
                            struct op **io_in, struct batch **out)
{
    const struct account *owner = temp_owner();
    if (!c->is_shared && c->recent.a == NULL && owner != NULL &&
        c->keys.count * KEY_BYTES > temp_share(owner) / 4) {
        key_set_init(&c->recent, arena_create(0));
        arena_on_free(r->arena, free_arena, c->recent.a);
        *io_in = sort_by_key(r->arena, pw, *io_in);
    }
    TRY(op_next(r->f, *io_in, out));
    return c->recent.a != NULL && *out != NULL && (*out)->nrows > 0 ? forget_recent(c, pw, *out)
                                                                    : NULL;
}

/* The value of a key's entry tells whether its row is changed. */
static struct status *set_changed(struct changed *c, const struct plan_write *pw, struct arena *a,
                                  const struct batch *in, int i, bool is_changed, bool *out_was)
{
    struct buf key = {0};
    struct status *st = key_of(pw, a, in, i, &key);
    if (st == NULL) {
        int *slot = c->recent.a != NULL ? key_set_find(&c->keys, buf_slice(&key)) : NULL;
        if (slot == NULL) {
            key_set_add(c->recent.a != NULL ? &c->recent : &c->keys, buf_slice(&key), &slot);
        }
        *out_was = *slot != 0;
        *slot = is_changed;
    }
    buf_deinit(&key);
    return st;
}

struct status *changed_add(struct changed *c, const struct plan_write *pw, struct arena *a,
                           const struct batch *in, int i, bool *out_is_new)
{
    bool was_changed = false;
    TRY(set_changed(c, pw, a, in, i, true, &was_changed));
    *out_is_new = !was_changed;
    return NULL;
}

struct status *changed_take_back(struct changed *c, const struct plan_write *pw, struct arena *a,
                                 const struct batch *in, int i)
{
    bool was_changed = false;
    return set_changed(c, pw, a, in, i, false, &was_changed);
}
