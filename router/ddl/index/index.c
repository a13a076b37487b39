/*
 * CREATE INDEX.
 *
 * As a statement of its own it works beside readers and writers, in F1's states: the index is put
 * DELETE_ONLY together with a job, and the shards are fenced at that version; then WRITE_ONLY, and
 * fenced again, so that every writer maintains it; it is filled in small transactions, and becomes
 * PUBLIC with the job's end. Between two fences writers of two neighbouring states are at work:
 * while some do not know the index, nobody makes entries that they would leave behind. A fence
 * would end the transactions that work with what is older: they are waited for, ten seconds each
 * time. Whoever finds the job without its router goes on from its state; filling twice does no
 * harm.
 *
 * A vector index is trained while it is DELETE_ONLY, so that all writers have its centroids before any
 * of them makes an entry.
 *
 * Inside a larger transaction, for an empty table, and for ALTER TABLE ... ADD UNIQUE, the table is
 * locked as by any other change, and the index is filled at once.
 *
 * Entries carry the timestamps of their filling: a snapshot from before must not use the index
 * (IndexDesc.usable_from).
 */
#include "ddl/ddl.h"
#include "ddl/generated_names.h"
#include "ddl/rows.h"
#include "ddl/table/constraints.h"
#include "ddl/table/temporary.h"
#include "ddl/table/virtual.h"
#include "txn/tenant_share.h"

#include "index_method.h"
#include "index_sharding.h"
#include "jobs/registry.h"
#include "reindex.h"
#include "router_internal.h"
#include "schema/table_users.h"
#include "schema/wipe_ranges.h"
#include "vector_build.h"

#include "analyze/key_element.h"
#include "analyze/refused.h"
#include "base/buggify.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "ddl/access/permit.h"
#include "ddl/outlook.h"
#include "ddl/partition/partition.h"
#include "ddl/table/tuning.h"
#include "ddl/type/collations.h"
#include "ddl/type/dropped_field.h"
#include "metadata/jobs.h"
#include "router/suspects.h"

#include <stdio.h>
#include <string.h>

#define USERS_PATIENCE_MS 10000

static struct status *index_columns(struct ddl *d, Sherd__V1__TableDesc *t,
                                    const PgQuery__IndexStmt *s, Sherd__V1__IndexDesc *ix)
{
    ix->columns = ARENA_ARRAY(d->a, Sherd__V1__IndexColumn *, s->n_index_params);
    for (size_t i = 0; i < s->n_index_params; i++) {
        const PgQuery__IndexElem *e = s->index_params[i]->index_elem;
        struct plain_element plain = {0};
        if (e->name == NULL || e->name[0] == '\0') {
            TRY(key_element_column(d->f, &d->x->env, d->a, t, e->expr, "index expression", &plain));
            TRY(plain.column == NULL ? index_expression(d, t, e->expr, &plain.column) : NULL);
        } else if ((plain.column = find_column(t, e->name)) == NULL) {
            return status_sql(NOT_FOUND, "42703", "column \"%s\" does not exist", e->name);
        }
        Sherd__V1__IndexColumn *out = ix->columns[i] = ARENA_NEW(d->a, Sherd__V1__IndexColumn);
        sherd__v1__index_column__init(out);
        out->ordinal = plain.column->ordinal;
        if (e->n_collation > 0) {
            plain.collation = e->collation;
            plain.ncollation = e->n_collation;
        }
        if (plain.ncollation > 0) {
            Sherd__V1__ColumnDesc as = *plain.column;
            TRY(column_collation(d, &as, plain.collation, plain.ncollation));
            out->collation = as.collation;
        }
        out->desc = e->ordering == PG_QUERY__SORT_BY_DIR__SORTBY_DESC;
        out->nulls_first =
            e->nulls_ordering == PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_FIRST ||
            (e->nulls_ordering != PG_QUERY__SORT_BY_NULLS__SORTBY_NULLS_LAST && out->desc);
        ix->n_columns = i + 1;
    }
    return NULL;
}

static Sherd__V1__IndexDesc *index_of(const Sherd__V1__TableDesc *t, uint32_t index_id)
{
    return (Sherd__V1__IndexDesc *)table_index(t, index_id);
}

/* ---- beside writers ---- */

