/* See api/disk_text.h. */
#include "api/disk_text.h"

#include <inttypes.h>

const char *disk_node_state(const Sherd__V1__NodeStatus *n)
{
    return n->disk != NULL && n->disk->is_avoided ? "slow disk" : NULL;
}

const char *disk_state_name(const Sherd__V1__DiskStatus *d)
{
    static const char *const names[] = {"good", "slow", "stalled", "recovering"};
    size_t state = d != NULL ? (size_t)d->state : 0;
    return state < sizeof(names) / sizeof(*names) ? names[state] : "unknown";
}

const char *disk_encryption_name(const Sherd__V1__DiskStatus *d)
{
    static const char *const names[] = {"off", "waiting", "converting", "complete"};
    size_t state = d != NULL ? (size_t)d->encryption : 0;
    return state < sizeof(names) / sizeof(*names) ? names[state] : "unknown";
}

const char *disk_fault_text(const Sherd__V1__NodeStatus *n, struct arena *a)
{
    const Sherd__V1__DiskStatus *d = n->disk;
    if (d == NULL || d->state == SHERD__V1__DISK_STATE__DISK_STATE_GOOD ||
        (d->state == SHERD__V1__DISK_STATE__DISK_STATE_RECOVERING && !d->is_avoided)) {
        return NULL;
    }
    const char *what = d->state == SHERD__V1__DISK_STATE__DISK_STATE_STALLED
                           ? arena_printf(a, "has stalled: a sync has been waiting for %.1f s",
                                          (double)(d->sync_ms + n->silent_ms) / 1000)
                       : d->state == SHERD__V1__DISK_STATE__DISK_STATE_SLOW
                           ? arena_printf(a, "is slow: a sync took %" PRIu64 " ms", d->sync_ms)
                           : "is recovering from slow syncs";
    return arena_printf(a, "the disk of \"%s\" on node %" PRIu64 " %s%s", d->path,
                        n->node->address->node_id, what,
                        d->is_avoided ? ". The node is not ready, and gets no leaderships" : "");
}
