/* The job of a move (move.h): rounds, the switch, and the way back. */
#include "move.h"

#include "catalog/fields.h"
#include "ddl/copy/branch_spans.h"
#include "ddl/table/alter.h"
#include "ddl/table/replace_key.h"
#include "ddl/table/reshard.h"
#include "schema/branches.h"
#include "schema/moves.h"

#include "base/buggify.h"
#include "base/check.h"
#include "metadata/placement.h"

#include <stdio.h>

enum {
    FEW_CHANGES = 200, /* after such a round the next can be made under the lock */
    /* Statements queue behind the switch while it waits for open transactions. So it gives up soon,
     * and stays away for longer than it has kept them waiting. */
    LOCK_FIRST_MS = 100,
    LOCK_MAX_MS = 6400,
    PAUSE_FACTOR = 4,
};

static struct status *read_plan(struct ddl *d, struct job_run *run, struct move *m)
{
    const Sherd__V1__MovePlan *plan = run->job->move;
    const ProtobufCMessageDescriptor *type = &sherd__v1__table_desc__descriptor;
    *m = (struct move){.run = run, .v = ARENA_ARRAY(d->a, struct moving, plan->n_tables + 1)};
    for (size_t i = 0; i < plan->n_tables; i++) {
        void *old, *fresh;
        TRY(pb_unpack(type, d->a, pb_slice(plan->tables[i]->old), &old));
        TRY(pb_unpack(type, d->a, pb_slice(plan->tables[i]->fresh), &fresh));
        m->v[m->n++] = (struct moving){old, fresh};
    }
    return m->n > 0 ? NULL : status_new(CORRUPT, "job %" PRIu64 " has no table", run->job->id);
}

/* ---- whether the copy still fits ---- */

/* The move holds its tables, so they change only during a rolling upgrade, or if they are temporary. Their
 * logging follows the slots, and a new key must be checked against a slot that has come just in time. */
static bool has_planned_definition(const struct moving *t, const Sherd__V1__TableDesc *is)
{
    unsigned passing = FIELD_VERSION | FIELD_LOCAL_TIME | FIELD_JOB | FIELD_RESERVATION |
                       FIELD_COUNTER | FIELD_LOGGING;
    bool has_first_slot = is->is_logged && !t->old->is_logged;
    return fields_equal_without(&t->old->base, &is->base, passing) &&
           !(has_first_slot && move_changes_key(t));
}

/* A table that leaves its host or gets another must still be kept where the present rule says. */
static bool escapes_rule(struct ddl *d, const struct moving *t, const Sherd__V1__TableDesc *is)
{
    const Sherd__V1__TableDesc *host = catalog_table_by_id(d->catalog, table_host_id(t->fresh));
    if (table_host_id(is) == table_host_id(t->fresh)) {
        return false;
    }
    return table_host_id(t->fresh) == 0 ? !colocation_left_with_rule(d, t->fresh, table_host_id(is))
                                        : host == NULL || !colocation_keeps_regions(d, is, host);
}

static struct status *overtaken(const struct moving *t)
{
    return status_sql(INVALID, MOVE_OVERTAKEN,
                      "table \"%s\" was changed while its rows were being moved", t->old->name);
}

/* The new key needs its name, and nothing may have come to rely on the old one. */
static struct status *check_new_key(struct ddl *d, const struct moving *t,
                                    const Sherd__V1__TableDesc *is)
{
    const char *name = t->fresh->indexes[0]->name;
    bool is_needed = false;
    if (!is->hidden_primary_key) {
        TRY(key_has_dependents(d, is, &is_needed));
    }
    is_needed |= colocation_ties_key(d, is);
    bool keeps_name = !is->hidden_primary_key && strcmp(is->indexes[0]->name, name) == 0;
    return is_needed || (!keeps_name && relation_exists(d, is->schema_id, name)) ? overtaken(t)
                                                                                 : NULL;
}

/* The job can outlive its statement, so it checks the privileges itself. */
static struct status *check_owner(const struct ddl *d, const struct move *m)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, m->v[0].old->id);
    struct actor a = {d->catalog, t->database_id, m->run->job->move->role};
    if (a.role == 0) {
        return NULL;
    }
    TRY(acl_need_on(a, ACL_SCHEMA, t->schema_id, RIGHT_USAGE));
    return acl_need_owner(a, acl_of_table(d->catalog, t));
}

