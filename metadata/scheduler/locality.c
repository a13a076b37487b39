/* See locality.h. */
#include "locality.h"

#include <string.h>

/* A closeness has four bits for each level, which hold the count of all other replicas of a group. */
enum { LEVELS_MAX = 8, LEVEL_BITS = 4 };
static_assert(GROUP_REPLICAS_MAX < 1 << LEVEL_BITS, "no level carries into the one before it");

/* Returns the next level without the spaces around it, and moves *io_text behind its comma. */
static struct slice next_level(const char **io_text)
{
    const char *start = *io_text + strspn(*io_text, " ");
    size_t len = strcspn(start, ",");
    *io_text = start + len + (start[len] == ',');
    while (len > 0 && start[len - 1] == ' ') {
        len--;
    }
    return slice_make(start, len);
}

uint64_t locality_closeness(const char *a, const char *b)
{
    uint64_t closeness = 0;
    for (int level = LEVELS_MAX - 1; level >= 0; level--) {
        struct slice of_a = next_level(&a);
        if (of_a.len == 0 || !slice_eq(of_a, next_level(&b))) {
            break;
        }
        closeness += UINT64_C(1) << (level * LEVEL_BITS);
    }
    return closeness;
}

uint64_t locality_common_closeness(Sherd__V1__NodeDesc *const *nodes, size_t count)
{
    const char *first = NULL;
    uint64_t common = UINT64_MAX;
    for (size_t i = 0; i < count; i++) {
        if (nodes[i]->locality[0] != '\0' && nodes[i]->state != SHERD__V1__NODE_STATE__NODE_GONE) {
            first = first != NULL ? first : nodes[i]->locality;
            common &= locality_closeness(first, nodes[i]->locality);
        }
    }
    return common;
}

uint64_t locality_closeness_to(const struct meta_sched *m, Sherd__V1__ReplicaDesc *const *replicas,
                               size_t count, uint64_t node_id, uint64_t without, bool with_learners)
{
    const Sherd__V1__NodeDesc *node = sched_node(m->view, node_id);
    uint64_t sum = 0;
    for (size_t i = 0; node != NULL && node->locality[0] != '\0' && i < count; i++) {
        uint64_t other_id = replicas[i]->node_id;
        if (other_id == node_id || other_id == without ||
            (!with_learners && !replica_is_voter(replicas[i]))) {
            continue;
        }
        const Sherd__V1__NodeDesc *other = sched_node(m->view, other_id);
        if (other != NULL && meta_node_stays(m->server, other)) {
            sum += locality_closeness(node->locality, other->locality) & ~m->view->common_closeness;
        }
    }
    return sum;
}

bool locality_has_three_regions(const struct meta_sched *m, bool for_metadata)
{
    const char *regions[3];
    size_t count = 0;
    for (size_t i = 0; i < m->view->node_count && count < 3; i++) {
        const Sherd__V1__NodeDesc *n = m->view->nodes[i];
        bool is_new = n->locality[0] != '\0' && (for_metadata ? n->role_metadata : n->role_shard) &&
                      meta_node_stays(m->server, n);
        for (size_t k = 0; is_new && k < count; k++) {
            is_new = locality_closeness(n->locality, regions[k]) == 0;
        }
        if (is_new) {
            regions[count++] = n->locality;
        }
    }
    return count == 3;
}

bool locality_depends_on_one_region(const struct meta_sched *m,
                                    Sherd__V1__ReplicaDesc *const *replicas, size_t count)
{
    const char *localities[GROUP_REPLICAS_MAX];
    size_t voters = 0;
    for (size_t i = 0; i < count && voters < GROUP_REPLICAS_MAX; i++) {
        const Sherd__V1__NodeDesc *n = sched_node(m->view, replicas[i]->node_id);
        if (replica_is_voter(replicas[i])) {
            localities[voters++] = n != NULL ? n->locality : "";
        }
    }
    for (size_t i = 0; i < voters; i++) {
        size_t elsewhere = 0;
        for (size_t k = 0; k < voters; k++) {
            elsewhere += k != i && locality_closeness(localities[i], localities[k]) == 0;
        }
        if (2 * elsewhere <= voters) {
            return true;
        }
    }
    return false;
}
