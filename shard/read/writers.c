/* What a read does about the pending writes in a span: it waits for them (R1), or leaves their keys out (R9). */
#include "reading.h"

#include "base/buggify.h"
#include "bounds.h"
#include "observe.h"
#include "participant/piece.h"

static bool may_pass_more(const struct reading *rd)
{
    return rd->req->passes_commits && rd->fr->lock_wait == LOCK_SKIP && !rd->is_recording &&
           !rd->uses_cache && rd->passed.count < SHARD_PASSED_KEYS && !part_has_large(rd->p);
}

/* No client can have been told of this commit, and no reader can have seen it. */
static bool is_unacknowledged(const struct lock_owner *o)
{
    const struct work *w = CONTAINER_OF(o, struct work, owner);
    return (w->state == WORK_IN_FLIGHT && w->attempt == 0 && !o->is_closing) ||
           bug_on(BUG_CLAIM_PASSES_PREPARED);
}

/* Returns a point whose end is the next possible key. */
static struct key_span copy_point(struct arena *a, struct slice key)
{
    uint8_t *bytes = arena_alloc(a, key.len + 1);
    *slice_copy(bytes, key) = 0;
    return (struct key_span){.start = slice_make(bytes, key.len),
                             .end = slice_make(bytes, key.len + 1),
                             .is_point = true};
}

static void pass(struct reading *rd, struct slice key)
{
    /* Records that are read ahead outlive this page, and the next one would not know of the key. */
    rd->scan.may_read_ahead = false;
    if (keymap_find(&rd->passed, key) == NULL) {
        struct keymap_node *node = ARENA_NEW(rd->arena, struct keymap_node);
        node->key = key;
        keymap_insert(&rd->passed, node);
    }
}

struct status *reading_await_writers(struct fiber *f, struct reading *rd,
                                     const struct key_span *span)
{
    if (reading_is_leased(rd)) {
        return rd->p->env->admit_span(rd->p->env->ctx, rd->fr->table_id, span);
    }
    const struct lock_owner *self = rd->work != NULL ? &rd->work->owner : NULL;
    struct key_span rest = *span;
    while (may_pass_more(rd)) {
        const struct lock_hold *h =
            lock_find_pending_write(&rd->p->locks, &rest, rd->ts, PENDING_READ, self);
        if (h == NULL) {
            break;
        }
        struct key_span point = copy_point(rd->arena, h->lock->node.key);
        if (is_unacknowledged(h->owner)) {
            pass(rd, point.start);
        } else {
            TRY(part_wait_pending(f, rd->p, &point, rd->ts, rd->work, PENDING_READ));
        }
        if (rest.is_point) {
            return NULL;
        }
        rest.start = point.end;
    }
    return part_wait_pending(f, rd->p, &rest, rd->ts, rd->work, PENDING_READ);
}

bool reading_has_passed(const struct reading *rd, struct slice key)
{
    return !keymap_is_empty(&rd->passed) && keymap_find(&rd->passed, key) != NULL &&
           !bug_on(BUG_CLAIM_KEEPS_PASSED);
}

void reading_observe(struct reading *rd, struct key_span span)
{
    uint64_t shard_id = rd->p->env->shard_id;
    const struct keymap_node *n = keymap_at_or_above(&rd->passed, span.start);
    for (; !span.is_point && n != NULL && (span.end.len == 0 || slice_cmp(n->key, span.end) < 0);
         n = keymap_next(n)) {
        shard_observer.read(shard_id, &(struct key_span){.start = span.start, .end = n->key},
                            rd->ts);
        span.start = copy_point(rd->arena, n->key).end;
    }
    if (!span.is_point || keymap_find(&rd->passed, span.start) == NULL) {
        shard_observer.read(shard_id, &span, rd->ts);
    }
}

void reading_drop_passed(struct reading *rd)
{
    if (keymap_is_empty(&rd->passed)) {
        return;
    }
    int kept = 0;
    for (int i = 0; i < rd->nsel; i++) {
        int at = rd->sel[i];
        if (!reading_has_passed(rd, rd->chunk.keys[at]) &&
            !reading_has_passed(rd, rd->chunk.pks[at])) {
            rd->sel[kept++] = at;
        }
    }
    rd->nsel = kept;
}
