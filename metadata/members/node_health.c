/* See node_health.h. */
#include "node_health.h"

#include "api/conditions.h"
#include "api/pb.h"
#include "base/scoped.h"

#include <inttypes.h>
#include <string.h>

typedef Sherd__V1__SharedKey shared_key;

/* The nodes that have reported one key, and what they have. */
struct holders {
    const shared_key **keys;
    uint64_t *node_ids;
    size_t count;
};

void node_health_take(struct meta_node_seen *seen, const Sherd__V1__NodeHealth *health)
{
    buf_clear(&seen->health);
    if (health != NULL) {
        pb_pack(health, &seen->health);
    }
}

/* Removes the key of that name from each node that has it. */
static struct holders take_key(const Sherd__V1__MetaStatusReply *r, const char *name,
                               struct arena *a)
{
    struct holders all = {.keys = ARENA_ARRAY(a, const shared_key *, r->n_nodes),
                          .node_ids = ARENA_ARRAY(a, uint64_t, r->n_nodes)};
    for (size_t i = 0; i < r->n_nodes; i++) {
        Sherd__V1__NodeHealth *h = r->nodes[i]->health;
        for (size_t k = 0; h != NULL && k < h->n_keys; k++) {
            if (strcmp(h->keys[k]->name, name) == 0) {
                all.keys[all.count] = h->keys[k];
                all.node_ids[all.count++] = r->nodes[i]->node->address->node_id;
                h->keys[k] = h->keys[--h->n_keys];
                break;
            }
        }
    }
    return all;
}

static bool accepts(const shared_key *x, const char *value)
{
    bool found = strcmp(x->value, value) == 0;
    for (size_t i = 0; !found && i < x->n_accepted; i++) {
        found = strcmp(x->accepted[i], value) == 0;
    }
    return found;
}

/* No holder before this one has its value. */
static bool is_first_with_value(const struct holders *all, size_t at)
{
    size_t i = 0;
    while (strcmp(all->keys[i]->value, all->keys[at]->value) != 0) {
        i++;
    }
    return i == at;
}

static bool agree(const struct holders *all)
{
    bool is_accepted = true;
    for (size_t i = 0; i < all->count; i++) {
        size_t askers = is_first_with_value(all, i) ? all->count : 0;
        for (size_t k = 0; k < askers; k++) {
            is_accepted &= accepts(all->keys[k], all->keys[i]->value);
        }
    }
    return is_accepted;
}

/* Names one node that lacks a further value of another, such as the key of older backups. */
static void compare_accepted(const struct holders *all, char *name, struct diagnosis *l)
{
    for (size_t i = 0; i < all->count; i++) {
        size_t next = (i + 1) % all->count; /* If each has all of the one before, they are equal. */
        for (size_t k = 0; k < all->keys[i]->n_accepted; k++) {
            const char *value = all->keys[i]->accepted[k];
            if (!accepts(all->keys[next], value)) {
                diagnosis_add(l, CONDITION_KEYS_DIFFER,
                              "nodes disagree on %s: node %" PRIu64 " lacks %s of node %" PRIu64,
                              name, all->node_ids[next], value, all->node_ids[i])
                    ->subject = name;
                return;
            }
        }
    }
}

/* "15 on nodes 1, 3" */
static void describe_value(const struct holders *all, size_t first, struct buf *out)
{
    const shared_key *x = all->keys[first];
    SCOPED_BUF(ids);
    size_t count = 0;
    for (size_t i = first; i < all->count; i++) {
        if (strcmp(all->keys[i]->value, x->value) == 0) {
            buf_printf(&ids, "%s%" PRIu64, count++ > 0 ? ", " : "", all->node_ids[i]);
        }
    }
    const char *shown = x->value;
    if (x->value[0] == '\0') {
        shown = "none";
    } else if (x->is_secret) {
        shown = first == 0 ? "one value" : "another value";
    }
    buf_printf(out, "%s%s on node%s %.*s", first > 0 ? "; " : "", shown, count > 1 ? "s" : "",
               (int)ids.len, (const char *)ids.data);
}

/* Compares the keys that this node has, and adds the differences to its findings. */
static void compare_keys(const Sherd__V1__MetaStatusReply *r, Sherd__V1__NodeHealth *h,
                         struct arena *a)
{
    struct diagnosis l = {.arena = a};
    while (h->n_keys > 0) {
        char *name = h->keys[0]->name;
        struct holders all = take_key(r, name, a);
        if (agree(&all)) {
            compare_accepted(&all, name, &l);
            continue;
        }
        SCOPED_BUF(values);
        for (size_t i = 0; i < all.count; i++) {
            if (is_first_with_value(&all, i)) {
                describe_value(&all, i, &values);
            }
        }
        Sherd__V1__Finding *x =
            diagnosis_add(&l, CONDITION_KEYS_DIFFER, "nodes disagree on %s: %.*s", name,
                          (int)values.len, (const char *)values.data);
        x->subject = name;
        /* A failing check would stop the rolling restart that brings the new version. */
        if (strcmp(name, "tzdata") == 0) {
            x->severity = SHERD__V1__SEVERITY__SEVERITY_NOTICE;
            x->remedy = arena_strdup(a, "Local times can depend on the node until the upgrade is "
                                        "finished. Then all nodes use the cluster's time zones.");
        } else if (strcmp(name, "libraries") == 0) {
            x->severity = SHERD__V1__SEVERITY__SEVERITY_NOTICE;
            x->remedy =
                arena_strdup(a, "Update the other nodes too. What depends on these libraries "
                                "is then rebuilt. See docs/operating/rules.md.");
        }
    }
    for (size_t i = 0; i < h->n_findings; i++) {
        diagnosis_append(&l, h->findings[i]);
    }
    h->findings = l.v;
    h->n_findings = l.count;
}

struct status *node_health_status(struct meta_server *s, struct arena *a,
                                  Sherd__V1__MetaStatusReply *reply)
{
    for (size_t i = 0; i < reply->n_nodes; i++) {
        Sherd__V1__NodeStatus *n = reply->nodes[i];
        const struct meta_node_seen *seen = meta_node_seen(s, n->node->address->node_id);
        if (n->alive && seen != NULL && seen->health.len > 0) {
            TRY(pb_unpack(&sherd__v1__node_health__descriptor, a, buf_slice(&seen->health),
                          (void **)&n->health));
        }
    }
    for (size_t i = 0; i < reply->n_nodes; i++) {
        if (reply->nodes[i]->health != NULL) {
            compare_keys(reply, reply->nodes[i]->health, a);
        }
    }
    return NULL;
}
