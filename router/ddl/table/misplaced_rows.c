/* See misplaced_rows.h. All old keys are deleted before a new one is written, so rows may swap places. */
#include "misplaced_rows.h"

#include "alter.h"
#include "base/scoped.h"
#include "bulk/load.h"
#include "ddl/copy/entries.h"
#include "exec/write/hidden_key.h"
#include "exec/write/row_trail.h"

enum {
    NEAR_ROWS = 256, /* With fewer rows between them, two misplaced ones share a range. */
    RANGES_MAX = 1 << 16,
    SCAN_RANGES = 1024,
};

struct status *misplaced_count(struct arena *a, struct misplaced *m, int64_t hidden_key,
                               bool is_in_place)
{
    m->seen++;
    if (is_in_place) {
        return NULL;
    }
    if (m->count++ == 0 || m->seen - m->seen_at_last > NEAR_ROWS) {
        TRY(ARENA_ROOM(a, m));
        m->v[m->n++].first = hidden_key;
    }
    m->v[m->n - 1].last = hidden_key;
    m->seen_at_last = m->seen;
    return NULL;
}

bool misplaced_can_move(const struct misplaced *m, const Sherd__V1__TableDesc *t, bool is_complete)
{
    bool has_plain_indexes = true;
    for (size_t i = 0; i < t->n_indexes; i++) {
        has_plain_indexes &= !t->indexes[i]->inverted &&
                             t->indexes[i]->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC;
    }
    return m->count == 0 || (has_plain_indexes && m->n <= RANGES_MAX &&
                             (!is_complete || m->count <= m->seen / HIDDEN_KEY_STRAYS_ONE_IN));
}

/* ---- moving ---- */

enum lane_kind { LANE_DELETE, LANE_ROW, LANE_ENTRY, LANES };

struct mover {
    struct ddl *d;
    struct entries *was, *is; /* under the old key, and under the new one */
    struct rekeying rekeying;
    struct load *load;
    struct mover_lane {
        struct load_lane lane;
        struct mover *mover;
        Sherd__V1__OpKind kind;
    } lanes[LANES];
};

static struct status *write_keys(struct fiber *f, struct load_lane *lane, struct txn *txn,
                                 struct arena *a, const struct sorted *items, int n)
{
    const struct mover_lane *l = CONTAINER_OF(lane, struct mover_lane, lane);
    struct entries *is = l->mover->is;
    struct txn_write like = {.kind = l->kind, .skips_quota = true};
    struct txn_write_result result = {0};
    TRY(load_write(f, lane, txn, a, like, items, n, &result));
    if (!result.failed) {
        return NULL;
    }
    TRY(entries_decode(is, items[result.conflict_op].value));
    return could_not_create(is->t, is->t->indexes[0], is->row);
}

static struct status *add(struct mover *x, enum lane_kind kind, struct slice key,
                          struct slice value)
{
    return load_add(x->d->f, x->load, &x->lanes[kind].lane, key, value, (struct slice){0});
}

static struct status *move_row(struct mover *x, struct slice stored)
{
    const struct slice none = {0};
    TRY(entries_decode(x->was, stored));
    TRY(entries_decode(x->is, stored));
    TRY(entries_make(x->was));
    TRY(entries_make(x->is));
    TRY(add(x, LANE_DELETE, x->was->key, none));
    for (int i = 0; i < x->was->n; i++) {
        TRY(add(x, LANE_DELETE, x->was->v[i].key, none));
    }
    TRY(add(x, LANE_ROW, x->is->key, stored));
    for (int i = 0; i < x->is->n; i++) {
        TRY(add(x, LANE_ENTRY, x->is->v[i].key, x->is->v[i].value));
    }
    return NULL;
}

static struct status *tell_cursors(struct mover *x, const struct datum *row)
{
    if (x->rekeying.trail == NULL) {
        return NULL;
    }
    SCOPED_BUF(from);
    SCOPED_BUF(to);
    row_trail_put_key(&from, x->was->t, row);
    row_trail_put_key(&to, x->is->t, row);
    return row_trail_rekey(&x->rekeying, buf_slice(&from), buf_slice(&to));
}

