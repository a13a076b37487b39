/* See log_sweep.h. */
#include "log_sweep.h"

#include "base/mem.h"
#include "base/metrics.h"
#include "base/store/sizes.h"
#include "node.h"

enum { QUIET_MS = 10000 }; /* without a flush or a compaction of the log store */

struct log_sweep {
    struct job job;
    struct store *store;
    struct worker *worker; /* only during a sweep */
    bool is_done;
    uint64_t edits, edited_ns;
    uint64_t kept_bytes; /* the surplus that the last sweep has left: logs of closed replicas */
};

static void sweep_run(struct job *j)
{
    store_compact(CONTAINER_OF(j, struct log_sweep, job)->store, slice_make(NULL, 0),
                  slice_make(NULL, 0));
}

static void sweep_done(struct job *j)
{
    CONTAINER_OF(j, struct log_sweep, job)->is_done = true;
}

/* Open replicas have their whole logs in memory. Counting those twice means that a sweep frees more
 * than it writes. */
static uint64_t surplus_bytes(uint64_t stored_bytes)
{
    struct metric *logs = metric_gauge("sherd_raft_log_memory_bytes", NULL, NULL); /* of host.c */
    uint64_t allowed_bytes = 2 * (uint64_t)metric_value(logs);
    return stored_bytes > allowed_bytes ? stored_bytes - allowed_bytes : 0;
}

void log_sweep_consider(struct node *n)
{
    if (n->log_sweep == NULL) {
        n->log_sweep = MEM_NEW(struct log_sweep);
        n->log_sweep->job = (struct job){.run = sweep_run, .done = sweep_done};
        n->log_sweep->store = n->log;
    }
    struct log_sweep *s = n->log_sweep;
    struct store_stats stats = store_get_stats(s->store);
    uint64_t now = loop_now_ns(n->loop);
    uint64_t surplus = surplus_bytes(stats.bytes);
    if (s->is_done) {
        worker_destroy(s->worker);
        s->worker = NULL;
        s->is_done = false;
        s->kept_bytes = surplus;
    }
    s->kept_bytes = surplus < s->kept_bytes ? surplus : s->kept_bytes;
    if (stats.edits != s->edits) {
        s->edits = stats.edits;
        s->edited_ns = now;
    }
    if (s->worker == NULL && now - s->edited_ns >= ms_to_ns(QUIET_MS) &&
        surplus - s->kept_bytes >= n->config->memtable_bytes.log) {
        s->worker = worker_create(n->loop, "log sweep");
        worker_submit(s->worker, &s->job);
    }
}

void log_sweep_stop(struct node *n)
{
    if (n->log_sweep != NULL && n->log_sweep->worker != NULL) {
        worker_destroy(n->log_sweep->worker);
    }
    mem_free(n->log_sweep);
    n->log_sweep = NULL;
}
