/* See sequence_blocks.h. */
#include "sequence_blocks.h"

#include "base/mem.h"
#include "base/scoped.h"
#include "router_shared.h"

#define BLOCK_MAX 512
#define BLOCK_QUICK_MS 200

struct shared_sequence {
    uint64_t id;
    UT_hash_handle hh; /* under the lock of struct router_shared */
    uint32_t size;     /* of the last block; on loop 0 only */

    pthread_mutex_t lock; /* guards what follows; no other lock is taken under it */
    int64_t next, increment;
    uint32_t left;
    uint64_t fetched_ns;
    uint64_t ticket;   /* of the request that got the block */
    uint64_t revision; /* of the descriptor: ALTER SEQUENCE makes a block void */
};

static struct shared_sequence *shared_of(struct router_shared *all, uint64_t id)
{
    struct shared_sequence *s = NULL;
    pthread_mutex_lock(&all->lock);
    HASH_FIND(hh, all->sequences, &id, sizeof(id), s);
    if (s == NULL) {
        s = MEM_NEW(struct shared_sequence);
        s->id = id;
        s->size = 1;
        pthread_mutex_init(&s->lock, NULL);
        HASH_ADD(hh, all->sequences, id, sizeof(s->id), s);
    }
    pthread_mutex_unlock(&all->lock);
    return s;
}

struct sequence_block *sequence_block_of(struct router *r, uint64_t id)
{
    struct sequence_block *b = NULL;
    HASH_FIND(hh, r->sequences, &id, sizeof(id), b);
    if (b == NULL) {
        b = MEM_NEW(struct sequence_block);
        b->id = id;
        b->shared = shared_of(r->shared, id);
        fmutex_init(&b->fetching);
        HASH_ADD(hh, r->sequences, id, sizeof(b->id), b);
    }
    return b;
}

void sequence_blocks_free(struct router *r)
{
    struct sequence_block *b = r->sequences;
    HASH_CLEAR(hh, r->sequences);
    while (b != NULL) {
        struct sequence_block *next = b->hh.next;
        mem_free(b);
        b = next;
    }
    if (!router_is_first(r)) {
        return;
    }
    struct shared_sequence *s = r->shared->sequences;
    HASH_CLEAR(hh, r->shared->sequences);
    while (s != NULL) {
        struct shared_sequence *next = s->hh.next;
        pthread_mutex_destroy(&s->lock);
        mem_free(s);
        s = next;
    }
}

static bool is_leased(const struct shared_sequence *s, uint64_t now_ns)
{
    return now_ns < s->fetched_ns + ms_to_ns(META_SEQUENCE_LEASE_MS);
}

static struct sequence_rest rest_of(const struct shared_sequence *s, uint64_t now_ns)
{
    if (s->left == 0) {
        return (struct sequence_rest){0};
    }
    /* The first value of a block is always used. */
    return (struct sequence_rest){
        .count = s->left,
        .after = s->next - s->increment,
        .last = (int64_t)((uint64_t)s->next + (uint64_t)s->increment * (s->left - 1)),
        .ticket = s->ticket,
        .is_leased = is_leased(s, now_ns)};
}

struct sequence_rest sequence_block_rest(struct router *r, struct sequence_block *b)
{
    uint64_t now = loop_clock_ns(r->loop);
    pthread_mutex_lock(&b->shared->lock);
    struct sequence_rest rest = rest_of(b->shared, now);
    pthread_mutex_unlock(&b->shared->lock);
    return rest;
}

void sequence_rest_offer(const struct sequence_rest *rest, Sherd__V1__MetaSequenceRequest *q)
{
    q->rest_ticket = rest->ticket;
    q->rest_after = rest->after;
    q->rest_last = rest->last;
}

void sequence_block_check(struct sequence_block *b, const struct catalog *c)
{
    SCOPED_BUF(key);
    meta_key(&key, "seq/", b->id, 8);
    uint64_t revision = catalog_mod_revision(c, buf_slice(&key));
    if (revision <= b->revision) {
        return;
    }
    b->revision = revision;
    struct shared_sequence *s = b->shared;
    pthread_mutex_lock(&s->lock);
    if (revision > s->revision) {
        s->revision = revision;
        s->left = 0;
    }
    pthread_mutex_unlock(&s->lock);
}

