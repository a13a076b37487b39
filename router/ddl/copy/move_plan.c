/* How a move (archive/move.h) begins: by a statement, as a dry run, or because buckets have grown. */
#include "move_plan.h"

#include "ddl/access/permit.h"
#include "ddl/outlook.h"
#include "ddl/publication/publication.h"
#include "stats/live_size.h"

#include "analyze/analyze.h"
#include "entries.h"
#include "router_shared.h"

#include "ddl/table/alter.h"
#include "ddl/table/reshard.h"

#include "base/log.h"
#include "metadata/buckets.h"

#include <inttypes.h>

enum { GROW_AGAIN_MS = 3600000 }; /* after one that failed or was cancelled */

struct gathering {
    struct arena *a;
    struct move *m;
    struct status *st;
};

static bool see_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    struct gathering *g = ctx;
    if (g->m->n == 0 || t->colocate_with == g->m->v[0].old->id) {
        g->st = ARENA_ROOM(g->a, g->m);
        if (g->st == NULL) {
            g->m->v[g->m->n++] = (struct moving){.old = t};
        }
    }
    return g->st == NULL;
}

struct status *move_group(struct ddl *d, const Sherd__V1__TableDesc *t, struct move *out)
{
    struct gathering g = {.a = d->a, .m = out};
    *out = (struct move){0};
    if (see_table(&g, t) && t->sharding == SHERD__V1__SHARDING__SHARDING_HASH) {
        catalog_each_table(d->catalog, see_table, &g);
    }
    return g.st;
}

/* wanted: the new form of t, but for the ids of its indexes. */
static struct status *plan_tables(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__TableDesc *wanted, struct move *m)
{
    TRY(move_group(d, t, m));
    for (int i = 0; i < m->n; i++) {
        TRY(copy_table(d, i == 0 ? wanted : m->v[i].old, &m->v[i].fresh));
        Sherd__V1__TableDesc *fresh = m->v[i].fresh;
        if (i == 0) {
            fresh->colocate_index = fresh->colocate_with != 0 ? fresh->colocate_index : 0;
        } else if (wanted->hash_buckets > 0) {
            fresh->hash_buckets = wanted->hash_buckets;
            fresh->colocate_index = wanted->next_index_id;
        } else {
            colocation_leave(d, fresh);
        }
        for (size_t k = 0; k < fresh->n_indexes; k++) {
            index_renumber(d, fresh, fresh->indexes[k]);
        }
    }
    return NULL;
}

static const char *describe_change(struct ddl *d, const struct moving *t)
{
    if (move_changes_key(t)) {
        return "ADD PRIMARY KEY";
    }
    if (t->fresh->colocate_with != 0) {
        return arena_printf(d->a, "SET (colocate_with = %s)",
                            table_ref(d, table_now(d, t->fresh->colocate_with)));
    }
    if (t->fresh->hash_buckets == 0) {
        return t->fresh->sharding == SHERD__V1__SHARDING__SHARDING_RANGE
                   ? "SET (sharding = 'range')"
                   : "SET (sharding = 'reference')";
    }
    return t->old->colocate_with != 0
               ? "RESET (colocate_with)"
               : arena_printf(d->a, "SET (shards = %u)", t->fresh->hash_buckets);
}

static const char *describe(struct ddl *d, const struct moving *t)
{
    if (!move_changes_key(t) && !sharding_moves_rows(t->old, t->fresh)) {
        const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, t->old->database_id);
        return arena_printf(d->a, "ALTER DATABASE %s IS_BRANCH false: table %s",
                            quoted(d, db != NULL ? db->name : ""), table_ref(d, t->old));
    }
    return arena_printf(d->a, "ALTER TABLE %s %s", table_ref(d, t->old), describe_change(d, t));
}

bool move_splits_first(const struct moving *t)
{
    return t->fresh->hash_buckets > 0 &&
           t->old->sharding != SHERD__V1__SHARDING__SHARDING_REFERENCE;
}

static void add_if_present(struct ddl *d, struct table_set *set, uint32_t id)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, id);
    if (t != NULL) {
        table_set_add(set, d->a, t);
    }
}

/* The tables that the move will hold (schema/moves.h). Those of m come first, in its order. */
static struct table_set tables_to_hold(struct ddl *d, const struct move *m)
{
    struct table_set held = {};
    for (int i = 0; i < m->n; i++) {
        table_set_add(&held, d->a, m->v[i].old);
    }
    add_if_present(d, &held, table_host_id(m->v[0].old));
    add_if_present(d, &held, table_host_id(m->v[0].fresh));
    struct table_set guests = colocation_guests(d, m->v[0].old, true);
    for (int i = 0; i < guests.count; i++) {
        table_set_add(&held, d->a, guests.tables[i]);
    }
    for (int i = 0; i < m->n; i++) {
        for (size_t k = 0; k < m->v[i].old->n_referenced_by; k++) {
            add_if_present(d, &held, m->v[i].old->referenced_by[k]);
        }
    }
    return held;
}

