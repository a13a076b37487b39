/* See undone_reads.h. */
#include "undone_reads.h"

#include "base/scoped.h"
#include "piece.h"

static void record(struct work *w, struct key_span span, uint64_t from)
{
    static const struct work_columns no_columns = {}; /* R5 */
    work_read_rows(w, &span, from, false, (struct work_reading){.columns = &no_columns});
}

/* An update or a delete has read its row before, and a private key cannot be taken. */
static bool has_found_out(const struct lock_hold *h, uint64_t to_seq)
{
    if (!h->is_judged) {
        return false;
    }
    return h->newest_live ? h->since[LOCK_KEY_SHARE] > to_seq
                          : h->since[LOCK_UPDATE] > to_seq && h->is_write && !h->is_private;
}

/* Of intents and claims (section 12), only the spans around the keys are known. */
static void record_hull(struct work *w, const struct hull *hull)
{
    SCOPED_BUF(start);
    SCOPED_BUF(end);
    for (size_t i = 0; i < hull->count; i++) {
        hull_bounds(hull, i, &start, &end);
        record(w, (struct key_span){.start = buf_slice(&start), .end = buf_slice(&end)}, w->start);
    }
}

void undone_reads_record(struct work *w, uint64_t to_seq)
{
    if (w->isolation != SHERD__V1__ISOLATION__SERIALIZABLE || w->start == 0) {
        return;
    }
    struct lock_owner *o = &w->owner;
    for (struct list *it = lock_changed_since(o, to_seq); it != &o->holds; it = it->next) {
        const struct lock_hold *h = LIST_ITEM(it, struct lock_hold, of_owner);
        if (has_found_out(h, to_seq)) {
            record(w, (struct key_span){.start = h->lock->node.key, .is_point = true},
                   h->newest_ts > w->start ? h->newest_ts : w->start);
        }
    }
    const struct large *l = w->pieces != nullptr ? large_of(w->pieces) : nullptr;
    if (l != nullptr && l->written_seq > to_seq) {
        record_hull(w, &l->pieces.hull);
    }
    if (l != nullptr && l->claims[LOCK_KEY_SHARE].since > to_seq) {
        record_hull(w, &l->claims[LOCK_KEY_SHARE].hull);
    }
}
