/* See refill.h. */
#include "refill.h"

/* An earlier try may have written the same. */
static struct status *check_same(struct fiber *f, struct refill *w, const struct sorted *op,
                                 uint64_t now)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(end);
    Sherd__V1__ExportRange range = SHERD__V1__EXPORT_RANGE__INIT;
    Sherd__V1__ExportRequest q = SHERD__V1__EXPORT_REQUEST__INIT;
    Sherd__V1__ExportReply *page;
    struct row_version found;
    struct reader r;
    buf_put_slice(&end, op->key);
    buf_put_u8(&end, 0);
    range.start = pb_bytes(op->key);
    range.end = pb_bytes(buf_slice(&end));
    q.range = &range;
    q.from = q.to = now;
    q.with_base = true;
    TRY(export_page(f, w->router, &q, a, &page));
    reader_init(&r, page->versions.len > 0 ? pb_slice(page->versions) : slice_str(""));
    return row_version_read(&r, &found) && slice_eq(found.row, op->value)
               ? NULL
               : w->duplicate(w, op->value);
}

static struct status *write_keys(struct fiber *f, struct load_lane *lane, struct txn *txn,
                                 struct arena *a, const struct sorted *items, int n)
{
    struct refill *w = CONTAINER_OF(lane, struct refill_lane, lane)->owner;
    struct txn_write like = {.kind = SHERD__V1__OP_KIND__OP_PUT};
    struct txn_write_result result = {0};
    uint64_t now = 0;
    if (lane == &w->lanes[REFILL_DELETE].lane) {
        like.kind = SHERD__V1__OP_KIND__OP_DELETE;
    } else if (lane == &w->lanes[REFILL_ROW].lane && w->duplicate != NULL) {
        like = (struct txn_write){.kind = SHERD__V1__OP_KIND__OP_INSERT, .skip_conflict = true};
    }
    TRY(load_write(f, lane, txn, a, like, items, n, &result));
    TRY(result.nskipped > 0 ? meta_timestamp(f, w->router->meta, &now) : NULL);
    for (int i = 0; i < result.nskipped; i++) {
        TRY(check_same(f, w, &items[result.skipped[i]], now));
    }
    return NULL;
}

void refill_open(struct refill *w, struct router *r, uint32_t fence_id, uint64_t version,
                 const uint64_t *gentle_until_ns)
{
    *w = (struct refill){.router = r,
                         .load = load_create(&(struct load_options){
                             .router = r, .is_early = true, .gentle_until_ns = gentle_until_ns})};
    for (int kind = 0; kind < REFILL_KINDS; kind++) {
        w->lanes[kind].owner = w;
        w->lanes[kind].lane = (struct load_lane){.table_id = fence_id,
                                                 .schema_version = version,
                                                 .is_new = kind <= REFILL_ENTRY,
                                                 .write = write_keys};
        load_add_lane(w->load, &w->lanes[kind].lane);
    }
}

struct status *refill_close(struct fiber *f, struct refill *w, struct status *st)
{
    st = st != NULL ? st : load_finish(f, w->load);
    load_abandon(f, w->load);
    load_destroy(w->load);
    return st;
}