/* Whether the buckets that a table is joining are still those of its new host, and can take it. */
static bool has_host(struct ddl *d, const struct moving *t)
{
    const Sherd__V1__TableDesc *host = catalog_table_by_id(d->catalog, t->fresh->colocate_with);
    struct placement_rule own = placement_of_table(table_now(d, t->old->id));
    return host != NULL && table_row_head(host) == table_home(t->fresh) &&
           host->colocate_with == 0 && !placement_is_set(&own);
}

static struct status *check_fit(struct ddl *d, const struct move *m)
{
    struct move now;
    TRY(move_group(d, m->v[0].old, &now));
    for (const struct moving *t = m->v; t < m->v + m->n; t++) {
        const Sherd__V1__TableDesc *is = catalog_table_by_id(d->catalog, t->old->id);
        if (now.n != m->n || is == NULL || !has_planned_definition(t, is) ||
            escapes_rule(d, t, is) ||
            (t == m->v && t->fresh->colocate_with != 0 && !has_host(d, t))) {
            return overtaken(t);
        }
        TRY(move_changes_key(t) ? check_new_key(d, t, is) : NULL);
    }
    return check_owner(d, m);
}

struct status *move_check(struct fiber *f, struct job_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    struct move m;
    TRY(read_plan(&d, run, &m));
    return check_fit(&d, &m);
}

/* ---- rounds ---- */

static const struct key_span *new_ranges(struct ddl *d, const struct moving *t, int *out_n)
{
    return table_index_ranges(d->a, t->fresh, t->fresh->indexes[0]->index_id,
                              t->fresh->next_index_id, out_n);
}

/* Shards refuse the job's writes below this version from now on. */
static struct status *fence_copy(struct ddl *d, const struct move *m, uint64_t version)
{
    for (const struct moving *t = m->v; t < m->v + m->n; t++) {
        int n = 0;
        const struct key_span *ranges = new_ranges(d, t, &n);
        TRY(fence_ranges(d, m->run->job->move->fence_id, version, NULL, ranges, n));
    }
    return NULL;
}

/* Ends the round that is stored, or the first copy. */
static struct status *finish_round(struct ddl *d, struct move *m)
{
    Sherd__V1__ArchiveJob *job = m->run->job;
    TRY(job->from == 0 ? move_copy(d, m) : job->from < job->to ? move_round(d, m) : NULL);
    job->from = job->to;
    job->bytes = job->move->bytes;
    job->percent = 99;
    m->run->retry.since_ns = 0;
    return NULL;
}

static struct status *next_round(struct fiber *f, struct move *m)
{
    SCOPED_CHANGE(d, f, m->run->router);
    ASSERT(m->run->job->from == m->run->job->to);
    TRY(check_fit(&d, m));
    TRY(meta_timestamp(f, d.router->meta, &m->run->job->to));
    TRY(job_note(f, m->run));
    return finish_round(&d, m);
}

/* Until rounds are short, or get no shorter. */
static struct status *catch_up(struct fiber *f, struct move *m)
{
    for (uint64_t before = UINT64_MAX;; before = m->changes) {
        TRY(next_round(f, m));
        if (m->changes <= FEW_CHANGES || m->changes >= before) {
            return NULL;
        }
    }
}

/* ---- the switch ---- */

