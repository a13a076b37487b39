/* See node_disk.h. */
#include "node_disk.h"

#include "base/disk/budget.h"
#include "base/disk/watch.h"
#include "base/scoped.h"
#include "node_encryption.h"
#include "store_folders.h"

#include <sys/statvfs.h>

void node_disk_watch(const struct node *n)
{
    SCOPED_ARENA(a);
    const char *dir = n->config->data_dir, *log = store_folder_path(a, dir, 0);
    disk_watch_start(store_folder_is_fixed(log) ? log : dir, n->config->election_ms);
}

Sherd__V1__DiskStatus *node_disk_report(const struct node *n, struct arena *a)
{
    static const Sherd__V1__DiskState states[] = {
        [DISK_GOOD] = SHERD__V1__DISK_STATE__DISK_STATE_GOOD,
        [DISK_SLOW] = SHERD__V1__DISK_STATE__DISK_STATE_SLOW,
        [DISK_STALLED] = SHERD__V1__DISK_STATE__DISK_STATE_STALLED,
        [DISK_RECOVERING] = SHERD__V1__DISK_STATE__DISK_STATE_RECOVERING};
    struct disk_health health = disk_watch_health();
    Sherd__V1__DiskStatus *d = ARENA_NEW(a, Sherd__V1__DiskStatus);
    sherd__v1__disk_status__init(d);
    d->path = arena_strdup(a, n->config->data_dir);
    d->state = states[health.state];
    d->sync_ms = health.sync_ms;
    d->bad_for_ms = health.bad_for_ms;
    d->fast_ago_ms = health.fast_ago_ms;
    d->is_avoided = n->is_disk_avoided && health.state != DISK_GOOD;
    struct statvfs fs;
    d->size_bytes = statvfs(d->path, &fs) == 0 ? (uint64_t)fs.f_blocks * fs.f_frsize : 0;
    node_encryption_report(n, a, d);
    return d;
}

/* A heartbeat leaves out only replicas whose figures have not changed. */
void node_disk_note_load(const Sherd__V1__MetaHeartbeatRequest *q)
{
    enum { BUSY_REQUESTS_A_SECOND = 30 };
    uint64_t requests = 0;
    for (size_t i = 0; i < q->n_replicas; i++) {
        requests += q->replicas[i]->request_rate;
    }
    disk_budget_set_clients(requests >= BUSY_REQUESTS_A_SECOND);
}

bool node_disk_is_avoided(const struct node *n)
{
    return n->is_disk_avoided && disk_watch_health().state != DISK_GOOD;
}
