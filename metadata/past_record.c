/* See past_record.h. */
#include "past_record.h"

#include "base/buggify.h"
#include "base/scoped.h"
#include "gc_holds.h"
#include "keys.h"

enum { KEY_HEAD = sizeof(META_PREFIX_PAST) - 1 + sizeof(uint64_t), VALUE_HEAD = 9 };
#define WAS_ABSENT 1U
#define NOT_STANDING 2U

void past_record_put(struct meta_batch *b, const struct past_record *r)
{
    SCOPED_BUF(key);
    SCOPED_BUF(value);
    /* Releases without a standing hold take any flag for WAS_ABSENT. */
    bool is_flagged = !r->is_standing && standing_hold(&b->work) != NO_HOLD;
    meta_key(&key, META_PREFIX_PAST, r->revision - 1, sizeof(r->revision));
    buf_put_slice(&key, r->key);
    buf_put_u64(&value, r->ts);
    buf_put_u8(&value,
               (uint8_t)((r->was_absent ? WAS_ABSENT : 0) | (is_flagged ? NOT_STANDING : 0)));
    buf_put_slice(&value, r->value);
    meta_batch_put(b, buf_slice(&key), buf_slice(&value));
}

struct past_walk {
    bool (*fn)(void *ctx, const struct past_record *r);
    void *ctx;
    bool is_whole;
};

static bool decode(void *ctx, struct omap_entry *e)
{
    struct past_walk *w = ctx;
    struct past_record r = {.key = slice_str(""), .value = slice_str(""), .entry = e};
    if (!meta_key_has(omap_entry_key(e), META_PREFIX_PAST)) {
        return false;
    }
    if (e->key_len > KEY_HEAD && e->value_len >= VALUE_HEAD) {
        const uint8_t *head = omap_entry_value(e).data;
        r.key = slice_make(e->bytes + KEY_HEAD, e->key_len - KEY_HEAD);
        r.value = slice_make(head + VALUE_HEAD, e->value_len - VALUE_HEAD);
        r.ts = get_u64(head);
        r.revision = get_u64(r.key.data - sizeof(uint64_t)) + 1;
        r.was_absent = (head[VALUE_HEAD - 1] & WAS_ABSENT) != 0;
        r.is_standing = (head[VALUE_HEAD - 1] & NOT_STANDING) == 0;
    } else {
        w->is_whole = false;
    }
    return w->fn(w->ctx, &r);
}

bool past_each(const struct omap *map, uint64_t after_revision,
               bool (*fn)(void *ctx, const struct past_record *r), void *ctx)
{
    SCOPED_BUF(start);
    struct past_walk w = {fn, ctx, true};
    struct omap copy;
    meta_key(&start, META_PREFIX_PAST, after_revision, sizeof(after_revision));
    omap_copy(&copy, map);
    omap_scan(&copy, buf_slice(&start), decode, &w);
    omap_deinit(&copy);
    return w.is_whole;
}

struct status *past_damaged(void)
{
    return status_new(CORRUPT, "the catalog history is damaged");
}

/* ---- the metadata at a moment ---- */

struct past_undoing {
    struct past_state *state;
    struct past_moment moment;
};

/* The first change that the moment does not include has the key's value at the moment. */
static bool undo(void *ctx, const struct past_record *r)
{
    const struct past_undoing *x = ctx;
    if (past_moment_has(x->moment, r->ts, r->revision) ||
        omap_get(&x->state->undone, r->key) != NULL ||
        (bug_on(BUG_STANDBY_LATE_SEQUENCE) && meta_key_has(r->key, META_PREFIX_SEQSTATE))) {
        return true;
    }
    omap_put(&x->state->undone, r->key, slice_str(""), 0);
    if (r->was_absent) {
        omap_delete(&x->state->then, r->key);
    } else {
        omap_put(&x->state->then, r->key, r->value, r->revision);
    }
    return true;
}

struct status *past_state_init(struct past_state *s, const struct omap *map, struct past_moment m,
                               uint64_t after_revision)
{
    omap_copy(&s->then, map);
    omap_init(&s->undone);
    return past_each(map, after_revision, undo, &(struct past_undoing){s, m}) ? NULL
                                                                              : past_damaged();
}

void past_state_deinit(struct past_state *s)
{
    omap_deinit(&s->then);
    omap_deinit(&s->undone);
}

struct slice past_owner_key(struct slice key, struct buf *scratch)
{
    uint64_t id = meta_key_id(key, META_PREFIX_SEQSTATE);
    if (id == 0) {
        return key;
    }
    buf_clear(scratch);
    meta_key(scratch, META_PREFIX_SEQ, id, sizeof(id));
    return buf_slice(scratch);
}