/* A temporary table is not held, because it must be able to go with its session. */
static void put_held(struct ddl *d, Sherd__V1__TableDesc next, uint64_t job_id)
{
    if (version_has(meta_version(d->router->meta), FEATURE_PENDING_MOVES) &&
        !table_is_temporary(d, &next)) {
        next.moving_job = job_id;
    }
    ddl_compare(d, key_id4(d, "table/", next.id));
    ddl_put(d, key_id4(d, "table/", next.id), &next);
}

/* Adds to the change: the ids are reserved, the buckets get their shards, tables and versions are held. */
static struct status *plan_job(struct ddl *d, const struct move *m, Sherd__V1__ArchiveJob **out)
{
    TRY(job_new(d, describe(d, m->v), "", out));
    Sherd__V1__MovePlan *plan = (*out)->move = ARENA_NEW(d->a, Sherd__V1__MovePlan);
    sherd__v1__move_plan__init(plan);
    TRY(ddl_allocate(d, 1, &plan->fence_id));
    plan->tables = ARENA_ARRAY(d->a, Sherd__V1__MoveTable *, m->n);
    for (const struct moving *t = m->v; t < m->v + m->n; t++) {
        Sherd__V1__MoveTable *x = ARENA_NEW(d->a, Sherd__V1__MoveTable);
        Sherd__V1__TableDesc next = *t->old;
        sherd__v1__move_table__init(x);
        x->old = pb_bytes(pb_pack_in(t->old, d->a));
        x->fresh = pb_bytes(pb_pack_in(t->fresh, d->a));
        plan->tables[plan->n_tables++] = x;
        next.next_index_id = t->fresh->next_index_id;
        next.moving_to =
            t == m->v || t->fresh->colocate_with == 0 ? t->fresh->indexes[0]->index_id : 0;
        next.moving_near = t == m->v ? t->fresh->colocate_with : 0;
        put_held(d, next, (*out)->id);
        TRY(move_splits_first(t) && t->fresh->colocate_with == 0
                ? sharding_request_anew(d, t->fresh)
                : NULL);
    }
    struct table_set held = tables_to_hold(d, m);
    for (int i = m->n; i < held.count; i++) {
        put_held(d, *held.tables[i], (*out)->id);
    }
    hold_put(d, (*out)->id, (*out)->id);
    return NULL;
}

static bool has_marked_table(const struct table_set *held)
{
    bool has = false;
    for (int i = 0; i < held->count; i++) {
        has |= held->tables[i]->changing_job != 0;
    }
    return has;
}

uint32_t move_table_id(struct arena *a, const Sherd__V1__ArchiveJob *job)
{
    void *t;
    return job->move == NULL || job->move->n_tables == 0 ||
                   status_consume(pb_unpack(&sherd__v1__table_desc__descriptor, a,
                                            pb_slice(job->move->tables[0]->old), &t))
               ? 0
               : ((Sherd__V1__TableDesc *)t)->id;
}

/* A move that is in the way, or 0. Two that begin at once both compare a descriptor. */
static uint64_t other_move(struct ddl *d, const struct table_set *held)
{
    for (int i = 0; i < held->count; i++) {
        if (move_holding(d->router, held->tables[i]) != 0) {
            return held->tables[i]->moving_job;
        }
    }
    /* One that began before FEATURE_PENDING_MOVES holds no table. */
    struct records l = jobs_list(d->router, d->a);
    for (int i = 0; i < l.n; i++) {
        if (move_table_id(d->a, l.v[i]) == held->tables[0]->id) {
            return ((Sherd__V1__ArchiveJob *)l.v[i])->id;
        }
    }
    return 0;
}

/* ---- by a statement ---- */

bool move_stands_alone(const struct ddl *d, const Sherd__V1__TableDesc *t)
{
    const PgQuery__Node *n = parsed_node(d->parsed, d->index);
    return d->x->is_last && n->node_case == PG_QUERY__NODE__NODE_ALTER_TABLE_STMT &&
           n->alter_table_stmt->cmds[0]->alter_table_cmd->subtype !=
               PG_QUERY__ALTER_TABLE_TYPE__AT_AttachPartition &&
           schema_mark(d->schema) == 0 && schema_job(d->schema) == 0 && t->partition_key == NULL &&
           !table_is_temporary(d, t);
}

bool move_is_possible(const struct ddl *d, const Sherd__V1__TableDesc *t)
{
    const PgQuery__Node *n = parsed_node(d->parsed, d->index);
    return move_stands_alone(d, t) && n->alter_table_stmt->n_cmds == 1;
}