/* The table as it is now, with the new keys. */
static struct status *put_table(struct ddl *d, const struct moving *t)
{
    const Sherd__V1__TableDesc *now = table_now(d, t->old->id);
    Sherd__V1__TableDesc *next;
    TRY(copy_table(d, now, &next));
    if (move_changes_key(t)) {
        TRY(check_new_key(d, t, now));
        rekey_descriptor(d, next, t->fresh->indexes[0]);
    }
    next->options = t->fresh->options;
    next->n_options = t->fresh->n_options;
    next->rekeyed_at = t->fresh->rekeyed_at != 0 ? t->fresh->rekeyed_at : now->rekeyed_at;
    next->sharding = t->fresh->sharding;
    next->hash_buckets = t->fresh->hash_buckets;
    next->hash_columns = t->fresh->hash_columns;
    next->colocate_with = t->fresh->colocate_with;
    next->colocate_index = t->fresh->colocate_index;
    next->colocate_later_id = t->fresh->colocate_later_id;
    next->moving_to = next->moving_near = 0;
    for (size_t i = 0; i < next->n_indexes; i++) {
        next->indexes[i]->is_colocated = t->fresh->indexes[i]->is_colocated;
        next->indexes[i]->index_id = t->fresh->indexes[i]->index_id;
        next->indexes[i]->usable_from = INDEX_USABLE_BY_MAKER;
    }
    ASSERT(next->next_index_id >= t->fresh->next_index_id);
    TRY(move_references(d, now, next));
    if (next->colocate_with != 0 && next->colocate_with != now->colocate_with) {
        TRY(colocation_touch_host(d, next->colocate_with));
    }
    TRY(next->sharding != now->sharding && !move_splits_first(t) ? sharding_request_anew(d, next)
                                                                 : NULL);
    rewrite_wipe_old(d, now, next, t->old->next_index_id);
    return commit_table(d, next);
}

/* All at once, with a new host and with those whose foreign keys name their indexes. */
static struct status *lock_tables(struct ddl *d, const struct move *m)
{
    TRY(check_fit(d, m));
    if (m->v[0].fresh->colocate_with != 0) {
        colocation_hold_host(d, m->v[0].fresh->colocate_with);
    }
    for (int i = 0; i < m->n; i++) {
        const Sherd__V1__TableDesc *t = table_now(d, m->v[i].old->id);
        ddl_compare(d, key_id4(d, "table/", t->id));
        for (size_t k = 0; k < t->n_referenced_by; k++) {
            ddl_compare(d, key_id4(d, "table/", t->referenced_by[k]));
        }
    }
    return ddl_apply(d);
}

static struct status *prepare_switch(struct ddl *d, struct move *m)
{
    TRY(lock_tables(d, m));
    TRY(bug_on(BUG_MOVE_NO_LAST_ROUND) ? NULL : next_round(d->f, m));
    crash_at(CRASH_MOVE_LOCKED);
    struct table_set guests = colocation_guests(d, m->v[0].old, true);
    for (int i = 0; i < m->n; i++) {
        TRY(catalog_table_by_id(d->catalog, m->v[i].old->id) != NULL
                ? put_table(d, &m->v[i])
                : status_new(CONFLICT, "the schema change was aborted by another router"));
    }
    TRY(colocation_dismiss(d, m->v[0].old->id, &guests));
    return job_end(d, m->run);
}

static struct status *try_switch(struct fiber *f, struct move *m, struct switch_wait *wait,
                                 uint64_t patience_ms)
{
    SCOPED_CHANGE(d, f, m->run->router);
    struct txn *txn = txn_begin(d.router, &(struct txn_options){.isolation = TXN_READ_COMMITTED});
    d.schema = schema_begin(d.router, txn, patience_ms);
    d.tag = "ALTER TABLE";
    struct status *st = switch_wait_try(f, wait, d.schema);
    ddl_refresh_catalog(&d);
    st = st != NULL ? st : prepare_switch(&d, m);
    if (st == NULL) {
        return schema_commit(f, d.schema);
    }
    switch_wait_kept_out(f, wait, d.schema);
    schema_abort(d.schema);
    txn_rollback(f, txn);
    return st;
}

static bool is_kept_out(const struct move *m, const struct status *st)
{
    return st != NULL && m->run->job->from == m->run->job->to &&
           (strcmp(st->sqlstate, "55P03") == 0 || strcmp(st->sqlstate, "40P01") == 0);
}

