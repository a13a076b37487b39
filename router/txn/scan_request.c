/* The request for the next page of a scan's part. */
#include "scan_impl.h"

#include "base/buggify.h"
#include "base/cpu.h"
#include "cache_use.h"
#include "reads/historical.h"

#define FRAGMENT_BYTES_USUAL 512
#define LARGE_PAGE_VALUES 49152 /* after the first, or where the request itself is large */
#define LARGE_REQUEST_BYTES 4096

/* Whether one shard has all keys that begin with the prefix. */
static bool is_undivided(const struct scan *sc, struct slice prefix)
{
    const struct shard_info *s = shard_map_find(sc->t->router->meta, prefix);
    return s != NULL && (s->end.len <= prefix.len || !slice_has_prefix(s->end, prefix));
}

bool scan_has_rows_at_hand(const struct scan *sc)
{
    const struct fragment *fr = &sc->fr;
    uint8_t table[sizeof(fr->table_id)];
    set_u32(table, fr->table_id);
    if (fr->row_place != ROWS_IN_BUCKET) {
        return fr->row_place == ROWS_UNDER_TABLE &&
               is_undivided(sc, slice_make(table, sizeof(table)));
    }
    bool has = true;
    for (int i = 0; has && i < fr->nspans && !bug_on(BUG_MISSED_UNORDERED); i++) {
        has = is_undivided(sc, slice_make(fr->spans[i].start.data, KEY_BUCKET_END));
    }
    return has;
}

bool scan_gives_rows(const struct scan *sc)
{
    return sc->fr.nsort == 0 && sc->fr.naggs == 0 && sc->fr.ngroups == 0;
}

bool scan_has_replica_here(const struct router *r, const struct shard_info *s)
{
    bool is_here = false;
    for (size_t i = 0; s != NULL && i < s->replica_count; i++) {
        is_here |= s->replicas[i].node_id == r->node_id;
    }
    return is_here;
}

bool scan_needs_past_check(const struct scan *sc)
{
    return historical_is_unchecked(sc->t) && !sc->is_latest && !sc->t->used_latest;
}

bool scan_error_tells_of_rows(const struct status *st)
{
    return st->code == STATUS_INVALID || st->code == STATUS_CONSTRAINT ||
           st->code == STATUS_LIMIT || st->code == STATUS_UNSUPPORTED;
}

/* What of the fragment is for this part and page: of very many spans only the next ones travel. */
void scan_fill_fragment(struct scan *sc, struct scan_part *p, struct buf *out,
                        Sherd__V1__ReadRequest *q)
{
    struct fragment fr = sc->fr;
    uint32_t first = sc->fr.is_reverse ? 0 : p->resume_span;
    fr.schema_version = txn_request_version(sc->t, fr.table_id, fr.schema_version);
    fr.spans = p->spans + first;
    fr.nspans = p->nspans - (int)first;
    if (fr.nspans > SPANS_A_PAGE && !sc->fr.is_reverse && scan_gives_rows(sc)) {
        fr.nspans = SPANS_A_PAGE;
    }
    p->sent = fr.nspans;
    if (fr.limit >= 0 && fr.nsort == 0) {
        fr.limit = sc->rows_left;
    }
    if (sc->skip > 0) {
        fr.is_lookup = fr.is_keys_only = fr.with_key = false;
        fr.entry = NULL;
        fr.ncolumns = fr.nprojections = 0;
    }
    buf_reserve(out, FRAGMENT_BYTES_USUAL);
    fragment_encode(out, &fr);
    bool wants_many = p->is_started || out->len > LARGE_REQUEST_BYTES || sc->rows_left > BATCH_ROWS;
    if (wants_many && fr.lock == LOCK_NONE) {
        q->max_rows = (uint32_t)(BATCH_ROWS + LARGE_PAGE_VALUES / (sc->op.ncols + 2));
    }
    q->max_rows = sc->pace != 0 ? sc->pace : q->max_rows;
    q->max_bytes = sc->window.page_bytes;
    q->shard_id = p->shard_id;
    q->epoch = p->epoch;
    q->takes_snapshot = sc->takes_snapshot;
    if (sc->skip > 0) {
        q->max_rows = (uint32_t)(sc->skip < LARGE_PAGE_VALUES ? sc->skip : LARGE_PAGE_VALUES);
    }
    q->fragment.data = out->data;
    q->fragment.len = out->len;
    q->resume_key.data = p->resume_key.data;
    q->resume_key.len = p->resume_key.len;
    q->resume_span = p->resume_span - first;
}

void scan_fill_read(struct scan *sc, struct scan_part *p, struct buf *bytes,
                    Sherd__V1__ReadRequest *q)
{
    if (sc->is_latest) {
        q->ts = sc->t->options.as_of; /* With 0 the shard chooses it (R2). */
    } else {
        q->ts = sc->is_current ? sc->current_ts : sc->snapshot != 0 ? sc->snapshot : sc->t->start;
        q->current = sc->is_current;
        q->unrecorded = sc->is_unrecorded;
    }
    q->uses_cache = cache_use_is_on(sc->fr.cache_use) && sc->fr.lock == LOCK_NONE &&
                    !sc->fr.is_reverse && !sc->is_current;
    const struct txn_reading *reading = sc->t->options.reading;
    /* Pages that are read ahead would count toward a limit of rows read. */
    q->is_parallel = p->suits_parallel && sc->pace == 0 && sc->skip == 0 && reading != NULL &&
                     reading->allows_parallel && reading->most == 0;
    struct cpu_share share = fiber_share(fiber_current());
    q->tenant = share.key;
    q->cpu_weight = share.weight;
    scan_fill_fragment(sc, p, bytes, q);
    q->passes_commits = sc->fr.is_claimed && sc->fr.joins == NULL && sc->t->options.passes_commits;
    q->may_check_rows = sc->is_latest && sc->fr.is_lookup && sc->t->options.checks_rows;
    if (sc->t->options.may_follow && !sc->is_current) {
        q->unrecorded = true; /* By this a follower tells it from a present read. */
        q->takes_snapshot = q->may_check_rows = sc->is_latest; /* T8 */
    }
}

void scan_part_advance(const struct scan *sc, struct scan_part *p, const Sherd__V1__ReadReply *page)
{
    uint32_t first = sc->fr.is_reverse ? 0 : p->resume_span;
    buf_clear(&p->resume_key);
    p->suits_parallel = page->suits_parallel;
    if (page->more) {
        buf_put(&p->resume_key, page->resume_key.data, page->resume_key.len);
        p->resume_span = first + page->resume_span;
        return;
    }
    p->resume_span = first + (uint32_t)p->sent;
    p->is_done = (int)p->resume_span >= p->nspans || sc->is_refused ||
                 (scan_gives_rows(sc) && sc->rows_left == 0);
}
