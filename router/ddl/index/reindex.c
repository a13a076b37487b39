/*
 * REINDEX never reads the old entries, so it repairs whatever is wrong with them. The index gets a
 * new id, which is a new and empty key range. That is filled from the table's rows, and the old
 * range is deleted after the commit. The index keeps its oid and its name.
 *
 * There are two ways to get there:
 *
 *   locked  The statement's transaction locks the table and fills the new range. This can be rolled
 *           back, and works inside a transaction block.
 *   online  A copy of the index is built beside writers, as by CREATE INDEX. A short transaction of
 *           its own then locks the table, gives the copy's range to the index, and drops the copy.
 */
#include "reindex.h"

#include "analyze/rules/stale.h"
#include "base/scoped.h"
#include "catalog/collation.h"
#include "catalog/derived/rule_marks.h"
#include "catalog/partition.h"
#include "ddl/access/permit.h"
#include "ddl/outlook.h"
#include "ddl/partition/partition_progress.h"
#include "ddl/rows.h"
#include "ddl/table/alter.h"
#include "ddl/table/constraints.h"
#include "ddl/table/reshard.h"
#include "ddl/type/collations.h"
#include "index_ids.h"
#include "vector_build.h"

enum { CONFLICT_TRIES_MAX = 20 };

/* Each step brings a new catalog, so what is left to do is kept by ids. */
struct reindex_target {
    uint32_t table_id;
    uint32_t index_oid; /* 0: all secondary indexes */
};

static Sherd__V1__IndexDesc *index_by_oid(const Sherd__V1__TableDesc *t, uint32_t oid)
{
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        if (t->indexes[i]->oid == oid) {
            return t->indexes[i];
        }
    }
    return NULL;
}

static bool is_to_rebuild(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix,
                          uint32_t index_oid)
{
    if (ix->primary || ix->state != SHERD__V1__INDEX_STATE__INDEX_PUBLIC || ix->replaces_oid != 0 ||
        (index_oid != 0 && ix->oid != index_oid)) {
        return false;
    }
    /* The index of a partitioned table has no entries, but it records the collation's version. */
    return !table_is_partitioned(t) || status_consume(index_keys_check(ix));
}

static void tell_done(struct ddl *d, const char *name, struct reindex_options options)
{
    if (options.is_verbose) {
        env_notice(&d->x->env, status_sql(INVALID, "00000", "index \"%s\" was reindexed", name),
                   "INFO");
    }
}

/* ---- under a lock ---- */

/* The table's rows are the entries of its primary key, so rebuilding that rewrites the table. */
static struct status *rebuild_primary(struct ddl *d, const Sherd__V1__TableDesc *t,
                                      struct reindex_options options)
{
    const char *name = t->indexes[0]->name;
    if (options.is_online) {
        ddl_notice(
            d,
            "skipping \"%s\": it stores the table's rows, which cannot be rewritten concurrently",
            name);
        return NULL;
    }
    Sherd__V1__TableDesc *fresh;
    TRY(copy_table(d, t, &fresh));
    TRY(rewrite_table(d, t, fresh, NULL, 0));
    tell_done(d, name, options);
    return NULL;
}

static struct status *fill_rebuilt(struct ddl *d, Sherd__V1__TableDesc *t, const uint32_t *ids,
                                   int n)
{
    struct txn *own;
    TRY(begin_fill(d, t, ids[0], t->next_index_id, &own));
    note_index_of_newest_rows(d, t);
    for (int i = 0; i < n; i++) {
        TRY(vector_index_train_locked(d, t, ids[i], own));
    }
    TRY(backfill(d, t, ids, n, own));
    if (own == NULL) {
        TRY(schema_settle(d->f, d->schema));
    }
    for (int i = 0; i < n; i++) {
        TRY(check_no_duplicates(d, t, table_index(t, ids[i])));
    }
    return NULL;
}

