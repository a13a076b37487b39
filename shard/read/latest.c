/* Whether a LATEST read may use H, or needs a timestamp from the oracle (R2, R3, R8). */
#include "reading.h"

#include "participant/piece.h"

static bool has_foreign_write_in_spans(const struct reading *rd)
{
    const struct lock_owner *self = rd->work != NULL ? &rd->work->owner : NULL;
    for (int i = 0; i < rd->fr->nspans; i++) {
        if (lock_has_foreign_write(&rd->p->locks, &rd->fr->spans[i], self)) {
            return true;
        }
    }
    return false;
}

static bool has_foreign_writes(const struct reading *rd)
{
    const struct lock_table *t = &rd->p->locks;
    if (reading_is_leased(rd)) { /* E8. An invalidation in the spans ends the read in this turn. */
        return rd->fr->is_lookup && rd->p->env->has_writers(rd->p->env->ctx, rd->fr->table_id);
    }
    if (piece_has_foreign(rd->p, rd->fr, rd->work)) {
        return true;
    }
    if (t->write_count == 0) {
        return false;
    }
    size_t own = rd->work != NULL ? rd->work->writes.count : 0;
    if (rd->fr->is_lookup) { /* the rows may be anywhere in the shard */
        return t->write_count > own;
    }
    return has_foreign_write_in_spans(rd);
}

/* H says nothing about the rows of a lookup that lie in another shard, and a later page may be the
 * first to meet one. */
static bool holds_all_rows(const struct reading *rd)
{
    uint8_t first[8] = {0}, beyond[4];
    set_u32(first, rd->fr->table_id);
    set_u32(beyond, rd->fr->table_id + 1);
    return !rd->fr->is_lookup ||
           state_holds_range(rd->p->state, slice_make(first, 8), slice_make(beyond, 4));
}

/* R2, R3: H is good only while no other transaction has a write lock in the span, prepared ones
 * included. */
struct status *reading_choose_ts(struct fiber *f, struct reading *rd, bool may_use_high)
{
    rd->is_latest = may_use_high && holds_all_rows(rd) && !has_foreign_writes(rd);
    if (rd->is_latest) {
        rd->ts = rd->p->high;
        return NULL;
    }
    TRY(rd->p->env->timestamp(f, rd->p->env->ctx, &rd->ts));
    part_raise_high(rd->p, rd->ts); /* what is read now is not read at less later */
    return NULL;
}

bool reading_may_try_high(const struct reading *rd)
{
    return rd->req->may_check_rows && rd->fr->is_lookup && rd->work == NULL &&
           (!holds_all_rows(rd) || has_foreign_writes(rd)) &&
           !piece_has_foreign(rd->p, rd->fr, NULL) && !has_foreign_write_in_spans(rd);
}