void sequence_block_drop(struct sequence_block *b)
{
    pthread_mutex_lock(&b->shared->lock);
    b->shared->left = 0;
    pthread_mutex_unlock(&b->shared->lock);
}

/* ---- drawing ---- */

struct draw {
    const Sherd__V1__SequenceDesc *desc;
    uint64_t since_ns; /* when nextval() was called */
    int64_t value;
    bool is_done;
};

/* With the lock held. A block serves the calls that began while its lease ran, or before. */
static void take_locked(struct shared_sequence *s, struct draw *x)
{
    x->is_done = s->left > 0 && is_leased(s, x->since_ns);
    if (x->is_done) {
        x->value = s->next;
        if (--s->left > 0) {
            s->next += s->increment;
        }
    }
}

static bool take(struct shared_sequence *s, struct draw *x)
{
    pthread_mutex_lock(&s->lock);
    take_locked(s, x);
    pthread_mutex_unlock(&s->lock);
    return x->is_done;
}

/* Fetches a block and takes its first value, unless the sequence is altered meanwhile. */
static struct status *fetch(struct fiber *f, struct router *r, struct shared_sequence *s,
                            struct draw *x)
{
    const Sherd__V1__SequenceDesc *d = x->desc;
    uint64_t now = loop_clock_ns(r->loop); /* before the request: the lease begins */
    Sherd__V1__MetaSequenceRequest q = SHERD__V1__META_SEQUENCE_REQUEST__INIT;
    q.sequence_id = d->id;
    q.ticket = loop_random(r->loop);

    pthread_mutex_lock(&s->lock);
    bool is_quick = s->fetched_ns != 0 && now - s->fetched_ns < ms_to_ns(BLOCK_QUICK_MS);
    struct sequence_rest rest = rest_of(s, now);
    uint64_t revision = s->revision;
    s->left = 0;
    s->ticket = q.ticket;
    pthread_mutex_unlock(&s->lock);

    uint32_t larger = s->size < BLOCK_MAX ? s->size * 2 : BLOCK_MAX;
    q.count = s->size = is_quick ? larger : 1;
    sequence_rest_offer(&rest, &q);
    int64_t first = 0, increment = 0;
    uint32_t count = 0;
    TRY(meta_sequence(f, r->meta, &q, &first, &increment, &count));

    pthread_mutex_lock(&s->lock);
    bool is_current = s->revision == revision; /* Otherwise they may be from before a restart. */
    if (is_current && count > 0) {
        s->next = first;
        s->increment = increment;
        s->left = count;
        s->fetched_ns = now;
        take_locked(s, x);
    }
    pthread_mutex_unlock(&s->lock);
    if (is_current && count == 0) {
        return status_sql(LIMIT, "2200H", "nextval: reached %s value of sequence \"%s\" (%lld)",
                          d->increment > 0 ? "maximum" : "minimum", d->name,
                          (long long)(d->increment > 0 ? d->max : d->min));
    }
    return NULL;
}

/* One fetches, and the others wait for its block. */
static struct status *draw_on_first(struct fiber *f, struct router *r, void *arg)
{
    struct draw *x = arg;
    struct sequence_block *b = sequence_block_of(r, x->desc->id);
    TRY(fmutex_lock(f, &b->fetching));
    struct status *st = NULL;
    while (st == NULL && !x->is_done && !take(b->shared, x)) {
        st = fetch(f, r, b->shared, x);
    }
    fmutex_unlock(&b->fetching);
    return st;
}

struct status *sequence_block_draw(struct fiber *f, struct router *r, struct sequence_block *b,
                                   const Sherd__V1__SequenceDesc *d, int64_t *out)
{
    struct draw x = {.desc = d, .since_ns = loop_clock_ns(r->loop)};
    if (!take(b->shared, &x)) {
        TRY(router_call(f, r, 0, draw_on_first, &x));
    }
    *out = x.value;
    return NULL;
}