static struct status *move_batch(struct mover *x, const struct fragment *fr, const struct batch *b)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(stored);
    const Sherd__V1__TableDesc *t = x->was->t;
    uint32_t hidden = t->indexes[0]->columns[0]->ordinal;
    uint32_t key = x->is->t->indexes[0]->columns[0]->ordinal;
    const struct row_copy *rows = rows_of_batch(a, fr, b, t->n_columns);
    uint64_t seed = loop_random(fiber_loop(x->d->f));
    for (int r = 0; r < b->nrows; r++) {
        const struct datum *values = rows[r].values;
        if (values[key].is_null) {
            return has_nulls(t, t->columns[key]->name);
        }
        if (values[key].i != values[hidden].i) {
            buf_clear(&stored);
            row_encode(&stored, x->was->layout, (int)t->n_columns, values);
            row_put_stamp(&stored, seed);
            TRY(move_row(x, buf_slice(&stored)));
            TRY(tell_cursors(x, values));
        }
    }
    return NULL;
}

static struct status *key_of(struct arena *a, const Sherd__V1__TableDesc *t, int64_t hidden_key,
                             struct slice *out)
{
    SCOPED_BUF(key);
    struct datum value = datum_int(hidden_key);
    TRY(index_prefix_key(t, t->indexes[0], 1, &value, &key));
    *out = arena_copy(a, buf_slice(&key));
    return NULL;
}

static struct status *move_ranges(struct mover *x, const struct misplaced_range *ranges, int n)
{
    SCOPED_ARENA(a);
    const Sherd__V1__TableDesc *t = x->was->t;
    struct fragment fr = rows_fragment(a, t, x->is->t->version);
    fr.nspans = n;
    fr.spans = ARENA_ARRAY(a, struct key_span, n);
    for (int i = 0; i < n; i++) {
        TRY(key_of(a, t, ranges[i].first, &fr.spans[i].start));
        TRY(key_of(a, t, ranges[i].last, &fr.spans[i].end));
        fr.spans[i].end = key_after(a, fr.spans[i].end);
    }
    struct op *scan = txn_scan(a, x->d->x->txn, &fr, true);
    struct batch *b = NULL;
    struct status *st = NULL;
    do {
        st = op_next(x->d->f, scan, &b);
        st = st == NULL && b != NULL ? move_batch(x, &fr, b) : st;
    } while (st == NULL && b != NULL);
    op_close(scan);
    return st;
}

static struct status *move_all(struct mover *x, const struct misplaced *m)
{
    static const Sherd__V1__OpKind kinds[LANES] = {
        SHERD__V1__OP_KIND__OP_DELETE, SHERD__V1__OP_KIND__OP_INSERT, SHERD__V1__OP_KIND__OP_PUT};
    for (int kind = 0; kind < LANES; kind++) {
        x->lanes[kind] = (struct mover_lane){.lane = {.table_id = x->is->t->id,
                                                      .schema_version = x->is->t->version,
                                                      .order = (uint8_t)kind,
                                                      .write = write_keys},
                                             .mover = x,
                                             .kind = kinds[kind]};
        load_add_lane(x->load, &x->lanes[kind].lane);
    }
    for (int at = 0; at < m->n; at += SCAN_RANGES) {
        TRY(move_ranges(x, m->v + at, m->n - at < SCAN_RANGES ? m->n - at : SCAN_RANGES));
    }
    return load_finish(x->d->f, x->load);
}

struct status *misplaced_move(struct ddl *d, const struct misplaced *m,
                              const Sherd__V1__TableDesc *old, const Sherd__V1__TableDesc *fresh)
{
    if (m->count == 0) {
        return NULL;
    }
    struct mover x = {.d = d, .rekeying = row_trail_begin_rekeying(d->x->deferred, old->id)};
    x.rekeying.has_kept_keys = true;
    TRY(entries_open(d, d->a, old, &x.was));
    TRY(entries_open(d, d->a, fresh, &x.is));
    TRY(schema_admit_readers(d->f, d->schema));
    d->has_rows = true;
    x.load = load_create(&(struct load_options){.router = d->router, .txn = d->x->txn});
    struct status *st = move_all(&x, m);
    load_abandon(d->f, x.load);
    load_destroy(x.load);
    return st != NULL ? st : row_trail_end_rekeying(&x.rekeying);
}
