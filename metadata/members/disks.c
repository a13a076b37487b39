/* See disks.h. */
#include "disks.h"

#include "api/conditions.h"
#include "base/log.h"
#include "base/mem.h"

#include <inttypes.h>

#define GOOD SHERD__V1__DISK_STATE__DISK_STATE_GOOD
#define RECOVERING SHERD__V1__DISK_STATE__DISK_STATE_RECOVERING

struct meta_disk {
    Sherd__V1__DiskStatus status; /* its two texts are allocated */
    bool is_suspect;
    bool reports_repairs, is_failing;
};

void meta_disk_forget(struct meta_node_seen *seen)
{
    if (seen->disk != NULL) {
        mem_free(seen->disk->status.path);
        mem_free(seen->disk->status.key_id);
        mem_free(seen->disk);
        seen->disk = NULL;
    }
}

static bool has_living_replicas(struct meta_server *s, const struct meta_node_seen *n)
{
    return n->replica_count + n->metadata.replica_id != 0 && meta_node_alive(s, n->node_id);
}

static void judge(struct meta_server *s, struct meta_disk *d)
{
    size_t nodes = 0, good = 0, proven = 0;
    for (const struct meta_node_seen *n = s->seen; n < s->seen + s->seen_count; n++) {
        if (!has_living_replicas(s, n)) {
            continue;
        }
        const Sherd__V1__DiskStatus *x = n->disk != NULL ? &n->disk->status : NULL;
        nodes++;
        good += x == NULL || x->state == GOOD;
        proven += x != NULL && x->state == GOOD && x->fast_ago_ms < d->status.bad_for_ms &&
                  x->fast_ago_ms + meta_node_silent_ms(s, n->node_id) < d->status.bad_for_ms;
    }
    /* The node reports the last verdict, so that it outlasts a change of the leader. A new leader has
     * heard of no others yet. */
    d->is_suspect = 2 * good > nodes || (d->status.is_avoided && good + 1 >= nodes);
    d->status.is_avoided = d->is_suspect && (d->status.is_avoided ||
                                             (d->status.state != RECOVERING && 2 * proven > nodes));
}

static bool are_most_disks_sound(struct meta_server *s)
{
    size_t nodes = 0, sound = 0;
    for (const struct meta_node_seen *n = s->seen; n < s->seen + s->seen_count; n++) {
        if (has_living_replicas(s, n)) {
            nodes++;
            sound += n->disk == NULL || !n->disk->reports_repairs;
        }
    }
    return 2 * sound > nodes;
}

void meta_disk_take(struct meta_server *s, struct meta_node_seen *seen,
                    const Sherd__V1__DiskStatus *report, const Sherd__V1__NodeHealth *health)
{
    meta_disk_forget(seen);
    if (report == NULL) {
        return;
    }
    struct meta_disk *d = seen->disk = MEM_NEW(struct meta_disk);
    d->status = *report;
    d->status.base = (ProtobufCMessage){.descriptor = report->base.descriptor};
    d->status.path = mem_strdup(report->path);
    d->status.key_id = mem_strdup(report->key_id);
    d->status.is_avoided = report->is_avoided && report->state != GOOD;
    d->reports_repairs = health != NULL && condition_total(health->findings, health->n_findings,
                                                           CONDITION_DISK_FAILING) > 0;
    d->is_failing = d->reports_repairs && are_most_disks_sound(s);
    if (report->state != GOOD) {
        judge(s, d);
    }
    if (d->status.is_avoided && !report->is_avoided) {
        LOGW("scheduler",
             "node %" PRIu64 " gives up its leaderships: the disk of \"%s\" is slow or has stalled",
             seen->node_id, report->path);
    }
}

Sherd__V1__DiskStatus *meta_disk_status(const struct meta_node_seen *seen, struct arena *a)
{
    if (seen == NULL || seen->disk == NULL) {
        return NULL;
    }
    Sherd__V1__DiskStatus *x = ARENA_NEW(a, Sherd__V1__DiskStatus);
    *x = seen->disk->status;
    x->path = arena_strdup(a, x->path);
    x->key_id = arena_strdup(a, x->key_id);
    return x;
}

bool meta_disk_is_avoided(struct meta_server *s, uint64_t node_id)
{
    const struct meta_node_seen *seen = meta_node_seen(s, node_id);
    return seen != NULL && seen->disk != NULL && seen->disk->status.is_avoided;
}

bool meta_disk_is_suspect(struct meta_server *s, uint64_t node_id)
{
    const struct meta_node_seen *seen = meta_node_seen(s, node_id);
    return seen != NULL && seen->disk != NULL && (seen->disk->is_suspect || seen->disk->is_failing);
}

bool meta_disk_is_failing(struct meta_server *s, uint64_t node_id)
{
    const struct meta_node_seen *seen = meta_node_seen(s, node_id);
    return seen != NULL && seen->disk != NULL && seen->disk->is_failing;
}
