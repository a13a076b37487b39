/* See moves.h. */
#include "moves.h"

#include "catalog/objects.h"
#include "change.h"
#include "early_locks.h"
#include "schema_job.h"
#include "schema_txn_impl.h"
#include "schema_waits.h"
#include "table_users.h"

#include "base/mem.h"

#include <inttypes.h>

enum { LOOK_AGAIN_MS = 50, LIST_AGAIN_MS = 100 };
static constexpr uint64_t FOREVER_MS = UINT64_C(1) << 40;

static bool read_job(struct router *r, uint64_t id, struct slice *out)
{
    SCOPED_BUF(key);
    meta_key(&key, KEY_JOB, id, sizeof(id));
    return meta_get(r->meta, buf_slice(&key), out, nullptr);
}

uint64_t move_holding(struct router *r, const Sherd__V1__TableDesc *t)
{
    return t->moving_job != 0 && read_job(r, t->moving_job, nullptr) ? t->moving_job : 0;
}

/* A move that has no statement, or began before FEATURE_PENDING_MOVES, gets an id that no router has. */
static struct schema_holder holder_of(const Sherd__V1__ArchiveJob *job)
{
    if (job->move->txn_counter == 0) {
        return (struct schema_holder){UINT64_MAX, job->id};
    }
    return (struct schema_holder){job->move->txn_incarnation, job->move->txn_counter};
}

/* ---- waiting for a move ---- */

struct waiter {
    struct router *router;
    struct txn *txn;           /* or NULL */
    struct early_locks *early; /* or NULL */
    uint64_t timeout_ms;
};

static struct status *await_end(struct fiber *f, const struct waiter *x, uint64_t job_id)
{
    SCOPED_ARENA(a);
    struct slice record = {};
    Sherd__V1__ArchiveJob *job = nullptr;
    if (!read_job(x->router, job_id, &record)) {
        return nullptr;
    }
    TRY(pb_unpack(&sherd__v1__archive_job__descriptor, a, record, (void **)&job));
    if (job->move == nullptr) {
        return status_new(CORRUPT, "job %" PRIu64 " holds a table, but is no move", job_id);
    }
    if (job->is_scheduled) {
        bool is_found = false;
        TRY(registry_cancel(f, x->router, job_id, &is_found));
    }
    struct schema_holder holder = holder_of(job);
    struct schema_wait w;
    schema_wait_begin(&w, x->router, x->txn, x->timeout_ms);
    w.early = x->early;
    w.session = x->early != nullptr ? x->early->pid : 0;
    w.move_id = job_id;
    w.holders = &holder;
    w.nholders = job->is_scheduled || job->is_cancelled ? 0 : 1; /* Those wait for nobody. */
    struct status *st = nullptr;
    while (st == nullptr && read_job(x->router, job_id, nullptr)) {
        st = schema_wait_pause(f, &w, LOOK_AGAIN_MS);
    }
    schema_wait_end(&w);
    if (st != nullptr && strcmp(st->sqlstate, "55P03") == 0) {
        return status_detail(st, "It has waited for job %" PRIu64 ", %s.", job_id, job->what);
    }
    return st;
}

struct status *move_await(struct fiber *f, struct schema_txn *s, uint64_t job_id)
{
    struct status *st =
        await_end(f, &(struct waiter){s->router, s->txn, nullptr, s->lock_timeout_ms}, job_id);
    if (st != nullptr && strcmp(st->sqlstate, "40P01") == 0) {
        s->deadlocked_move = job_id;
    }
    TRY(st);
    return status_new(CONFLICT, "the schema was changed by another session");
}

struct status *move_await_table(struct fiber *f, struct schema_txn *s,
                                const Sherd__V1__TableDesc *t)
{
    uint64_t job_id = move_holding(s->router, t);
    return job_id != 0 && job_id != s->own_move ? move_await(f, s, job_id) : nullptr;
}

uint64_t move_of_deadlock(const struct schema_txn *s)
{
    return s->deadlocked_move;
}

struct status *move_await_between_tries(struct fiber *f, struct early_locks *early, uint64_t job_id,
                                        uint64_t timeout_ms)
{
    return await_end(f, &(struct waiter){early->router, nullptr, early, timeout_ms}, job_id);
}

/* ---- the wait of the move itself ---- */

struct switch_wait {
    struct router *router;
    uint64_t job_id;
    struct schema_holder holder;
    uint64_t own_job;    /* the SCHEMA job of the latest try */
    struct buf requests; /* struct lock_request: those of the last try that failed */
    struct fan fan;
    struct fiber *lister; /* while list_blockers() runs */
    bool is_over;
    struct status *error; /* that has ended list_blockers() */
};

static struct status *list_once(struct fiber *f, const struct switch_wait *x, struct schema_wait *w)
{
    SCOPED_ARENA(a);
    const struct lock_request *requests = (const void *)x->requests.data;
    int n = (int)(x->requests.len / sizeof(*requests));
    uint32_t *tables = ARENA_ARRAY(a, uint32_t, n + 1);
    uint32_t *modes = ARENA_ARRAY(a, uint32_t, n + 1);
    struct lock_asker asker = {.since = UINT64_MAX, .passes_job = x->own_job};
    struct lock_blockers blockers = {};
    for (int i = 0; i < n; i++) {
        tables[i] = requests[i].table_id;
        modes[i] = mode_conflicts(requests[i].mode);
        lock_queue_add_blockers(x->router, &asker, tables[i], requests[i].mode, &blockers);
    }
    schema_wait_behind(w, &blockers);
    w->table_id = 0; /* It is no request in the queue. */
    struct table_users users = {.tables = tables, .modes = modes, .ntables = n};
    return table_users_list(f, x->router, &users, w);
}