/* Unlike a restore, it ends with its statement; unless that ends because the server does. */
static struct status *see_end(struct ddl *d, struct active_job *job)
{
    uint64_t id = job->held.job_id;
    bool is_running, is_found = true;
    struct status *st = registry_await(d->f, job, &is_running);
    registry_unref(job);
    bool goes_on = router_is_draining(d->router) || d->router->is_closing;
    if (is_running && !goes_on) {
        goes_on = status_consume(registry_cancel(d->f, d->router, id, &is_found)) || !is_found;
    }
    if (st != NULL && goes_on) {
        return job_left_running(id, st);
    }
    if (st != NULL && strcmp(st->sqlstate, MOVE_OVERTAKEN) == 0) {
        ddl_notice(d, "%s; beginning anew", st->message);
        status_free(st);
        return status_new(CONFLICT, "the schema was changed by another session");
    }
    return st;
}

static void tell_of_leaving_guests(struct ddl *d, const struct move *m)
{
    for (int i = 1; i < m->n; i++) {
        if (m->v[i].fresh->colocate_with == 0) {
            ddl_notice(d, "table \"%s\" is no longer co-located with table \"%s\"",
                       m->v[i].old->name, m->v[0].old->name);
        }
    }
}

struct status *move_table(struct ddl *d, const Sherd__V1__TableDesc *t,
                          const Sherd__V1__TableDesc *wanted)
{
    Sherd__V1__ArchiveJob *job;
    struct active_job *run;
    struct move m;
    ddl_change_init(d);
    TRY(plan_tables(d, t, wanted, &m));
    struct table_set held = tables_to_hold(d, &m);
    for (int i = 0; i < held.count; i++) {
        TRY(await_turn_beside_writers(d, held.tables[i], TABLE_ROW_EXCLUSIVE));
    }
    uint64_t other = other_move(d, &held); /* only one that holds no table */
    if (other != 0) {
        return move_await(d->f, d->schema, other);
    }
    TRY(logging_check_new_keys(d, t, m.v[0].fresh, NULL, 0));
    uint64_t bytes = 0;
    for (int i = 0; i < m.n; i++) {
        uint64_t of_table = 0;
        TRY(progress_go_on(d->f, live_size_of(d->f, d->router, m.v[i].old, &of_table)));
        bytes += of_table;
    }
    TRY(outlook_check_room(d, t, bytes));
    TRY(plan_job(d, &m, &job));
    job->move->lock_timeout_ms = schema_patience(d->schema);
    if (version_has(meta_version(d->router->meta), FEATURE_PENDING_MOVES)) {
        txn_id(d->x->txn, &job->move->txn_incarnation, &job->move->txn_counter);
    }
    job->move->needs_statement = d->events != NULL && txn_has_writes(d->x->txn);
    /* Detaching a branch also moves tables, but needs no privilege on them. */
    if (d->permit != NULL && d->permit->node->node_case == PG_QUERY__NODE__NODE_ALTER_TABLE_STMT) {
        job->move->role = authority_role(d->permit->by);
    }
    TRY(job_create(d, job, &run));
    tell_of_leaving_guests(d, &m); /* not before a wait, after which the statement begins anew */
    SCOPED_PROGRESS(progress);
    progress_begin(&progress, d->router, d->f, STEP_KIND(MOVE), t->id);
    progress.step.job_id = run->held.job_id;
    progress.step.table_bytes = bytes;
    registry_start(run);
    return see_end(d, run);
}

/* ---- a dry run ---- */

struct census {
    struct entries *e;
    uint64_t *buckets; /* bytes of rows */
    uint64_t rows, entries, bytes;
};

static struct status *count_page(struct census *x, struct slice versions)
{
    enum { BUCKET_AT = 8 }; /* sql/codec.h */
    struct entries *e = x->e;
    struct reader page;
    struct row_version v;
    for (reader_init(&page, versions); page.pos != page.end;) {
        if (!row_version_read(&page, &v)) {
            return status_new(CORRUPT, "damaged rows");
        }
        if (v.is_deleted) {
            continue;
        }
        TRY(entries_decode(e, v.row));
        TRY(entries_make(e));
        x->buckets[e->t->hash_buckets > 0 ? get_u16(e->key.data + BUCKET_AT) : 0] +=
            e->key.len + v.row.len;
        x->rows++;
        x->bytes += e->key.len + v.row.len;
        for (int i = 0; i < e->n; i++, x->entries++) {
            x->bytes += e->v[i].key.len + e->v[i].value.len;
        }
    }
    return NULL;
}