static struct status *switch_over(struct fiber *f, struct move *m, struct switch_wait *wait)
{
    struct job_run *run = m->run;
    uint64_t limit_ms = run->job->move->lock_timeout_ms, waited_ms = 0;
    for (uint64_t ms = LOCK_FIRST_MS;; ms = ms < LOCK_MAX_MS ? ms * 2 : ms) {
        TRY(catch_up(f, m));
        struct status *st = try_switch(f, m, wait, limit_ms != 0 && limit_ms < ms ? limit_ms : ms);
        if (!is_kept_out(m, st)) {
            return st;
        }
        status_free(st);
        waited_ms += (1 + PAUSE_FACTOR) * ms;
        if (limit_ms != 0 && waited_ms >= limit_ms) {
            return status_hint(
                status_sql(INVALID, "55P03", "canceling statement due to lock timeout"),
                "Transactions that have used the table are open.");
        }
        (void)snprintf(run->trouble, sizeof(run->trouble),
                       "open transactions that have used table \"%s\"", m->v[0].old->name);
        TRY(job_note(f, run));
        TRY(switch_wait_pause(f, wait, PAUSE_FACTOR * ms));
    }
}

/* ---- the job ---- */

/* A copy would lack the shared rows for good, and no check could find that any more. */
static struct status *check_bases(struct ddl *d, const struct move *m)
{
    const Sherd__V1__BranchDesc *b =
        bases_sort(branch_of(d->router->meta, d->a, m->v[0].old->database_id));
    for (int i = 0; b != NULL && i < m->n; i++) {
        const Sherd__V1__TableDesc *t = m->v[i].old;
        struct status *st = index_check_base(d->f, d->router, b, t, t->indexes[0]);
        if (status_is(st, STATUS_CORRUPT)) {
            status_free(st);
            return status_hint(
                status_sql(CORRUPT, "XX001", "table \"%s\" has a wrong base", t->name),
                "Make the branch again, or restore it from a backup.");
        }
        TRY(st);
    }
    return NULL;
}

static struct status *do_move(struct fiber *f, struct job_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    Sherd__V1__ArchiveJob *job = run->job;
    struct move m;
    TRY(read_plan(&d, run, &m));
    TRY(check_fit(&d, &m));
    bool is_first = job->to == 0;
    if (is_first) {
        TRY(check_bases(&d, &m));
        TRY(job_await_borders(f, d.router));
        TRY(move_watch(&d, &m, &job->move->bytes));
    }
    TRY(meta_timestamp(f, d.router->meta, &m.version));
    job->to = is_first ? m.version : job->to;
    TRY(job_note(f, run));
    TRY(is_first ? NULL : fence_copy(&d, &m, m.version));
    TRY(finish_round(&d, &m));
    struct switch_wait *wait = switch_wait_create(d.router, job);
    struct status *st = switch_over(f, &m, wait);
    switch_wait_destroy(f, wait);
    return st;
}

struct status *move_run(struct fiber *f, struct job_run *run)
{
    struct status *st = do_move(f, run), *cause = NULL;
    /* Rows of a newer form look damaged. */
    if (st != NULL && !error_is_transient(st) && !status_consume(meta_refresh(f, run->router->meta))) {
        cause = move_check(f, run);
    }
    keep_first(&cause, st);
    return cause;
}

struct status *move_undo(struct fiber *f, struct job_run *run)
{
    SCOPED_CHANGE(d, f, run->router);
    struct move m;
    TRY(read_plan(&d, run, &m));
    TRY(fence_copy(&d, &m, UINT64_MAX));
    for (const struct moving *t = m.v; t < m.v + m.n; t++) {
        int n = 0;
        const struct key_span *ranges = new_ranges(&d, t, &n);
        TRY(t->fresh->colocate_with != 0 && bug_on(BUG_MOVE_LEAVES_KEYS)
                ? NULL
                : wipe_ranges(&d, ranges, n));
    }
    ddl_refresh_catalog(&d);
    for (int i = 0; i < m.n; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d.catalog, m.v[i].old->id);
        if (t != NULL && t->changing_job == 0 &&
            t->moving_to == m.v[i].fresh->indexes[0]->index_id) {
            Sherd__V1__TableDesc next = *t; /* Its empty buckets may be merged. */
            next.moving_to = next.moving_near = 0;
            ddl_compare(&d, key_id4(&d, "table/", t->id));
            ddl_put(&d, key_id4(&d, "table/", t->id), &next);
        }
    }
    return job_end(&d, run);
}