static struct status *rebuild_locked(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     uint32_t index_oid, struct reindex_options options)
{
    Sherd__V1__TableDesc *fresh;
    uint32_t *old_ids = ARENA_ARRAY(d->a, uint32_t, t->n_indexes);
    uint32_t *new_ids = ARENA_ARRAY(d->a, uint32_t, t->n_indexes);
    bool has_rows = !is_empty_new(d, t) && !table_is_partitioned(t);
    int n = 0;
    TRY(index_ids_admit_rewrite(t));
    TRY(copy_table(d, t, &fresh));
    for (size_t i = 0; i < fresh->n_indexes; i++) {
        Sherd__V1__IndexDesc *ix = fresh->indexes[i];
        if (is_to_rebuild(t, ix, index_oid)) {
            old_ids[n] = ix->index_id;
            ix->usable_from = has_rows ? INDEX_USABLE_BY_MAKER : ix->usable_from;
            TRY(index_renew_rules(d, fresh, ix));
            index_renumber(d, fresh, ix);
            new_ids[n++] = ix->index_id;
        }
    }
    if (n == 0) {
        return NULL;
    }
    TRY(move_references(d, t, fresh));
    TRY(commit_table(d, fresh));
    if (has_rows) {
        /* Other statements rebuild indexes that PostgreSQL would leave as they are. */
        d->rebuilds_unasked =
            d->permit == NULL || d->permit->node->node_case != PG_QUERY__NODE__NODE_REINDEX_STMT;
        struct status *st = fill_rebuilt(d, fresh, new_ids, n);
        d->rebuilds_unasked = false;
        TRY(st);
    }
    for (int i = 0; i < n; i++) {
        if (has_rows) {
            schema_wipe(d->schema, t, old_ids[i], old_ids[i] + 1);
        }
        tell_done(d, table_index(fresh, new_ids[i])->name, options);
    }
    return NULL;
}

/* ---- beside writers ---- */

/* The copy has the same entries as the index, but is no constraint and belongs to no parent. */
struct status *reindex_build_copy(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t index_oid,
                                  uint32_t copy_oid, enum reindex_copy form)
{
    Sherd__V1__TableDesc *next, *spare;
    TRY(copy_table(d, t, &next));
    TRY(copy_table(d, t, &spare));
    Sherd__V1__IndexDesc *copy = add_index(d, next);
    *copy = *index_by_oid(spare, index_oid);
    bool is_training = d->x == NULL && !index_is_abandoned(copy);
    if (!is_training) {
        TRY(index_renew_rules(d, next, copy));
        ruled_record(d->catalog, d->a, next, ruled_index(copy));
    }
    if (d->x != NULL) {
        copy->name = choose_name(d, t->schema_id, copy->name, NULL, "ccnew");
        copy->replaces_oid = 0;
    } else {
        copy->name =
            arena_printf(d->a, "sherd_%s_%u", is_training ? "training" : "rebuild", copy_oid);
        copy->replaces_oid = index_oid;
    }
    copy->oid = copy_oid;
    index_renumber(d, next, copy);
    copy->state = SHERD__V1__INDEX_STATE__INDEX_DELETE_ONLY;
    copy->constraint = copy->primary_later = false;
    copy->is_clustered = copy->is_replica_identity = false;
    if (form == REINDEX_COPY) {
        copy->deferral = SHERD__V1__DEFERRAL__DEFERRAL_NEVER;
        copy->without_overlaps = false;
        copy->exclude_method = arena_strdup(d->a, "");
    } else if (copy->unique) {
        copy->unique = false;
        copy->deferral = SHERD__V1__DEFERRAL__DEFERRAL_IMMEDIATE;
    }
    copy->parent_oid = 0;
    copy->usable_from = 0;
    return index_create_online(d, next, copy);
}