static void list_blockers(struct fiber *f, void *arg)
{
    struct switch_wait *x = arg;
    struct schema_wait w;
    schema_wait_begin(&w, x->router, nullptr, FOREVER_MS);
    w.in_name_of = x->holder;
    x->lister = f;
    struct status *st = nullptr;
    while (st == nullptr && !x->is_over) {
        st = list_once(f, x, &w);
        st = st != nullptr ? st : schema_wait_pause(f, &w, LIST_AGAIN_MS);
        w.has_news = false;
    }
    x->lister = nullptr;
    x->error = st;
    schema_wait_end(&w);
    mem_free(w.holders);
}

struct switch_wait *switch_wait_create(struct router *r, const Sherd__V1__ArchiveJob *job)
{
    struct switch_wait *x = MEM_NEW(struct switch_wait);
    *x = (struct switch_wait){.router = r, .job_id = job->id, .holder = holder_of(job)};
    fan_init(&x->fan);
    return x;
}

void switch_wait_destroy(struct fiber *f, struct switch_wait *x)
{
    x->is_over = true;
    if (x->lister != nullptr) {
        fiber_cancel(x->lister);
    }
    fan_wait(f, &x->fan);
    status_free(x->error);
    buf_deinit(&x->requests);
    mem_free(x);
}

struct status *switch_wait_try(struct fiber *f, struct switch_wait *x, struct schema_txn *s)
{
    s->own_move = x->job_id;
    TRY(schema_job_make_id(f, s));
    x->own_job = s->held.job_id;
    return nullptr;
}

void switch_wait_kept_out(struct fiber *f, struct switch_wait *x, const struct schema_txn *s)
{
    if (s->nasked == 0) {
        return;
    }
    buf_clear(&x->requests);
    buf_put(&x->requests, s->requests, (size_t)s->nasked * sizeof(*s->requests));
    if (x->fan.left == 0 && x->error == nullptr) {
        fan_spawn(f, &x->fan, FIBER_STACK_LARGE, list_blockers, x);
    }
}

struct status *switch_wait_pause(struct fiber *f, struct switch_wait *x, uint64_t ms)
{
    uint64_t until_ns = loop_clock_ns(x->router->loop) + ms_to_ns(ms);
    while (x->error == nullptr && loop_clock_ns(x->router->loop) < until_ns) {
        TRY(fiber_sleep(f, ms_to_ns(LOOK_AGAIN_MS)));
    }
    struct status *st = x->error;
    x->error = nullptr;
    if (st != nullptr && strcmp(st->sqlstate, "40P01") == 0) {
        status_free(st); /* The job would try again after a CONFLICT. */
        return status_hint(status_sql(INVALID, "40P01", "deadlock detected"),
                           "Jobs that move rows waited for each other. Run the statement again.");
    }
    return st;
}

/* ---- changes of keys ---- */

/* Sets *out to the planned form of the job's table if the job is giving it another primary key in this
 * database, and otherwise to NULL. */
static struct status *planned_key_change(struct arena *a, const Sherd__V1__ArchiveJob *job,
                                         uint32_t database, const Sherd__V1__TableDesc **out)
{
    *out = nullptr;
    if (job->move == nullptr || job->move->n_tables == 0 || job->is_cancelled) {
        return nullptr;
    }
    const ProtobufCMessageDescriptor *type = &sherd__v1__table_desc__descriptor;
    Sherd__V1__TableDesc *old = nullptr;
    Sherd__V1__TableDesc *fresh = nullptr;
    TRY(pb_unpack(type, a, pb_slice(job->move->tables[0]->old), (void **)&old));
    TRY(pb_unpack(type, a, pb_slice(job->move->tables[0]->fresh), (void **)&fresh));
    if (old->database_id == database && old->indexes[0]->oid != fresh->indexes[0]->oid) {
        *out = fresh;
    }
    return nullptr;
}

struct status *move_await_keys(struct fiber *f, struct router *r, uint32_t database,
                               struct txn *own, uint64_t timeout_ms)
{
    for (bool has_waited = true; has_waited;) {
        SCOPED_ARENA(a);
        struct records jobs = records_list(r, a, KEY_JOB, &sherd__v1__archive_job__descriptor);
        has_waited = false;
        for (int i = 0; i < jobs.n && !has_waited; i++) {
            const Sherd__V1__TableDesc *t = nullptr;
            TRY(planned_key_change(a, jobs.v[i], database, &t));
            if (t != nullptr) {
                const Sherd__V1__ArchiveJob *job = jobs.v[i];
                TRY(await_end(f, &(struct waiter){r, own, nullptr, timeout_ms}, job->id));
                has_waited = true;
            }
        }
    }
    return nullptr;
}

struct status *table_rekeyed_since(struct router *r, struct arena *a, uint32_t database,
                                   uint64_t since, const Sherd__V1__TableDesc **out)
{
    struct records jobs = records_list(r, a, KEY_JOB, &sherd__v1__archive_job__descriptor);
    for (int i = 0; i < jobs.n; i++) {
        TRY(planned_key_change(a, jobs.v[i], database, out));
        if (*out != nullptr && (*out)->rekeyed_at >= since) {
            return nullptr;
        }
    }
    SCOPED_CATALOG(c, r);
    struct table_list all = tables_of(c, database, a);
    for (int i = 0; i < all.n; i++) {
        if (all.v[i]->rekeyed_at >= since) {
            return pb_copy(all.v[i], a, (void **)out);
        }
    }
    *out = nullptr;
    return nullptr;
}
