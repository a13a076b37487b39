/* See kept_rows.h. */
#include "kept_rows.h"

#include "ddl/copy/copy_job.h"
#include "ddl/copy/wipes.h"
#include "router/history.h"
#include "router_internal.h"
#include "router_shared.h"
#include "schema/schema_txn.h"

#include "api/pb.h"
#include "api/timestamps.h"
#include "base/log.h"
#include "metadata/cluster_time.h"

enum { TAKE_OVER_MS = 60000 };

static Sherd__V1__SchemaChange *select_wipes(struct arena *a, const Sherd__V1__SchemaChange *all,
                                             bool is_kept)
{
    Sherd__V1__SchemaChange *x = ARENA_NEW(a, Sherd__V1__SchemaChange);
    *x = *all;
    x->n_wipe_committed = 0;
    x->wipe_committed = ARENA_ARRAY(a, Sherd__V1__SchemaWipe *, all->n_wipe_committed + 1);
    for (size_t i = 0; i < all->n_wipe_committed; i++) {
        if ((all->wipe_committed[i]->is_kept != 0) == is_kept) {
            x->wipe_committed[x->n_wipe_committed++] = all->wipe_committed[i];
        }
    }
    return x;
}

struct status *kept_rows_record(struct ddl *d, const Sherd__V1__SchemaChange *change,
                                const Sherd__V1__SchemaChange **out_rest)
{
    const Sherd__V1__SchemaChange *kept = select_wipes(d->a, change, true);
    if (kept->n_wipe_committed > 0) {
        /* A backup above the commit may have read the catalog before the commit was decided. */
        uint64_t now = 0;
        TRY(meta_timestamp(d->f, d->router->meta, &now));
        ddl_put(d, key_id8(d, KEY_TRUNCATED, now), kept);
    }
    *out_rest = select_wipes(d->a, change, false);
    return NULL;
}

/* ---- wiping ---- */

struct due_record {
    const struct router *router;
    uint64_t watermark;
    struct arena *arena;
    uint64_t ts; /* 0: none was found */
    const Sherd__V1__SchemaChange *change;
    struct status *error;
};

static bool see_record(void *ctx, struct slice key, struct slice value, uint64_t revision)
{
    (void)revision;
    struct due_record *due = ctx;
    uint64_t ts = get_u64(key.data + key.len - 8);
    void *message = NULL;
    if (ts > due->watermark) {
        return false;
    }
    due->error = pb_unpack(&sherd__v1__schema_change__descriptor, due->arena,
                           arena_copy(due->arena, value), &message);
    due->change = message;
    if (due->error == NULL && (due->change->incarnation == due->router->incarnation ||
                               due->watermark - ts > tso_of_wall(TAKE_OVER_MS))) {
        due->ts = ts;
    }
    return due->error == NULL && due->ts == 0;
}

/* The oldest record that this router is to wipe now. */
static struct due_record find_due(struct router *r, uint64_t watermark, struct arena *a)
{
    struct due_record due = {.router = r, .watermark = watermark, .arena = a};
    meta_scan(r->meta, slice_str(KEY_TRUNCATED), see_record, &due);
    return due;
}

static struct status *wipe_due(struct fiber *f, struct router *r, uint64_t watermark)
{
    uint64_t now =
        0; /* the watermark follows the timestamps, of which an idle cluster takes none */
    TRY(meta_timestamp(f, r->meta, &now));
    while (!r->is_closing) {
        SCOPED_CHANGE(d, f, r);
        struct due_record due = find_due(r, watermark, d.a);
        if (due.ts == 0) {
            return due.error;
        }
        for (size_t i = 0; i < due.change->n_wipe_committed; i++) {
            due.change->wipe_committed[i]->watermark = due.ts;
        }
        TRY(wipes_run_at(&d, due.change, due.ts));
        ddl_delete(&d, key_id8(&d, KEY_TRUNCATED, due.ts));
        TRY(ddl_commit(&d));
    }
    return NULL;
}

static bool has_due_truncation(struct router *r, uint64_t watermark)
{
    uint64_t oldest = first_key_id(r, KEY_TRUNCATED);
    uint64_t aged = meta_aged(r->meta, (uint64_t)r->config->gc_ttl_s * 1000);
    return oldest != 0 && (oldest <= watermark || oldest <= aged);
}

static struct status *run_wiper(struct fiber *f, struct active_job *job)
{
    struct router *r = job->router;
    bool has_released = false;
    struct status *st = NULL;
    if (has_due_truncation(r, job->held.job_id)) {
        st = wipe_due(f, r, job->held.job_id);
    }
    if (st == NULL) {
        st = wipes_release(f, r, &has_released);
    }
    /* The next heartbeat tries again. A conflict means that another router came first. */
    if (st != NULL && !r->is_closing && !status_is(st, STATUS_CONFLICT)) {
        LOGW("ddl", "deleting the rows of a truncated or dropped table: %s", st->message);
    }
    return st;
}

const struct job_kind truncated_job_kind = {.run = run_wiper, .is_local = true};

void router_set_space_low(struct router *r, bool is_low)
{
    r->shared->is_space_low = is_low;
}

void router_history_collected(struct router *r, uint64_t watermark)
{
    if (!router_is_first(r) || registry_count(r, JOB_TRUNCATED) > 0) {
        return;
    }
    if (has_due_truncation(r, watermark) || wipes_may_be_due(r)) {
        registry_request(r, JOB_TRUNCATED, watermark);
    }
}