/* PUBLIC, and the job is done. */
static struct status *publish(struct ddl *d, const Sherd__V1__JobDesc *job, uint64_t revision,
                              const Sherd__V1__TableDesc *t)
{
    Sherd__V1__TableDesc *next;
    TRY(copy_table(d, t, &next));
    Sherd__V1__IndexDesc *ix = index_of(next, job->schema->index_id);
    TRY(meta_timestamp(d->f, router_meta(d->router), &ix->usable_from));
    ix->state = SHERD__V1__INDEX_STATE__INDEX_PUBLIC;
    next->version++;
    next->changing_job = 0;
    struct slice key = key_id4(d, "table/", t->id);
    ddl_compare_revision(d, job_key(d, job->id), revision);
    ddl_compare(d, key);
    ddl_put(d, key, next);
    ddl_delete(d, job_key(d, job->id));
    return ddl_commit(d);
}

/* Without the index; the job goes on as an aborted one. */
static struct status *take_back(struct ddl *d, const Sherd__V1__JobDesc *job, uint64_t revision,
                                const Sherd__V1__TableDesc *t)
{
    Sherd__V1__SchemaChange x = *job->schema;
    Sherd__V1__JobDesc aborted = *job;
    Sherd__V1__SchemaWipe wipe = SHERD__V1__SCHEMA_WIPE__INIT, *wipes[1] = {&wipe};
    Sherd__V1__SchemaLock lock = SHERD__V1__SCHEMA_LOCK__INIT, *locks[1] = {&lock};
    aborted.schema = &x;
    x.state = SHERD__V1__SCHEMA_STATE__SCHEMA_ABORTED;
    ddl_compare_revision(d, job_key(d, job->id), revision);
    if (t != NULL) {
        Sherd__V1__TableDesc *next;
        TRY(copy_table(d, t, &next));
        const Sherd__V1__IndexDesc *ix = index_of(next, x.index_id);
        ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, ix->name));
        size_t n = 0;
        for (size_t i = 0; i < next->n_indexes; i++) {
            if (next->indexes[i] != ix) {
                next->indexes[n++] = next->indexes[i];
            }
        }
        next->n_indexes = n;
        lock.table_id = t->id;
        lock.version = next->version++;
        lock.mode = TABLE_SHARE;
        /* No writer is fenced if none makes entries yet, or for a copy, whose late entries are
         * never read. */
        if (ix->replaces_oid != 0 || ix->state == SHERD__V1__INDEX_STATE__INDEX_DELETE_ONLY) {
            lock.mode = TABLE_SHARE_UPDATE_EXCLUSIVE;
        }
        wipe_init_indexes(d->a, &wipe, t, x.index_id, x.index_id + 1);
        x.n_locks = x.n_wipe_aborted = 1;
        x.locks = locks;
        x.wipe_aborted = wipes;
        struct slice key = key_id4(d, "table/", t->id);
        ddl_compare(d, key);
        ddl_put(d, key, next);
    }
    ddl_put(d, job_key(d, job->id), &aborted);
    struct permit *permit = d->permit;
    d->permit = NULL; /* Cleaning up needs no privilege. */
    struct status *st = ddl_commit(d);
    d->permit = permit;
    return st;
}

/* The wait blocks nobody, so it goes on after lock_timeout, and only tells the client. */
static struct status *await_writers(struct ddl *d, struct table_users *users)
{
    uint64_t timeout_ms = d->x != NULL && d->schema != NULL ? schema_patience(d->schema) : 0;
    if (timeout_ms != 0 && timeout_ms < USERS_PATIENCE_MS) {
        users->timeout_ms = timeout_ms;
        struct status *st = table_users_wait(d->f, d->router, users, NULL);
        if (st == NULL || strcmp(st->sqlstate, "55P03") != 0) {
            return st;
        }
        status_free(st);
        st = status_sql(INVALID, "01000", "the index build has waited beyond lock_timeout");
        st = status_detail(st,
                           "It waits for earlier writers of the table, and blocks no others. "
                           "Writers that are still open after %d s cannot commit.",
                           USERS_PATIENCE_MS / 1000);
        env_notice(&d->x->env, status_hint(st, "Set statement_timeout to make the build give way."),
                   "WARNING");
        users->timeout_ms = USERS_PATIENCE_MS - timeout_ms;
    }
    return table_users_wait(d->f, d->router, users, NULL);
}

/* From here on nobody writes with an older version of the table. A transaction that does is waited
 * for, but not for ever: then it is refused at its commit. A build that nobody has asked for
 * gives way to the transaction instead. */
static struct status *fence_version(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t index_id)
{
    struct router *r = d->router;
    uint32_t writing = mode_bit(TABLE_ROW_EXCLUSIVE);
    struct table_users users = {.tables = &t->id,
                                .modes = &writing,
                                .ntables = 1,
                                .below_version = t->version,
                                .revision = meta_revision(r->meta),
                                .timeout_ms = USERS_PATIENCE_MS};
    struct status *st = await_writers(d, &users);
    if (st != NULL && strcmp(st->sqlstate, "55P03") != 0) {
        return st;
    }
    bool is_late = status_consume(st);
    if (is_late && index_of(t, index_id)->replaces_oid != 0) {
        return status_sql(LIMIT, "55P03", "a long transaction is writing to table \"%s\"", t->name);
    }
    return fence_table(d, t->id, t->version, true);
}

