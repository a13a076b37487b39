/* See metadata/lead.h. */
#include "metadata/lead.h"

#include "api/pb.h"
#include "base/scoped.h"

/* A plan that is missing or damaged counts as empty. The scheduler then writes a new one. */
static Sherd__V1__LeadPlan read_plan(struct meta_client *c, struct arena *a)
{
    struct slice value;
    Sherd__V1__LeadPlan *plan = NULL;
    if (!meta_get(c, slice_str(META_KEY_LEAD), &value, NULL) ||
        status_consume(pb_unpack(&sherd__v1__lead_plan__descriptor, a, value, (void **)&plan))) {
        return (Sherd__V1__LeadPlan)SHERD__V1__LEAD_PLAN__INIT;
    }
    return *plan;
}

struct lead lead_of_database(struct meta_client *c, uint32_t database_id)
{
    SCOPED_ARENA(a);
    Sherd__V1__LeadPlan plan = read_plan(c, a);
    struct lead found = {.has_spilled = true};
    for (size_t i = 0; i < plan.n_leads; i++) {
        if (i == 0 || plan.leads[i]->database_id == database_id) {
            found = (struct lead){plan.leads[i]->node_id, plan.leads[i]->has_spilled != 0,
                                  plan.leads[0]->spared_node};
        }
    }
    return found;
}

uint64_t lead_shard_max_bytes(struct meta_client *c, uint32_t configured_mb)
{
    if (configured_mb != 0) {
        return (uint64_t)configured_mb << 20;
    }
    SCOPED_ARENA(a);
    return (uint64_t)(read_plan(c, a).splits_late ? SHARD_MAX_MB_LATE : SHARD_MAX_MB_DEFAULT) << 20;
}
