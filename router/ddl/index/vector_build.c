/* See vector_build.h. */
#include "vector_build.h"

#include "ddl/rows.h"

#include "base/turn.h"
#include "txn/exempt_reads.h"

#include <math.h>

enum { HNSW_M_DEFAULT = 16, HNSW_EF_CONSTRUCTION_DEFAULT = 64, LIST_ROWS_MIN = 64 };

struct status *vector_index_check(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    if (!index_is_vector(ix)) {
        return NULL;
    }
    struct vector_space s = vector_index_space(t, ix);
    int most = s.type == TYPE_VECTOR    ? 2000
               : s.type == TYPE_HALFVEC ? 4000
               : s.type == TYPE_BIT     ? 64000
                                        : INT32_MAX;
    if (s.dims < 1) {
        return status_new(INVALID, "column does not have dimensions");
    }
    if (s.dims > most) {
        return status_sql(LIMIT, "54000", "column cannot have more than %d dimensions for %s index",
                          most, ix->method);
    }
    if (vector_index_option(ix, "ef_construction", HNSW_EF_CONSTRUCTION_DEFAULT) <
        2 * vector_index_option(ix, "m", HNSW_M_DEFAULT)) {
        return status_new(INVALID, "ef_construction must be greater than or equal to 2 * m");
    }
    return NULL;
}

/* ---- the sample ---- */

struct sampling {
    const Sherd__V1__TableDesc *t;
    const Sherd__V1__IndexDesc *ix;
    struct vector_space space;
    struct index_rows *expressions;
    struct vector_sample *sample; /* NULL: it only counts, until there are enough */
    double rows;
};

static struct status *sample_batch(struct fiber *f, struct sampling *s, const struct fragment *fr,
                                   const struct batch *b)
{
    SCOPED_ARENA(a);
    struct row_copy *rows = rows_of_batch(a, fr, b, s->t->n_columns);
    for (int i = 0; i < b->nrows; i++) {
        const struct datum *value = &rows[i].values[s->ix->columns[0]->ordinal];
        bool is_indexed;
        TRY(index_rows_has(s->expressions, a, s->ix, rows[i].values, &is_indexed));
        if (!is_indexed) {
            continue;
        }
        TRY(index_rows_fill(s->expressions, a, rows[i].values));
        if (vector_is_comparable(&s->space, value)) {
            TRY(s->sample != NULL ? vector_sample_add(s->sample, value) : NULL);
            s->rows++;
        }
    }
    return turn_share(f);
}

static struct status *scan_rows(struct ddl *d, struct arena *a, struct sampling *s, struct txn *txn)
{
    uint32_t ordinal = s->ix->columns[0]->ordinal;
    struct fragment fr = rows_fragment(a, s->t, s->t->version);
    fr.with_key = false;
    if (!index_is_partial(s->ix) && !s->t->columns[ordinal]->is_virtual) {
        fr.ncolumns = 1;
        fr.columns[0] = (int)ordinal;
    }
    struct op *scan = txn_scan(a, txn, &fr, true);
    struct batch *b;
    struct status *st = NULL;
    while (st == NULL && (s->sample != NULL || s->rows < VECTOR_TRAINED_ROWS_MIN) &&
           (st = op_next(d->f, scan, &b)) == NULL && b != NULL) {
        st = sample_batch(d->f, s, &fr, b);
    }
    op_close(scan);
    return st;
}

static struct status *take_sample(struct ddl *d, struct arena *a, struct sampling *s,
                                  struct txn *own)
{
    /* The expressions of other indexes are of no use here, and may need columns that are not read. */
    Sherd__V1__TableDesc *alone = memcpy(ARENA_NEW(a, Sherd__V1__TableDesc), s->t, sizeof(*alone));
    alone->n_indexes = 2;
    alone->indexes = ARENA_ARRAY(a, Sherd__V1__IndexDesc *, 2);
    alone->indexes[0] = s->t->indexes[0];
    alone->indexes[1] = memcpy(ARENA_NEW(a, Sherd__V1__IndexDesc), s->ix, sizeof(*s->ix));
    TRY(index_rows_make(d, a, alone, &s->expressions));
    if (own != NULL) {
        txn_exempt_scans(own, has_fixed_snapshot(d) ? READ_CHOOSES_METHOD : READ_NOT_EXEMPT);
        struct status *st = scan_rows(d, a, s, own);
        txn_exempt_scans(own, READ_NOT_EXEMPT);
        return st;
    }
    struct txn_options o = {.isolation = TXN_REPEATABLE_READ, .read_only = true};
    struct txn *txn = txn_begin_apart(d->router, READ_CHOOSES_METHOD, &o);
    struct status *st = scan_rows(d, a, s, txn);
    txn_rollback(d->f, txn);
    return st;
}

struct status *vector_index_has_enough(struct ddl *d, const Sherd__V1__TableDesc *t,
                                       const Sherd__V1__IndexDesc *ix, bool *out)
{
    SCOPED_ARENA(a);
    struct sampling s = {.t = t, .ix = ix, .space = vector_index_space(t, ix)};
    d->repeats_index_calls = true;
    struct status *st = take_sample(d, a, &s, NULL);
    d->repeats_index_calls = false;
    TRY(st);
    *out = s.rows >= VECTOR_TRAINED_ROWS_MIN;
    return NULL;
}

/* ---- training ---- */

/* A search scores all centroids and the entries of a few lists, and an entry costs more. */
static int lists_for(const Sherd__V1__IndexDesc *ix, double rows)
{
    if (index_is_ivfflat(ix)) {
        return vector_index_option(ix, "lists", IVFFLAT_LISTS_DEFAULT);
    }
    return (int)fmin(fmin(rows / LIST_ROWS_MIN, 4 * sqrt(rows)), VECTOR_LISTS_MAX);
}

struct status *vector_index_train(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  Sherd__V1__IndexDesc *ix, struct txn *own, bool *out_trained)
{
    struct tree_facts facts;
    *out_trained = false;
    if (!index_is_vector(ix) || vector_index_facts(t, ix, &facts)) {
        return NULL;
    }
    SCOPED_ARENA(a);
    struct sampling s = {.t = t, .ix = ix, .space = vector_index_space(t, ix)};
    s.sample = vector_sample_create(a, &s.space);
    TRY(take_sample(d, a, &s, own));
    if (s.rows < VECTOR_TRAINED_ROWS_MIN) {
        return NULL;
    }
    struct vector_training trained;
    TRY(vector_train(d->f, s.sample, lists_for(ix, s.rows), &trained));
    facts = (struct tree_facts){
        .space = s.space, .lists = trained.lists, .rows = s.rows, .crowding = trained.crowding};
    TRY(vector_tree_store(&(struct tree_reader){d->f, d->router, own}, t, ix, trained.tree,
                          &facts.hash));
    vector_index_set_facts(d->a, t, ix, &facts);
    *out_trained = true;
    return NULL;
}

struct status *vector_index_train_locked(struct ddl *d, Sherd__V1__TableDesc *t, uint32_t index_id,
                                         struct txn *own)
{
    bool is_trained = false;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i]->index_id == index_id) {
            TRY(vector_index_train(d, t, t->indexes[i], own, &is_trained));
        }
    }
    if (!is_trained) {
        return NULL;
    }
    struct slice key = key_id4(d, "table/", t->id);
    ddl_compare(d, key);
    ddl_put(d, key, t);
    return ddl_apply(d);
}
