/* See metadata/lead.h. */
#include "metadata/lead.h"

#include "api/pb.h"
#include "base/scoped.h"

/* A plan that is missing or damaged counts as empty. The scheduler then writes a new one. */
static Sherd__V1__LeadPlan read_plan(struct meta_client *c, const char *key, struct arena *a)
{
    struct slice value;
    Sherd__V1__LeadPlan *plan = NULL;
    if (!meta_get(c, slice_str(key), &value, NULL) ||
        status_consume(pb_unpack(&sherd__v1__lead_plan__descriptor, a, value, (void **)&plan))) {
        return (Sherd__V1__LeadPlan)SHERD__V1__LEAD_PLAN__INIT;
    }
    return *plan;
}

static struct lead find_lead(const Sherd__V1__LeadPlan *plan, uint32_t database_id)
{
    struct lead found = {.has_spilled = true};
    for (size_t i = 0; i < plan->n_leads; i++) {
        const Sherd__V1__LeadDesc *d = plan->leads[i];
        if (i == 0 || d->database_id == database_id) {
            found = (struct lead){d->node_id, d->has_spilled != 0, d->spreads_clients != 0,
                                  plan->leads[0]->spared_node};
        }
    }
    return found;
}

struct lead lead_of_database(struct meta_client *c, uint32_t database_id)
{
    SCOPED_ARENA(a);
    Sherd__V1__LeadPlan plan = read_plan(c, META_KEY_LEAD, a);
    return find_lead(&plan, database_id);
}

struct lead_plans lead_plans_read(struct meta_client *c, struct arena *a)
{
    return (struct lead_plans){read_plan(c, META_KEY_LEAD, a),
                               read_plan(c, META_KEY_CLIENT_NODES, a)};
}

bool lead_prefers(struct meta_client *c, const struct lead_plans *p, uint32_t database_id,
                  uint64_t node_id)
{
    struct lead lead = find_lead(&p->leads, database_id);
    if (lead.has_spilled && node_id == lead.spared_node) {
        return false;
    }
    bool has_list = false;
    for (size_t i = 0; lead.spreads_clients && i < p->client_nodes.n_leads; i++) {
        const Sherd__V1__LeadDesc *d = p->client_nodes.leads[i];
        has_list |= d->database_id == database_id;
        if (d->database_id == database_id && d->node_id == node_id) {
            return true;
        }
    }
    /* If the lead node takes no clients, all routers are equally good. */
    SCOPED_ARENA(a);
    const Sherd__V1__NodeDesc *n = NULL;
    return !has_list && (lead.has_spilled || node_id == lead.node_id ||
                         (meta_get_node(c, a, lead.node_id, &n) && n != NULL && !n->role_router));
}

uint64_t lead_shard_max_bytes(struct meta_client *c, uint32_t configured_mb)
{
    if (configured_mb != 0) {
        return (uint64_t)configured_mb << 20;
    }
    SCOPED_ARENA(a);
    bool is_late = read_plan(c, META_KEY_LEAD, a).splits_late != 0;
    return (uint64_t)(is_late ? SHARD_MAX_MB_LATE : SHARD_MAX_MB_DEFAULT) << 20;
}