/* Another session may have dropped the table or either index since the copy was begun. */
static struct status *take_over_copy(struct ddl *d, struct reindex_target target, uint32_t copy_oid)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, target.table_id);
    if (t == NULL || index_by_oid(t, copy_oid) == NULL) {
        return status_sql(NOT_FOUND, "42704", "an index was dropped while it was being rebuilt");
    }
    Sherd__V1__TableDesc *next;
    TRY(copy_table(d, t, &next));
    Sherd__V1__IndexDesc *ix = index_by_oid(next, target.index_oid);
    const Sherd__V1__IndexDesc *copy = index_by_oid(next, copy_oid);
    if (ix != NULL && copy->replaces_oid != 0 && index_is_abandoned(copy)) {
        return status_new(CONFLICT, "the rules of the index have changed meanwhile");
    }
    uint32_t unused_id = ix != NULL ? ix->index_id : copy->index_id;
    if (ix != NULL) {
        ix->index_id = copy->index_id;
        ix->columns = copy->columns;
        ix->unicode_text = copy->unicode_text;
        ix->compares_by_operator = copy->compares_by_operator;
        ix->icu_major = copy->icu_major;
        ix->stemmer = copy->stemmer;
        ix->spatial_libraries = copy->spatial_libraries;
        ix->n_rules = copy->n_rules;
        ix->rules = copy->rules;
        ix->is_covering = copy->is_covering;
        ix->is_colocated = copy->is_colocated;
        ix->vector_tree = copy->vector_tree;
        ix->usable_from = copy->usable_from;
        TRY(move_references(d, t, next));
    }
    size_t n = 0;
    for (size_t i = 0; i < next->n_indexes; i++) {
        if (next->indexes[i] != copy) {
            next->indexes[n++] = next->indexes[i];
        }
    }
    next->n_indexes = n;
    ddl_delete(d, key_rel_name(d, t->database_id, t->schema_id, copy->name));
    TRY(commit_table(d, next));
    schema_wipe(d->schema, next, unused_id, unused_id + 1);
    return NULL;
}

static struct status *swap(struct fiber *f, struct router *r, struct permit *permit,
                           struct reindex_target target, uint32_t copy_oid,
                           uint64_t lock_timeout_ms)
{
    SCOPED_CHANGE(d, f, r);
    d.permit = permit;
    struct txn *txn = txn_begin(d.router, &(struct txn_options){.isolation = TXN_READ_COMMITTED});
    d.schema = schema_begin(d.router, txn, lock_timeout_ms);
    d.tag = "REINDEX";
    ddl_refresh_catalog(&d);
    struct status *st = take_over_copy(&d, target, copy_oid);
    if (st == NULL) {
        return schema_commit(d.f, d.schema);
    }
    schema_abort(d.schema);
    txn_rollback(d.f, txn);
    return st;
}

struct status *reindex_swap(struct fiber *f, struct router *r, uint32_t table_id,
                            uint32_t index_oid, uint32_t copy_oid, uint64_t lock_timeout_ms)
{
    return swap(f, r, NULL, (struct reindex_target){table_id, index_oid}, copy_oid,
                lock_timeout_ms);
}

static struct status *build_and_swap(struct ddl *d, struct reindex_target target, uint32_t copy_oid)
{
    TRY(meta_refresh(d->f, router_meta(d->router)));
    ddl_refresh_catalog(d);
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, target.table_id);
    if (t == NULL) {
        return NULL;
    }
    if (index_by_oid(t, copy_oid) == NULL) {
        if (index_by_oid(t, target.index_oid) == NULL) {
            return NULL;
        }
        TRY(await_turn_beside_writers(d, t, TABLE_SHARE_UPDATE_EXCLUSIVE));
        TRY(reindex_build_copy(d, t, target.index_oid, copy_oid, REINDEX_COPY));
    }
    TRY(await_quiet_moment(d, target.table_id));
    uint64_t patience_ms = schema_patience(d->schema);
    struct status *st = permit_again(d);
    st = st != NULL ? st : swap(d->f, d->router, d->permit, target, copy_oid, patience_ms);
    if (status_is(st, STATUS_DENIED)) { /* The role can no longer drop the copy itself. */
        struct status *left =
            reindex_swap(d->f, d->router, t->id, REINDEX_NO_INDEX, copy_oid, patience_ms);
        if (left != NULL) {
            status_free(st);
            return left;
        }
    }
    return st;
}

/* A conflict is retried here: running the statement again would rebuild the earlier indexes twice. */
static struct status *rebuild_one_online(struct ddl *d, struct reindex_target target)
{
    uint32_t copy_oid;
    TRY(ddl_allocate(d, 1, &copy_oid));
    struct status *st = build_and_swap(d, target, copy_oid);
    for (int tries = 1; tries < CONFLICT_TRIES_MAX && status_is(st, STATUS_CONFLICT); tries++) {
        status_free(st);
        st = build_and_swap(d, target, copy_oid);
    }
    ddl_refresh_catalog(d);
    const Sherd__V1__IndexDesc *left =
        index_by_oid(catalog_table_by_id(d->catalog, target.table_id), copy_oid);
    if (st != NULL && left != NULL && left->state == SHERD__V1__INDEX_STATE__INDEX_PUBLIC) {
        return status_hint(st, "Drop the index \"%s\", which was built to replace the old one.",
                           left->name);
    }
    return st;
}

