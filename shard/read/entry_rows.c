/* The step of a Read request from the entries of an index to their rows. */
#include "reading.h"

#include "base/buggify.h"
#include "base/check.h"
#include "base/store/warm.h"
#include "bounds.h"
#include "sql/entry_form.h"

static void miss(struct reading *rd, struct slice pk)
{
    if (rd->missed_count == rd->missed_cap) {
        size_t cap = rd->missed_cap == 0 ? 16 : rd->missed_cap * 2;
        struct slice *grown = ARENA_ARRAY(rd->arena, struct slice, cap);
        if (rd->missed_count != 0) {
            memcpy(grown, rd->missed, rd->missed_count * sizeof(*grown));
        }
        rd->missed = grown;
        rd->missed_cap = cap;
    }
    rd->missed[rd->missed_count++] = arena_copy(rd->arena, pk);
}

static bool is_row_here(const struct reading *rd, int i)
{
    const struct scan_chunk *c = &rd->chunk;
    return state_holds(rd->p->state, c->pks[i]) &&
           !(part_may_have_grown(rd->p, rd->req) && slice_cmp(c->pks[i], c->keys[i]) > 0);
}

/* Each looked-up row is a point read of its own: R1 for it, too. Gives the keys of the rows that are
 * here, and the entries that they belong to. */
static struct status *settle_rows(struct fiber *f, struct reading *rd, struct slice *out_keys,
                                  int *out_entries, int *out_n)
{
    struct part *p = rd->p;
    uint64_t epoch;
    do { /* a wait may have let the shard split */
        epoch = p->state->epoch;
        *out_n = 0;
        for (int i = 0; i < rd->chunk.count; i++) {
            if (is_row_here(rd, i)) {
                struct key_span point = {.start = rd->chunk.pks[i], .is_point = true};
                rd->has_met_lock |=
                    rd->checks_rows && lock_has_foreign_write(&p->locks, &point, NULL);
                part_raise(p, &point, rd->ts);
                bool is_skipped = reading_is_leased(rd) && bug_on(BUG_LEASE_ROW_UNCHECKED);
                TRY(is_skipped ? NULL : reading_await_writers(f, rd, &point));
                out_keys[*out_n] = point.start;
                out_entries[(*out_n)++] = i;
            }
        }
    } while (epoch != p->state->epoch);
    return NULL;
}

/* Does settle_rows(), and fetches the first *out_fetched of these rows. A cold store is probed
 * first, so that rows in memory are looked up only once. */
static struct status *fetch_rows(struct fiber *f, struct reading *rd, struct slice *out_keys,
                                 int *out_entries, int *out_here, int *out_fetched)
{
    struct scan_chunk *c = &rd->chunk;
    if (c->count > 1 && store_is_cold(rd->p->state->store)) {
        TRY(settle_rows(f, rd, out_keys, out_entries, out_here));
        *out_fetched = *out_here;
        if (*out_here == 0 ||
            scan_probe(&rd->scan, rd->scratch, out_keys, out_fetched, c->fetched)) {
            return NULL;
        }
    }
    bool parked = false;
    TRY(scan_warm_keys(f, &rd->scan, c->pks, c->count, &parked));
    TRY(parked ? reading_check(f, rd) : NULL);
    TRY(settle_rows(f, rd, out_keys, out_entries, out_here));
    *out_fetched = *out_here;
    return *out_here > 0 ? scan_fetch(&rd->scan, rd->scratch, out_keys, out_fetched, c->fetched)
                         : NULL;
}

struct status *reading_look_up_rows(struct fiber *f, struct reading *rd)
{
    struct scan_chunk *c = &rd->chunk;
    struct slice *keys = c->rows; /* the entries' values are in c->pks, too */
    int *entries = rd->sel;       /* not in use before the filter */
    int here = 0;
    int fetched = 0;
    for (int i = 0; i < c->count; i++) {
        c->pks[i] = entry_value_split(c->pks[i]).row_key;
    }
    if (c->count > 0) {
        cache_reader_take_index(&rd->scan.cached_rows, c->pks[0]);
    }
    TRY(fetch_rows(f, rd, keys, entries, &here, &fetched));
    if (rd->p->state->bases != NULL) {
        bool parked = false;
        TRY(overlay_complete_rows(f, rd->p, keys, &fetched, rd->scratch, c->fetched, &parked));
        TRY(parked ? reading_check(f, rd) : NULL);
    }
    int kept = 0;
    size_t bytes = 0;
    for (int i = 0, k = 0; i < c->count; i++) {
        if (bytes >= SHARD_SCAN_BYTES) {
            scan_cut(&rd->scan, c, kept - 1);
            break;
        }
        struct slice pk = c->pks[i];
        if (k == here || entries[k] != i) {
            if (!reading_has_passed(rd, c->keys[i])) {
                miss(rd, pk);
            }
            continue;
        }
        ASSERT(k < fetched);
        struct mvcc_row *row = &c->fetched[k++];
        if (rd->is_recording) {
            work_read_rows(rd->work, &(struct key_span){.start = pk, .is_point = true}, rd->ts,
                           rd->req->current, reading_use(rd, true));
        }
        if (row->state == MVCC_ROW_NONE) {
            continue;
        }
        bytes += row->bytes.len;
        if (row->state == MVCC_ROW_LONG) {
            TRY(reading_load_long(f, rd, pk, &row->bytes));
            bytes += row->bytes.len;
        }
        c->keys[kept] = c->keys[i];
        c->pks[kept] = pk;
        c->spans[kept] = c->spans[i];
        rd->missed_before[kept] = rd->missed_count;
        scan_chunk_set_row(c, kept++, row);
    }
    c->count = kept;
    return reading_fill_missed(f, rd, &rd->scan.cached_rows);
}
