/* See sequence_order.h. */
#include "sequence_order.h"

#include "base/buggify.h"
#include "base/loop/lease_guard.h"

enum {
    SHARED_MS = 10000,       /* A node is alone again when no other one has asked for this long. */
    SEQUENCES_MAX = 1 << 16, /* Dropped ones count too. Forgetting one only costs a recall. */
};

struct sequence_users {
    uint64_t term;
    uint64_t granted_ns; /* of the last exclusive block, or later */
    uint64_t last_node, last_ns;
    uint64_t sealed_ticket;
    bool has_got_several; /* values, in that request */
    uint64_t shared_until_ns;
    uint64_t sharing; /* A random name for the time since the last exclusive block; or 0. */
};

static struct sequence_users users_of(const struct meta_server *s, struct slice key,
                                      uint64_t given_ns)
{
    struct sequence_users x = {0};
    const struct omap_entry *e = omap_get(&s->sequence_users, key);
    if (e != NULL) {
        memcpy(&x, omap_entry_value(e).data, sizeof(x));
    }
    if (e == NULL || x.term != s->term) {
        x = (struct sequence_users){.term = s->term, .granted_ns = given_ns};
    }
    return x;
}

static void put_users(struct meta_server *s, struct slice key, const struct sequence_users *x)
{
    if (s->sequence_users.count >= SEQUENCES_MAX) {
        omap_clear(&s->sequence_users);
    }
    omap_put(&s->sequence_users, key, slice_make((const uint8_t *)x, sizeof(*x)), 0);
}

static uint64_t owner_of(struct meta_server *s, const struct sequence_users *x, uint64_t holder)
{
    uint64_t node = holder == 0 && x->has_got_several ? x->last_node : holder;
    return node != 0 && meta_node_alive(s, node) ? node : 0;
}

static struct sequence_grant decide(struct meta_server *s, struct sequence_users *x,
                                    const Sherd__V1__MetaSequenceRequest *r, bool needs_rest,
                                    uint64_t *io_holder)
{
    uint64_t now = loop_clock_ns(s->loop);
    uint64_t expires_ns = x->granted_ns + SEQUENCE_LEASE_NS;
    uint64_t rival = now < expires_ns && !bug_on(BUG_SEQUENCE_TWO_HOLDERS) ? *io_holder : 0;
    if (rival == 0 && needs_rest) {
        rival = owner_of(s, x, *io_holder);
        expires_ns = now + SEQUENCE_LEASE_NS;
    }
    if (x->last_node != 0 && x->last_node != r->ordered_for) {
        x->shared_until_ns = x->last_ns + ms_to_ns(SHARED_MS);
    }
    x->last_node = r->ordered_for;
    x->last_ns = now;
    bool is_recalled = r->recalled_in != 0 && r->recalled_in == x->sharing;
    if (rival != 0 && rival != r->ordered_for && !is_recalled) {
        x->shared_until_ns = now + ms_to_ns(SHARED_MS);
        x->sharing = x->sharing != 0 ? x->sharing : loop_random(s->loop) | 1U;
        return (struct sequence_grant){.rival = rival,
                                       .recall_ms =
                                           (uint32_t)((expires_ns - now) / ms_to_ns(1)) + 1,
                                       .sharing = x->sharing};
    }
    if (*io_holder != r->ordered_for && *io_holder != 0) {
        lease_guard_tell(s->loop, *io_holder, lease_of_sequence(r->sequence_id));
        *io_holder = 0;
    }
    bool is_shared = now < x->shared_until_ns;
    if (is_shared || !r->may_hold) {
        return (struct sequence_grant){.count = r->shared_count, .is_shared = is_shared};
    }
    if (r->count > 1) { /* The call that asks uses up a single value. */
        *io_holder = r->ordered_for;
        x->granted_ns = now;
        x->sharing = 0;
    }
    return (struct sequence_grant){.count = r->count, .is_exclusive = r->count > 1};
}

struct sequence_grant sequence_order_grant(struct meta_server *s,
                                           const Sherd__V1__MetaSequenceRequest *r,
                                           uint64_t given_ns, bool needs_rest, uint64_t *io_holder)
{
    if (r->ordered_for == 0) {
        return (struct sequence_grant){.count = r->count};
    }
    struct slice key = slice_make((const uint8_t *)&r->sequence_id, sizeof(r->sequence_id));
    struct sequence_users x = users_of(s, key, given_ns);
    struct sequence_grant grant = decide(s, &x, r, needs_rest, io_holder);
    x.has_got_several = grant.count > 1;
    put_users(s, key, &x);
    return grant;
}

uint64_t sequence_order_owner(struct meta_server *s, uint64_t sequence, uint64_t holder)
{
    struct sequence_users x =
        users_of(s, slice_make((const uint8_t *)&sequence, sizeof(sequence)), 0);
    return owner_of(s, &x, holder);
}

bool sequence_order_has_expired(const struct meta_server *s, uint64_t sequence, uint64_t given_ns)
{
    struct slice key = slice_make((const uint8_t *)&sequence, sizeof(sequence));
    return loop_clock_ns(s->loop) >= users_of(s, key, given_ns).granted_ns + SEQUENCE_LEASE_NS;
}

void sequence_order_seal(struct meta_server *s, uint64_t sequence, uint64_t ticket,
                         uint64_t given_ns)
{
    struct slice key = slice_make((const uint8_t *)&sequence, sizeof(sequence));
    struct sequence_users x = users_of(s, key, given_ns);
    x.sealed_ticket = ticket;
    put_users(s, key, &x);
}

bool sequence_order_is_sealed(const struct meta_server *s, uint64_t sequence, uint64_t ticket)
{
    struct slice key = slice_make((const uint8_t *)&sequence, sizeof(sequence));
    return users_of(s, key, 0).sealed_ticket == ticket;
}