/* Adds the bytes of its rows to their buckets. */
static struct status *count_table(struct ddl *d, const struct moving *t, uint64_t *buckets)
{
    SCOPED_ARENA(a);
    SCOPED_ARENA(of_page);
    struct census x = {.buckets = buckets};
    Sherd__V1__ExportRange range = SHERD__V1__EXPORT_RANGE__INIT;
    Sherd__V1__ExportRequest q = SHERD__V1__EXPORT_REQUEST__INIT;
    int nspans;
    const struct key_span *spans = index_spans(a, t->old, t->old->indexes[0], &nspans);
    TRY(txn_read_timestamp(d->f, d->x->txn, &q.to));
    TRY(entries_open(d, a, t->fresh, &x.e));
    q.from = q.to;
    q.with_base = true;
    for (int i = 0; i < nspans; i++) {
        range.start = pb_bytes(spans[i].start);
        range.end = pb_bytes(spans[i].end);
        for (q.range = &range; q.range != NULL;) {
            Sherd__V1__ExportReply *page;
            TRY(export_next(d->f, d->router, &q, of_page, &page));
            TRY(page->versions.len > 0 ? count_page(&x, pb_slice(page->versions)) : NULL);
        }
    }
    ddl_notice(d,
               "table \"%s\": %" PRIu64 " rows and %" PRIu64
               " index entries would be rewritten, %" PRIu64 " kB for each replica",
               t->old->name, x.rows, x.entries, (x.bytes + 1023) / 1024);
    return NULL;
}

struct status *move_dry_run(struct ddl *d, const Sherd__V1__TableDesc *t,
                            const Sherd__V1__TableDesc *wanted)
{
    struct move m;
    uint64_t *buckets = ARENA_ARRAY(d->a, uint64_t, wanted->hash_buckets + t->hash_buckets + 1);
    uint64_t least = UINT64_MAX, most = 0;
    const PgQuery__Node *n = parsed_node(d->parsed, d->index);
    if (n->node_case == PG_QUERY__NODE__NODE_ALTER_TABLE_STMT && n->alter_table_stmt->n_cmds > 1) {
        return status_new(INVALID, "dry_run cannot be combined with other commands of ALTER TABLE");
    }
    if (!sharding_moves_rows(t, wanted)) {
        ddl_notice(d, "table \"%s\" is sharded like that already", t->name);
        return NULL;
    }
    TRY(plan_tables(d, t, wanted, &m));
    tell_of_leaving_guests(d, &m);
    for (int i = 0; i < m.n; i++) {
        TRY(count_table(d, &m.v[i], buckets));
    }
    for (uint32_t i = 0; i < wanted->hash_buckets; i++) {
        least = buckets[i] < least ? buckets[i] : least;
        most = buckets[i] > most ? buckets[i] : most;
    }
    if (wanted->hash_buckets > 0) {
        ddl_notice(d, "%u buckets would hold from %" PRIu64 " to %" PRIu64 " kB of rows",
                   wanted->hash_buckets, (least + 1023) / 1024, (most + 1023) / 1024);
    }
    ddl_notice(d, "writers would %s; nothing was changed",
               move_is_possible(d, t) ? "go on" : "wait until the transaction ends");
    return NULL;
}

/* ---- by itself ---- */

struct status *move_grow(struct fiber *f, struct router *r, uint64_t space)
{
    SCOPED_CHANGE(d, f, r);
    struct slice key = key_id8(&d, META_PREFIX_GROW, space), tried;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d.catalog, (uint32_t)(space >> 32));
    uint64_t revision, now = (uint64_t)loop_wall_ms(r->loop);
    if (!meta_get(r->meta, key, &tried, &revision) || router_is_draining(r)) {
        return NULL;
    }
    ddl_compare_revision(&d, key, revision);
    if (t == NULL || t->n_indexes == 0 || table_row_head(t) != space ||
        (tried.len == 8 && now > get_u64(tried.data) + GROW_AGAIN_MS)) {
        ddl_delete(&d, key);
        return ddl_commit(&d);
    }
    if (tried.len == 8) {
        return NULL;
    }
    Sherd__V1__TableDesc wanted = *t;
    Sherd__V1__ArchiveJob *job;
    struct active_job *run;
    struct move m;
    wanted.hash_buckets =
        t->hash_buckets * 2 < META_BUCKETS_MAX ? t->hash_buckets * 2 : META_BUCKETS_MAX;
    TRY(plan_tables(&d, t, &wanted, &m));
    struct table_set held = tables_to_hold(&d, &m);
    if (other_move(&d, &held) != 0 || has_marked_table(&held)) {
        return NULL;
    }
    TRY(plan_job(&d, &m, &job));
    job->is_scheduled = true;
    ddl_put_bytes(&d, key, key_id8(&d, "", now));
    TRY(job_create(&d, job, &run));
    LOGI("ddl", "buckets have outgrown their shards: %s", job->what);
    registry_start(run);
    registry_unref(run);
    return NULL;
}
