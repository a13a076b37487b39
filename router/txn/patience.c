/* See patience.h. */
#include "patience.h"

#include "lesson_store.h"
#include "txn_internal.h"

enum {
    AT_ONCE_MS = 250,        /* after an expiry */
    IMPATIENT_MS = 60000,    /* after the first harmless one */
    EXPIRIES_MAX = 3,        /* Each divides the patience by four. */
    EXPIRIES_ELSEWHERE = 1,  /* at most so many of other tables count */
    UNSURE_MAX_MS = 4000,    /* for a busy transaction that may never write */
    DOUBTFUL_GATE_SHARE = 4, /* Such a gate may hold up unrelated work, so it gets less. */
    ASK_AGAIN_MS = 1000,
};

static uint32_t smaller(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

static uint32_t ms_since(const struct txn *t, uint64_t ns)
{
    uint64_t now = loop_now_ns(t->router->loop);
    uint64_t ms = now > ns ? (now - ns) / ms_to_ns(1) : 0;
    return ms < UINT32_MAX / 2 ? (uint32_t)ms : UINT32_MAX / 2;
}

/* The counts, emptied if they are too old or of another table. */
static struct expiries *current(const struct txn *t, struct expiries *e, uint32_t id)
{
    if (e->id != id || e->blocked + e->idle == 0 || ms_since(t, e->since_ns) > IMPATIENT_MS) {
        *e = (struct expiries){.since_ns = loop_now_ns(t->router->loop), .id = id};
    }
    return e;
}

static void count_in(const struct txn *t, struct expiry_counts *m, bool was_blocked)
{
    uint32_t id = t->patience.expired_id;
    struct expiries *both[] = {current(t, &m->all, 0),
                               current(t, &m->by_id[id % IMPATIENCE_SLOTS], id)};
    for (int i = 0; i < 2; i++) {
        uint8_t *count = was_blocked ? &both[i]->blocked : &both[i]->idle;
        *count = (uint8_t)smaller(*count + 1U, EXPIRIES_MAX);
    }
}

static void count_harmless(const struct txn *t, bool was_blocked)
{
    struct impatience *m = &lesson_store_of(t->router)->impatience;
    count_in(t, &m->doubtful, was_blocked);
    if (t->patience.has_lost_needed) {
        count_in(t, &m->needed, was_blocked);
    }
}

static uint32_t usual_patience(const struct txn *t, uint32_t id, bool is_sure,
                               bool is_doubtful_gate)
{
    struct impatience *both = &lesson_store_of(t->router)->impatience;
    struct expiry_counts *m = is_doubtful_gate ? &both->doubtful : &both->needed;
    const struct expiries *all = current(t, &m->all, 0);
    const struct expiries *own = current(t, &m->by_id[id % IMPATIENCE_SLOTS], id);
    uint32_t elsewhere = smaller(all->blocked + (is_sure ? 0U : all->idle),
                                 is_doubtful_gate ? EXPIRIES_MAX : EXPIRIES_ELSEWHERE);
    uint32_t here = smaller(own->blocked + (is_sure ? 0U : own->idle), EXPIRIES_MAX);
    return (uint32_t)PATIENCE_MS >> 2 * (here > elsewhere ? here : elsewhere);
}

void patience_resume(struct txn *t)
{
    struct patience *p = &t->patience;
    if (p->expired_ns != 0 && ms_since(t, p->expired_ns) < AT_ONCE_MS) {
        p->was_blocked = true;
        count_harmless(t, true);
    } else if (p->silent_since_ns != 0) {
        uint32_t silence = ms_since(t, p->silent_since_ns);
        p->longest_silence_ms = silence > p->longest_silence_ms ? silence : p->longest_silence_ms;
    }
    p->silent_since_ns = p->expired_ns = 0;
}

uint32_t patience_end(struct txn *t)
{
    struct patience *p = &t->patience;
    patience_resume(t);
    if (t->written_count == 0) {
        if (p->expired_id != 0 && !p->was_blocked) {
            count_harmless(t, false);
        }
        return 0;
    }
    if (p->was_rushed && t->state != TXN_COMMITTED) {
        lesson_store_of(t->router)->impatience = (struct impatience){0};
        p->was_blocked = false;
        return PATIENCE_MS;
    }
    return p->longest_silence_ms > PATIENCE_MS / 2 ? 2 * p->longest_silence_ms : 0;
}

uint32_t patience_left(struct txn *t, const Sherd__V1__CoordinatorQuery *q)
{
    struct patience *p = &t->patience;
    bool is_gate = q->awaited == SHERD__V1__AWAITED__AWAITED_GATE;
    bool is_doubtful_gate = is_gate && !p->has_lasting_gate;
    bool is_sure = !is_doubtful_gate && (p->will_write || t->written_count > 0);
    uint32_t most = is_doubtful_gate ? PATIENCE_MS : is_sure ? PATIENCE_MAX_MS : UNSURE_MAX_MS;
    uint32_t patience = p->asked_ms != 0 && !is_doubtful_gate
                            ? p->asked_ms
                            : usual_patience(t, q->awaited_id, is_sure, is_doubtful_gate);
    uint32_t allowed = is_doubtful_gate ? patience / DOUBTFUL_GATE_SHARE : patience;
    bool is_silent = p->silent_since_ns != 0 && t->state != TXN_COMMITTING;
    uint32_t silence = is_silent ? smaller(ms_since(t, p->silent_since_ns), q->awaited_ms) : 0;
    bool is_lost = is_gate ? p->has_lost_gate : p->has_lost_rows && p->expired_ns != 0;
    if (q->awaited == SHERD__V1__AWAITED__AWAITED_RESERVATION && q->awaited_ms > p->awaited_ms) {
        p->awaited_ms = q->awaited_ms;
    }
    if (silence < allowed && q->awaited_ms < most && !is_lost) {
        return smaller(smaller(allowed - silence, most - q->awaited_ms), ASK_AGAIN_MS);
    }
    if (is_silent) {
        p->expired_ns = loop_now_ns(t->router->loop);
        p->expired_id = q->awaited_id;
    }
    p->has_lost_gate |= is_gate;
    p->has_lost_rows |= !is_gate;
    p->has_lost_needed |= !is_doubtful_gate;
    p->was_rushed |= !is_gate && patience < PATIENCE_MS;
    return 0;
}