/* Commits the next version of the table. *t: the new descriptor. */
static struct status *put_step(struct ddl *d, const Sherd__V1__JobDesc *job, uint64_t revision,
                               Sherd__V1__TableDesc *next, const Sherd__V1__TableDesc **t)
{
    next->version++;
    struct slice key = key_id4(d, "table/", next->id);
    ddl_compare_revision(d, job_key(d, job->id), revision);
    ddl_compare(d, key);
    ddl_put(d, key, next);
    TRY(ddl_commit(d));
    *t = catalog_table_by_id(d->catalog, next->id);
    return *t != NULL && (*t)->version == next->version
               ? NULL
               : status_new(CONFLICT, "another router has taken over the job");
}

static struct status *train(struct ddl *d, const Sherd__V1__JobDesc *job, uint64_t revision,
                            const Sherd__V1__TableDesc **t)
{
    Sherd__V1__TableDesc *next;
    bool is_trained;
    TRY(copy_table(d, *t, &next));
    TRY(vector_index_train(d, next, index_of(next, job->schema->index_id), NULL, &is_trained));
    return is_trained ? put_step(d, job, revision, next, t) : NULL;
}

/* Every writer deletes its entries; from now on they may make them. *t: the new descriptor. */
static struct status *let_write(struct ddl *d, const Sherd__V1__JobDesc *job, uint64_t revision,
                                const Sherd__V1__TableDesc **t)
{
    Sherd__V1__TableDesc *next;
    TRY(train(d, job, revision, t));
    TRY(fence_version(d, *t, job->schema->index_id));
    TRY(copy_table(d, *t, &next));
    index_of(next, job->schema->index_id)->state = SHERD__V1__INDEX_STATE__INDEX_WRITE_ONLY;
    return put_step(d, job, revision, next, t);
}

/* If this crashes the node, the job's next owner fails here and removes the index. */
static struct status *fill_unless_blocked(struct ddl *d, const Sherd__V1__JobDesc *job,
                                          const Sherd__V1__TableDesc *t)
{
    struct suspect_step step;
    TRY(suspect_step_begin(job->id, slice_str("the build of an index"), &step));
    failpoint_crash(FP_JOB_RUN, index_of(t, job->schema->index_id)->replaces_oid);
    struct cpu_share own = fiber_set_share(d->f, tenant_background(fiber_share(d->f)));
    struct status *st = backfill(d, t, &job->schema->index_id, 1, NULL);
    (void)fiber_set_share(d->f, own);
    suspect_step_end(step);
    return st;
}

struct status *index_build(struct ddl *d, const Sherd__V1__JobDesc *job, uint64_t revision)
{
    uint32_t table_id = job->schema->table_id, index_id = job->schema->index_id;
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, table_id);
    if (t == NULL || t->changing_job != job->id || index_of(t, index_id) == NULL) {
        return take_back(d, job, revision, NULL);
    }
    struct status *st = NULL;
    if (index_of(t, index_id)->state == SHERD__V1__INDEX_STATE__INDEX_DELETE_ONLY) {
        st = let_write(d, job, revision, &t);
        crash_at(CRASH_INDEX_WRITABLE);
    }
    if (st == NULL) {
        st = fence_version(d, t, index_id);
    }
    if (st == NULL) { /* The waits for locks and writers are over. */
        st = permit_again(d);
    }
    if (st == NULL) {
        st = fill_unless_blocked(d, job, t);
    }
    crash_at(CRASH_INDEX_FILLED);
    if (st == NULL) {
        st = publish(d, job, revision, t);
    }
    if (st == NULL) {
        return NULL;
    }
    if (d->x == NULL && error_is_transient(st)) {
        return st; /* the job is tried again */
    }
    struct status *back = take_back(d, job, revision, t);
    if (back == NULL) {
        return st;
    }
    LOGW("ddl", "rolling back index %u of table %u: %s", index_id, table_id, back->message);
    status_free(back);
    if (d->x == NULL) {
        return st;
    }
    /* The job may still be there, and then finishes the index. */
    struct status *unknown =
        status_detail(status_new(UNKNOWN_OUTCOME, "the outcome of the index build is not known"),
                      "It has failed, and could not be rolled back: %s.", st->message);
    status_free(st);
    return status_hint(unknown, "It may be finished in the background. See sherd_jobs.");
}

