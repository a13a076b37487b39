/* See catalog_lease.h. */
#include "catalog_lease.h"

#include "lock_queue.h"
#include "router/history.h"
#include "router_internal.h"
#include "table_users.h"

#include <assert.h>

#define LEASE_MS 2500

static_assert(LEASE_MS < ROUTER_SILENCE_MS * 9 / 10, "clocks may run at different rates");

uint64_t catalog_lease_gaps(const struct router *r)
{
    bool has_run_out = r->lease_until_ns != 0 && loop_clock_ns(r->loop) >= r->lease_until_ns;
    return r->lease_gaps + (has_run_out || r->config->quorum_reads);
}

void router_lease_granted(struct router *r, uint64_t sent_ns, uint64_t revision)
{
    r->lease_gaps = catalog_lease_gaps(r);
    r->lease_until_ns = sent_ns + ms_to_ns(LEASE_MS);
    r->lease_revision = revision;
}

bool catalog_lease_is_possible(const struct router *r)
{
    return version_has(meta_version(r->meta), FEATURE_LOCK_MODES);
}

bool catalog_lease_holds(const struct router *r)
{
    return !r->config->quorum_reads && loop_clock_ns(r->loop) < r->lease_until_ns &&
           meta_revision(r->meta) >= r->lease_revision && catalog_lease_is_possible(r);
}

struct status *catalog_lease_renew(struct fiber *f, struct router *r)
{
    bool holds = catalog_lease_holds(r) && !lock_queue_has_announcement(r);
    return holds ? NULL : meta_refresh(f, r->meta);
}