static struct status *rebuild_online(struct ddl *d, const Sherd__V1__TableDesc *t,
                                     uint32_t index_oid, struct reindex_options options)
{
    Sherd__V1__TableDesc *before; /* outlives the catalogs that come and go */
    TRY(copy_table(d, t, &before));
    for (size_t i = 0; i < before->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = before->indexes[i];
        if (is_to_rebuild(before, ix, index_oid)) {
            TRY(rebuild_one_online(d, (struct reindex_target){before->id, ix->oid}));
            tell_done(d, ix->name, options);
        }
    }
    return NULL;
}

/* ---- statements ---- */

static struct status *rebuild(struct ddl *d, const Sherd__V1__TableDesc *t, uint32_t index_oid,
                              struct reindex_options options)
{
    if (table_is_partitioned(t)) {
        return rebuild_locked(d, t, index_oid, options);
    }
    if (index_oid == t->indexes[0]->oid) {
        return rebuild_primary(d, t, options);
    }
    /* A copy is not checked against a deferrable or exclusion constraint, which new rules may violate. */
    for (size_t i = 1; i < t->n_indexes; i++) {
        const Sherd__V1__IndexDesc *ix = t->indexes[i];
        options.is_online &= !is_to_rebuild(t, ix, index_oid) || !index_is_constraining(ix) ||
                             ix->unique || !ruled_is_stale(d->f, &d->x->env, t, ruled_index(ix));
    }
    /* The swap would wait for the statement's own transaction if that had used the table. */
    return options.is_online && d->x->is_last ? rebuild_online(d, t, index_oid, options)
                                              : rebuild_locked(d, t, index_oid, options);
}

/* Partitioned tables come last, because they stay locked until the statement ends. */
static struct status *rebuild_all(struct ddl *d, const struct reindex_target *targets, int n,
                                  struct reindex_options options)
{
    for (int partitioned = 0; partitioned <= 1; partitioned++) {
        for (int i = 0; i < n; i++) {
            const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, targets[i].table_id);
            if (t != NULL && table_is_partitioned(t) == partitioned) {
                TRY(rebuild(d, t, targets[i].index_oid, options));
            }
        }
    }
    return NULL;
}

struct status *reindex_table(struct ddl *d, const Sherd__V1__TableDesc *t,
                             const Sherd__V1__IndexDesc *ix, struct reindex_options options)
{
    int nfamily, n = 0;
    const Sherd__V1__TableDesc **family = partition_family(d->catalog, d->a, t, &nfamily);
    struct reindex_target *targets = ARENA_ARRAY(d->a, struct reindex_target, nfamily);
    outlook_expect_family(d, t);
    SCOPED_FAMILY(progress);
    partition_progress_begin(d, &progress, t, PARTITIONS_BY_LEVEL);
    for (int i = 0; i < nfamily; i++) {
        const Sherd__V1__IndexDesc *part =
            ix != NULL ? partition_index(d->catalog, family[i], ix->oid) : NULL;
        if (ix == NULL || part != NULL) {
            targets[n++] = (struct reindex_target){family[i]->id, part != NULL ? part->oid : 0};
        }
    }
    return rebuild_all(d, targets, n, options);
}

struct status *reindex_schema(struct ddl *d, uint32_t schema_id, struct reindex_options options)
{
    struct table_list all = tables_of(d->catalog, d->x->env.database_id, d->a);
    struct reindex_target *targets = ARENA_ARRAY(d->a, struct reindex_target, all.n + 1);
    int n = 0;
    for (int i = 0; i < all.n; i++) {
        const Sherd__V1__SchemaDesc *in = catalog_schema_by_id(d->catalog, all.v[i]->schema_id);
        if (!table_has_view(all.v[i]) && in != NULL && (schema_id == 0 || in->id == schema_id) &&
            (in->temp_node == 0 || in->id == d->x->env.temp_schema)) {
            targets[n++] = (struct reindex_target){.table_id = all.v[i]->id};
        }
    }
    return rebuild_all(d, targets, n, options);
}
