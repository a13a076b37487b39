/* See scale_cost.h. */
#include "scale_cost.h"

#include "store/store_internal.h"

uint64_t scale_prices[PRICE_COUNT] = {
#define X(constant, name, ns, per, text) ns,
    SCALE_PRICES(X)
#undef X
};

static const uint64_t ps_for_each_ns[PRICE_COUNT] = {
#define X(constant, name, ns, per, text) 1000 / (per),
    SCALE_PRICES(X)
#undef X
};

struct scale_delays scale_delays = {
#define X(name, ns, text) .name = (ns),
    SCALE_DELAYS(X)
#undef X
};

struct scale_counts scale_counts;

static volatile uint64_t blocks; /* the compiler does not see the calls that raise it */
static uint64_t settled_blocks;  /* those up to here have been charged, or do not count */
static uint64_t turn_ps;

#ifdef SHERD_COUNT_BLOCKS
/* The compiler calls this in every basic block. */
void __sanitizer_cov_trace_pc(void);
__attribute__((no_sanitize_coverage)) void __sanitizer_cov_trace_pc(void)
{
    blocks++;
}
#endif

void scale_turn_begin(void)
{
    settled_blocks = blocks;
    turn_ps = 0;
}

void scale_charge(enum scale_price price, uint64_t count)
{
    scale_counts.charged[price] += count;
    turn_ps += count * scale_prices[price] * ps_for_each_ns[price];
}

uint64_t scale_turn_ns(void)
{
    scale_charge(PRICE_BLOCK, blocks - settled_blocks);
    settled_blocks = blocks;
    return turn_ps / 1000;
}

/* ---- stores ---- */

static const struct store_ops *plain; /* of the in-memory store */
static struct store_ops state_ops, log_ops;

static void charge_instead(uint64_t blocks_before, const struct store *s, enum scale_price price,
                           uint64_t count)
{
    settled_blocks += blocks - blocks_before;
    scale_charge(price, s->ops == &state_ops ? count : 0);
}

static struct status *metered_get(struct store *s, const struct store_snapshot *snapshot,
                                  struct slice key, struct buf *out, bool *out_found)
{
    uint64_t before = blocks;
    struct status *st = plain->get(s, snapshot, key, out, out_found);
    charge_instead(before, s, PRICE_GET, 1);
    return st;
}

static struct store_batch *metered_batch_create(struct store *s)
{
    struct store_batch *b = plain->batch_create(s);
    b->ops = s->ops;
    return b;
}

static struct status *metered_write(struct store *s, struct store_batch *b, bool sync)
{
    uint64_t before = blocks;
    struct status *st = plain->write(s, b, sync);
    charge_instead(before, s, PRICE_PUT, b->count);
    if (s->ops == &log_ops) {
        scale_charge(PRICE_BYTE, b->bytes);
        scale_counts.syncs += sync;
        scale_counts.logged_bytes += b->bytes;
    }
    return st;
}

/* An iterator is charged as one seek. Its moves cost their blocks. */
static struct store_iter *metered_iter_create(struct store *s,
                                              const struct store_snapshot *snapshot, bool is_bulk)
{
    uint64_t before = blocks;
    struct store_iter *it = plain->iter_create(s, snapshot, is_bulk);
    charge_instead(before, s, PRICE_GET, 1);
    return it;
}

/* The in-memory store walks the keys for this, where LevelDB looks at its list of files. */
static uint64_t metered_size(struct store *s, struct slice start, struct slice end, bool is_on_disk)
{
    uint64_t before = blocks, bytes = plain->approximate_size(s, start, end, is_on_disk);
    charge_instead(before, s, PRICE_GET, 1);
    return bytes;
}

static struct status *metered_flush(struct store *s)
{
    uint64_t before = blocks;
    struct status *st = plain->flush(s);
    charge_instead(before, s, PRICE_PUT, 0);
    return st;
}

void scale_meter_store(struct store *s, bool is_state)
{
    if (plain == NULL) {
        plain = s->ops;
        state_ops = *plain;
        state_ops.get = metered_get;
        state_ops.batch_create = metered_batch_create;
        state_ops.write = metered_write;
        state_ops.iter_create = metered_iter_create;
        state_ops.approximate_size = metered_size;
        state_ops.flush = metered_flush;
        log_ops = state_ops;
    }
    s->ops = is_state ? &state_ops : &log_ops;
}
