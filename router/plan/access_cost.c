/*
 * What reading by an index costs.
 *
 * A wrong guess for the index costs a few times too much; one for the full scan may cost a million
 * times, and makes a serializable transaction conflict with every writer. So an index is passed
 * over only on good grounds: the table is known to be large, and the values of the keys are known.
 */
#include "access.h"

#include "analyze/analyze.h"
#include "base/scoped.h"
#include "index_use.h"
#include "router_internal.h"
#include "sql/entry_form.h"

#define SEARCHED 0.03  /* the share of rows that inverted indexes find */
#define AVOIDED 1000.0 /* times its cost: a full scan while enable_seqscan is off */
#define FEW 0.02       /* at most this share is expected of a key whose value is not known */

/* ---- index-only reads ---- */

static size_t head_bytes(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    SCOPED_BUF(head);
    index_head(t, ix, slice_str(""), &head);
    return head.len;
}

/* Has the part read as far as that column of the index; false when it cannot. */
static bool part_reach(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                       uint32_t ordinal, struct entry_part *part)
{
    for (size_t i = 0; i < ix->n_columns && i < ENTRY_COLUMNS_MAX; i++) {
        const Sherd__V1__IndexColumn *c = ix->columns[i];
        if (c->locale[0] != '\0' || t->columns[c->ordinal]->is_virtual ||
            !type_is_exact(t->columns[c->ordinal]->type)) {
            return false;
        }
        part->columns[i] = (struct entry_column){(int)c->ordinal, c->desc, c->nulls_first};
        if (c->ordinal == ordinal) {
            part->n = i >= part->n ? (uint8_t)(i + 1) : part->n;
            return true;
        }
    }
    return false;
}

/* NULL: the rows have to be fetched. */
static const struct entry_form *entry_form_of(struct planner *p, const struct access_request *q,
                                              const Sherd__V1__IndexDesc *ix)
{
    const Sherd__V1__TableDesc *t = q->table->table;
    const struct router *r = p->env->router;
    if (ix->primary || ix->exclude_method[0] != '\0' || q->table->lock != LOCK_NONE || r == NULL ||
        r->stats == NULL || !version_has(meta_version(r->meta), FEATURE_STATISTICS)) {
        return NULL;
    }
    struct entry_form form = {0};
    for (uint32_t i = 0; i < t->n_columns; i++) {
        int var = q->table->col_vars[i];
        bool is_needed = var >= 0 && (q->is_final ? var >= p->nneeded || p->needed[var]
                                                  : p->q->vars[var].reads > 0);
        if (is_needed && !part_reach(t, ix, i, &form.key) &&
            !part_reach(t, t->indexes[0], i, &form.value)) {
            return NULL;
        }
    }
    form.key.head = (uint8_t)head_bytes(t, ix);
    form.value.head = (uint8_t)head_bytes(t, t->indexes[0]);
    return memcpy(arena_alloc(p->a, sizeof(form)), &form, sizeof(form));
}

/* ---- costs ---- */

static double count_spans(struct planner *p, const struct scan *s)
{
    double spans = 1;
    for (int i = 0; i < s->nkeys; i++) {
        const struct span_key *k = &s->keys[i];
        spans *= k->kind == SPAN_IN    ? k->nvalues
                 : k->kind == SPAN_ANY ? estimate_elements(p, k->values[0])
                                       : 1;
    }
    return spans;
}

/* The share of the table's rows within the keys. *io_is_sure is cleared unless their values are known. */
static double key_share(struct planner *p, const struct access_request *q,
                        const struct access_path *path, bool *io_is_sure)
{
    const struct scan *s = path->scan;
    struct expr **conds = ARENA_ARRAY(p->estimates->a, struct expr *, q->nconds + 1);
    int n = 0;
    for (int i = 0; i < q->nconds; i++) {
        if (path->used[i]) {
            conds[n++] = q->conds[i];
            *io_is_sure &= !expr_has_kind(q->conds[i], EXPR_PARAM) &&
                           !expr_has_kind(q->conds[i], EXPR_SUBPLAN);
        }
    }
    if (index_is_partial(s->index)) {
        conds[n] = (struct expr *)index_expr(p, q->table, s->index->where_sql);
        n += conds[n] != NULL;
    }
    double share = share_of(p, q->table, n, conds), most = 1;
    for (int i = 0; i < s->nkeys && !*io_is_sure && q->nouter == 0; i++) {
        most *= s->keys[i].kind == SPAN_RANGE ? 0.33 : FEW;
    }
    return fmin(share, fmin(most * count_spans(p, s), most < 1 ? 0.33 : 1)) *
           (s->search != NULL ? SEARCHED : 1);
}

/* A row for an entry: cheaper where rows lie in the order of the entries. */
static double fetch_cost(const struct column_stats *first, double read)
{
    return read + COST_SEEK * (1 - 0.5 * first->stored->correlation * first->stored->correlation);
}

void access_cost(struct planner *p, const struct access_request *q, double share,
                 struct access_path *path)
{
    struct scan *s = path->scan;
    const struct table_facts t = estimate_table(p, s->table);
    uint32_t ordinal = s->index->columns[0]->ordinal;
    const struct column_stats *first =
        table_stats_column(t.stats, ordinal, s->table->columns[ordinal]->type);
    bool is_sure = t.is_large && first != NULL && q->table->guard == NULL;
    double spans = count_spans(p, s), within = key_share(p, q, path, &is_sure);
    double all = q->nouter > 0 ? t.rows : fmax(t.rows, STATS_FEW_ROWS); /* small tables grow */
    double entries = s->is_point ? fmin(spans, all * within + 1) : all * within + 1;
    double read = COST_READ + t.row_bytes * COST_READ_BYTE;
    s->rows = fmax(fmin(t.rows * share, s->is_point ? spans : t.rows), 1);
    s->fragment.entry = entry_form_of(p, q, s->index);
    double each = s->fragment.entry != NULL                ? 2 * COST_READ
                  : s->index->primary && s->search == NULL ? read
                  : is_sure && s->search == NULL           ? COST_READ + fetch_cost(first, read)
                                                           : 2.5 * read;
    path->cost = entries * each;
    if (q->wish != NULL && q->wish->n > 0) {
        double rows = fmin(fmax(all * share, 1), entries),
               taken = q->wish->limit > 0 ? fmin(q->wish->limit, rows) : rows;
        /* Rows that pass a filter may well lie late in the order. */
        double read_share = fmin(taken / rows * (rows < entries / 2 ? 4 : 1), 1);
        path->cost = path->is_sorted ? path->cost * read_share
                                     : path->cost + rows * COST_COMPARE * (log2(taken) + 1);
    }
    double cold = q->nouter > 0 ? 1 - CACHED_BYTES / fmax(t.rows * t.row_bytes, CACHED_BYTES) : 0;
    path->cost += (COST_SEEK + cold * COST_BLOCK) * (is_sure ? fmin(spans, entries) : 1);
    if (p->env->avoids_scans && s->index->primary && s->nkeys == 0 && s->search == NULL) {
        path->cost *= AVOIDED;
    }
    path->shards = !index_has_bucket(s->table, s->index) ? 1
                   : s->nkeys == 0 || q->nouter > 0      ? s->table->hash_buckets
                                                         : fmin(spans, s->table->hash_buckets);
}
