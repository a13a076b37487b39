/*
 * See base/store/warm.h. The store goes through the need up to three times, in the modes of disk_read.h:
 *
 *   DISK_PROBE      on the loop. If every block is in memory, the fiber does not park.
 *   DISK_PREFETCH   on a thread. It starts the first missing read of each key and level.
 *   DISK_WAIT       on that thread. It waits for these, and for the reads that depend on them.
 *
 * The thread fills only the page cache. Blocks that it allocated would lie in its own heap, where the
 * loop could not reuse their memory.
 */
#include "base/store/warm.h"

#include "base/fiber.h"
#include "files/disk_read.h"
#include "loop/aside.h"
#include "store_internal.h"

#include <stdlib.h>
#include <string.h>

#define RANDOM_PARK_NS UINT64_C(2000000)

static bool is_warming_off, are_shortcuts_off;

static bool is_switched_off(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && strcmp(value, "off") == 0;
}

__attribute__((constructor)) static void read_switches(void)
{
    is_warming_off = is_switched_off("SHERD_WARMING");
    are_shortcuts_off = is_switched_off("SHERD_LOOKUP_SHORTCUTS");
}

bool store_has_lookup_shortcuts(void)
{
    return !are_shortcuts_off;
}

bool store_is_cold(const struct store *s)
{
    return s->warms_at_random || (s->ops->warm != NULL && !is_warming_off && disk_is_read());
}

void store_warm_at_random(struct store *s)
{
    s->warms_at_random = true;
}

struct warm_job {
    struct store *store;
    const struct store_need *need;
};

static void wait_for_disk(void *arg)
{
    const struct warm_job *job = arg;
    if (job->need->key_count > 1 || job->need->range_count > 0) {
        job->store->ops->warm(job->store, job->need, DISK_PREFETCH);
    }
    job->store->ops->warm(job->store, job->need, DISK_WAIT);
}

static bool is_in_memory(struct store *s, const struct store_need *need)
{
    disk_reader = (struct disk_reader){.mode = DISK_PROBE};
    s->ops->warm(s, need, DISK_PROBE);
    disk_reader.mode = DISK_WAIT;
    return !disk_reader.was_refused;
}

struct status *store_warm(struct fiber *f, struct store *s, const struct store_need *need,
                          bool *io_parked)
{
    if (need->key_count + need->range_count == 0) {
        return NULL;
    }
    if (s->warms_at_random) {
        uint64_t ns = loop_random_below(fiber_loop(f), 2 * RANDOM_PARK_NS);
        *io_parked |= ns < RANDOM_PARK_NS;
        return ns < RANDOM_PARK_NS ? fiber_sleep(f, ns) : NULL;
    }
    /* A probe for a bulk walk would read and decode each block once more on the loop. */
    if (!store_is_cold(s) || (!need->is_bulk && is_in_memory(s, need))) {
        return NULL;
    }
    *io_parked = true;
    aside_wait_for_disk(f, wait_for_disk, &(struct warm_job){s, need});
    return fiber_check(f);
}