/* Puts the index and its job. */
struct status *index_create_online(struct ddl *d, Sherd__V1__TableDesc *t,
                                   const Sherd__V1__IndexDesc *ix)
{
    struct router *r = d->router;
    struct held_job held = {0};
    uint32_t id;
    TRY(ddl_allocate(d, 1, &id));
    Sherd__V1__JobDesc job = SHERD__V1__JOB_DESC__INIT;
    Sherd__V1__SchemaChange x = SHERD__V1__SCHEMA_CHANGE__INIT;
    job.id = id;
    job.kind = SHERD__V1__JOB_KIND__JOB_SCHEMA;
    job.schema = &x;
    x.state = SHERD__V1__SCHEMA_STATE__SCHEMA_BUILDING;
    x.node_id = r->node_id;
    x.incarnation = r->incarnation;
    x.what = (char *)(uintptr_t) "CREATE INDEX";
    x.table_id = t->id;
    x.index_id = ix->index_id;
    t->version++;
    t->changing_job = job.id;
    struct slice key = key_id4(d, "table/", t->id);
    struct slice name_key = key_rel_name(d, t->database_id, t->schema_id, ix->name);
    ddl_compare(d, key);
    ddl_put(d, key, t);
    ddl_must_not_exist(d, name_key);
    ddl_put_bytes(d, name_key, rel_value(d, 'i', t->id));
    ddl_must_not_exist(d, job_key(d, job.id));
    ddl_put(d, job_key(d, job.id), &job);
    held_job_take(r, &held, JOB_SCHEMA, id); /* Nobody else knows the id. */
    held_job_runs_on(r, &held, d->f);
    struct status *st = ddl_commit(d);
    if (st == NULL) {
        crash_at(CRASH_INDEX_ADDED);
        uint64_t revision = 0;
        const Sherd__V1__JobDesc *is = meta_job_get(r->meta, job.id, d->a, &revision);
        st = is != NULL ? index_build(d, is, revision)
                        : status_new(CONFLICT, "another router has taken over the job");
        if (status_is(st, STATUS_CONFLICT)) { /* no reason to begin anew */
            status_free(st);
            st = status_hint(status_new(UNKNOWN_OUTCOME, "the index could not be completed here"),
                             "See pg_catalog.sherd_jobs whether it is being completed elsewhere.");
        }
    }
    held_job_release(r, &held);
    if (st != NULL) { /* if it was not undone yet, that is gone on with */
        registry_request(r, JOB_SCHEMA, job.id);
    }
    return st;
}

/* CREATE INDEX and nothing else in its transaction. */
static bool is_alone(const struct ddl *d, const Sherd__V1__TableDesc *t)
{
    const PgQuery__Node *n = parsed_node(d->parsed, d->index);
    return d->x->is_last && !table_is_partitioned(t) &&
           n->node_case == PG_QUERY__NODE__NODE_INDEX_STMT;
}

/* An empty table is indexed under a lock, which takes half as many log writes. If that lock would
 * have to wait, the statement starts again; it then has a job, and works beside writers. */
static struct status *add_if_unused(struct ddl *d, Sherd__V1__TableDesc *t,
                                    Sherd__V1__IndexDesc *ix)
{
    schema_set_nowait(d->schema, true);
    struct status *st = index_add_locked(d, t, ix);
    schema_set_nowait(d->schema, false);
    if (st != NULL && strcmp(st->sqlstate, "55P03") == 0) {
        status_free(st);
        return status_new(CONFLICT, "the table is in use");
    }
    return st;
}

