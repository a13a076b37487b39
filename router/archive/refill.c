/* See refill.h. */
#include "refill.h"

#include "exec/exec.h"

static struct status *read_rows_at(struct fiber *f, struct txn *txn, struct arena *a,
                                   const struct fragment *fr, struct key_set *out)
{
    struct op *scan = txn_scan(a, txn, fr, false);
    struct batch *b = NULL;
    struct status *st;
    do {
        st = op_next(f, scan, &b);
        for (int r = 0; st == NULL && b != NULL && r < b->nrows; r++) {
            int *mark;
            key_set_add(out, arena_copy(a, datum_slice(&b->cols[0][r])), &mark);
        }
    } while (st == NULL && b != NULL);
    op_close(scan);
    return st;
}

/* The keys that were skipped have rows. An earlier try may have written the same ones. */
static struct status *check_same(struct fiber *f, struct refill_lane *l, struct txn *txn,
                                 struct arena *a, const struct sorted *items,
                                 const struct txn_write_result *result)
{
    struct span_list keys = {.a = a};
    for (int i = 0; i < result->nskipped; i++) {
        struct slice key = items[result->skipped[i]].key;
        span_add(&keys, (struct key_span){key, arena_concat(a, key, slice_make("", 1)), true});
    }
    spans_sort(&keys);
    struct fragment fr = {.table_id = l->lane.table_id,
                          .schema_version = l->lane.schema_version,
                          .is_keys_only = true,
                          .with_key = true,
                          .limit = -1,
                          .nspans = keys.n,
                          .spans = keys.spans};
    struct key_set rows;
    key_set_init(&rows, a);
    TRY(txn_statement_begin(f, txn));
    TRY(read_rows_at(f, txn, a, &fr, &rows));
    for (int i = 0; i < result->nskipped; i++) {
        struct slice row = items[result->skipped[i]].value;
        if (key_set_find(&rows, row) == NULL) {
            l->has_duplicate = true;
            TRY(l->is_unique ? NULL : l->owner->duplicate(l->owner, row));
        }
    }
    return NULL;
}

static struct status *write_keys(struct fiber *f, struct load_lane *lane, struct txn *txn,
                                 struct arena *a, const struct sorted *items, int n)
{
    struct refill_lane *l = CONTAINER_OF(lane, struct refill_lane, lane);
    struct refill *w = l->owner;
    struct txn_write like = {.kind = SHERD__V1__OP_KIND__OP_PUT};
    struct txn_write_result result = {0};
    if (lane == &w->lanes[REFILL_DELETE].lane) {
        like.kind = SHERD__V1__OP_KIND__OP_DELETE;
    } else if (l->is_unique || (l == &w->lanes[REFILL_ROW] && w->duplicate != NULL)) {
        like = (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_INSERT, .skip_conflict = true};
    }
    TRY(load_write(f, lane, txn, a, like, items, n, &result));
    ASSERT(result.nskipped == 0 || like.skip_conflict);
    return result.nskipped > 0 ? check_same(f, l, txn, a, items, &result) : NULL;
}

void refill_open(struct refill *w, struct load_options o, const Sherd__V1__TableDesc *t,
                 uint32_t fence_id, uint64_t version)
{
    o.is_early = true;
    *w = (struct refill){.router = o.router, .load = load_create(&o)};
    for (int kind = 0; kind < REFILL_KINDS; kind++) {
        w->lanes[kind].owner = w;
        w->lanes[kind].lane = (struct load_lane){.table_id = fence_id,
                                                 .schema_version = version,
                                                 .is_new = kind <= REFILL_ENTRY,
                                                 .may_split = t != NULL && cut_ahead_suits(t),
                                                 .write = write_keys};
        load_add_lane(w->load, &w->lanes[kind].lane);
    }
}

void refill_add_unique_lane(struct refill *w, struct refill_lane *lane)
{
    *lane = w->lanes[REFILL_ENTRY];
    lane->is_unique = true;
    load_add_lane(w->load, &lane->lane);
}

struct status *refill_close(struct fiber *f, struct refill *w, struct status *st)
{
    st = st != NULL ? st : load_finish(f, w->load);
    load_abandon(f, w->load);
    load_destroy(w->load);
    return st;
}
