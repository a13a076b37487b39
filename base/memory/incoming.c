/* See base/memory/incoming.h. Threads that ask at the same moment may each pass a share by one message. */
#include "base/memory/incoming.h"

#include "account_internal.h"
#include "base/loop/system_clock.h"
#include "base/mem.h"

#include <stdatomic.h>

enum { CROWDED_EIGHTHS = 1, LARGE_EIGHTHS = 2, MEDIUM_EIGHTHS = 3 };

enum {
    REFUSAL_MS = 2000
}; /* Within this time, every receiver has asked whether the node is crowded. */

static _Atomic size_t claimed;
static _Atomic uint64_t refused_ms;

static bool others_hold(const struct incoming_claim *c, size_t eighths)
{
    size_t limit = mem_limit();
    return limit != 0 && claimed - c->bytes >= limit / 8 * eighths;
}

bool incoming_admits(const struct incoming_claim *c, size_t bytes)
{
    static const struct account of_process; /* It has no limit of its own. */
    bool admits = bytes <= INCOMING_SMALL ||
                  (!others_hold(c, bytes <= ACCOUNT_SMALL ? MEDIUM_EIGHTHS : LARGE_EIGHTHS) &&
                   !status_consume(account_check(&of_process, bytes)));
    if (!admits) {
        refused_ms = monotonic_ms();
    }
    return admits;
}

bool incoming_is_crowded(const struct incoming_claim *c)
{
    return others_hold(c, CROWDED_EIGHTHS) ||
           (others_hold(&(struct incoming_claim){0}, CROWDED_EIGHTHS) &&
            monotonic_ms() < refused_ms + REFUSAL_MS);
}

struct status *incoming_refusal(size_t bytes)
{
    struct status *st =
        status_sql(LIMIT, "53200", "out of memory for a message of %zu bytes", bytes);
    st = status_detail(
        st, "This node may use %zu MB. It uses %zu MB, of which %zu MB hold incoming messages.",
        mem_limit() >> 20, mem_used() >> 20, claimed >> 20);
    return status_hint(st,
                       "Try again, send fewer large messages at a time, or raise node.memory_mb.");
}

void incoming_recount(struct incoming_claim *c, size_t bytes)
{
    claimed += bytes - c->bytes; /* It wraps round for what is given back. */
    c->bytes = bytes;
}