struct status *ddl_create_index(struct ddl *d, const PgQuery__IndexStmt *s)
{
    d->tag = "CREATE INDEX";
    const Sherd__V1__TableDesc *t;
    TRY(find_table_or_view(d, s->relation->schemaname, s->relation->relname,
                           s->isconstraint ? NEED_NOTHING : NEED_OWNER | NEED_CREATE, false, &t));
    if (table_has_view(t)) {
        return status_detail(
            status_sql(INVALID, "42809", "cannot create index on relation \"%s\"", t->name),
            "This operation is not supported for views.");
    }
    TRY(check_nothing_pending(d, t, "CREATE INDEX"));
    if (!s->isconstraint) { /* ALTER TABLE has done it. */
        outlook_expect_family(d, t);
    }
    if (s->concurrent && table_is_partitioned(t)) {
        return status_hint(
            status_new(UNSUPPORTED, "cannot create index on partitioned table \"%s\" concurrently",
                       t->name),
            "Create the index on each partition first; the one on the table then takes them over.");
    }
    TRY(check_tablespace(s->table_space));
    TRY(check_index_options(d, s->access_method, s->n_options, s->options));
    if (s->idxname != NULL && s->idxname[0] != '\0' &&
        relation_exists(d, t->schema_id, s->idxname)) {
        if (s->if_not_exists) {
            ddl_notice(d, "relation \"%s\" already exists, skipping", s->idxname);
            return NULL;
        }
        return status_sql(ALREADY_EXISTS, "42P07", "relation \"%s\" already exists", s->idxname);
    }
    TRY(txn_may_grow(d->f, d->x->txn, t->id, 0, 0));
    /* A temporary table has no other writers. Its ids need the transaction (temporary_ids.h). */
    bool is_online = is_alone(d, t) && !table_is_temporary(d, t), is_empty = false;
    if (is_online) {
        TRY(await_turn_beside_writers(d, t, d->locking.mode));
    }
    if (is_online && !s->concurrent && schema_job(d->schema) == 0) {
        TRY(table_is_empty(d, t, &is_empty));
    }
    Sherd__V1__TableDesc *next;
    TRY(copy_table(d, t, &next));
    Sherd__V1__IndexDesc *ix = add_index(d, next);
    TRY(index_columns(d, next, s, ix));
    TRY(index_set_method(d, next, s, ix));
    ix->inverted &= s->n_exclude_op_names == 0; /* An exclusion constraint has ordinary keys. */
    TRY(index_predicate(d, t, s->where_clause, ix));
    TRY(index_including(d, t, s->n_index_including_params, s->index_including_params, ix));
    uint32_t oid;
    TRY(allocate_in_schema(d, t->schema_id, TEMPORARY_PART, &oid));
    ix->oid = oid;
    PgQuery__Constraint when = PG_QUERY__CONSTRAINT__INIT;
    when.deferrable = s->deferrable;
    when.initdeferred = s->initdeferred;
    ix->deferral = constraint_deferral(&when);
    ix->primary_later = s->primary;
    ix->unique = s->unique && ix->deferral == SHERD__V1__DEFERRAL__DEFERRAL_NEVER;
    ix->nulls_not_distinct = s->nulls_not_distinct;
    ix->constraint = s->isconstraint;
    ix->name =
        s->idxname != NULL && s->idxname[0] != '\0'
            ? arena_strdup(d->a, s->idxname)
            : choose_index_name(d, t, ix, s->primary ? NULL : index_names(d, next, ix),
                                s->primary         ? "pkey"
                                : !s->isconstraint ? "idx"
                                : s->unique        ? "key"
                                                   : "excl");
    TRY(virtual_check_index(d, next, ix));
    TRY(index_verify_equality(d->catalog, next, ix));
    TRY(index_set_order(d, next, ix));
    tuning_merge(d, s->n_options, s->options, false, &ix->n_options, &ix->options);
    TRY(vector_index_check(next, ix));
    ix->state = SHERD__V1__INDEX_STATE__INDEX_DELETE_ONLY;
    TRY(s->n_exclude_op_names > 0 ? exclusion_define(d, next, s, ix) : NULL);
    TRY(index_sharding_take(d, next, ix, s->n_options, s->options, false));
    index_renumber(d, next, ix);
    if (is_online) {
        return is_empty ? add_if_unused(d, next, ix) : index_create_online(d, next, ix);
    }
    TRY(index_add_locked(d, next, ix));
    /* ALTER TABLE sees to the partitions for a constraint. */
    return s->isconstraint
               ? NULL
               : partitions_follow(d, t, s->relation->inh ? FOLLOW_CHANGE : FOLLOW_ONLY);
}

struct status *index_add_locked(struct ddl *d, Sherd__V1__TableDesc *t, Sherd__V1__IndexDesc *ix)
{
    TRY(dropped_fields_refuse_keys(d, t));
    ix->state = SHERD__V1__INDEX_STATE__INDEX_PUBLIC; /* for nobody but us until it is filled */
    if (!schema_is_new(d->schema, t->id) || txn_has_written(d->x->txn, t->id)) {
        ix->usable_from = INDEX_USABLE_BY_MAKER;
    }
    ddl_raise_version(d, t);
    struct slice key = key_id4(d, "table/", t->id);
    struct slice name_key = key_rel_name(d, t->database_id, t->schema_id, ix->name);
    ddl_compare(d, key);
    ddl_put(d, key, t);
    ddl_must_not_exist(d, name_key);
    ddl_put_bytes(d, name_key, rel_value(d, 'i', t->id));
    TRY(ddl_apply(d));
    TRY(fill_locked(d, t, ix->index_id));
    return check_no_duplicates(d, t, ix);
}
