/* See omitted.h. */
#include "omitted.h"

#include "analyze/analyze.h"
#include "analyze/refused.h"
#include "analyze/routine/index_code.h"
#include "base/log.h"
#include "catalog/dependency.h"
#include "catalog/names.h"
#include "catalog/partition.h"
#include "ddl/definition_text.h"
#include "derived.h"
#include "exec/exec.h"
#include "plan.h"

/* ---- finding them ---- */

bool index_is_computed(const Sherd__V1__TableDesc *t, const Sherd__V1__IndexDesc *ix)
{
    bool is_computed = ix->where_sql[0] != '\0';
    for (size_t i = 0; i < ix->n_columns; i++) {
        is_computed |= t->columns[ix->columns[i]->ordinal]->is_virtual;
    }
    return is_computed;
}

struct status *entries_open_one(struct ddl *d, const Sherd__V1__TableDesc *t,
                                Sherd__V1__IndexDesc *ix, struct entries **out)
{
    Sherd__V1__TableDesc *copy = ARENA_NEW(d->a, Sherd__V1__TableDesc);
    *copy = *t;
    copy->n_indexes = 2;
    copy->indexes = ARENA_ARRAY(d->a, Sherd__V1__IndexDesc *, 2);
    copy->indexes[0] = t->indexes[0];
    copy->indexes[1] = ix;
    return entries_open(d, d->a, copy, out);
}

static Sherd__V1__TableDesc *without_index(struct arena *a, const Sherd__V1__TableDesc *t,
                                           uint32_t oid)
{
    ASSERT(t->indexes[0]->oid != oid);
    Sherd__V1__TableDesc *copy = ARENA_NEW(a, Sherd__V1__TableDesc);
    *copy = *t;
    copy->indexes = ARENA_ARRAY(a, Sherd__V1__IndexDesc *, t->n_indexes);
    copy->n_indexes = 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i]->oid != oid) {
            copy->indexes[copy->n_indexes++] = t->indexes[i];
        }
    }
    return copy;
}

static struct status *try_index(struct ddl *d, const Sherd__V1__TableDesc *t,
                                Sherd__V1__IndexDesc *ix, struct datum *row)
{
    struct entries *e = NULL;
    TRY(entries_open_one(d, t, ix, &e));
    e->row = row;
    return row != NULL ? entries_make(e) : NULL;
}

struct status *omitted_add(struct omissions *io, const Sherd__V1__TableDesc *t, uint32_t oid,
                           const char *reason)
{
    TRY(ARENA_ROOM(io->a, io));
    Sherd__V1__OmittedIndex *x = ARENA_NEW(io->a, Sherd__V1__OmittedIndex);
    sherd__v1__omitted_index__init(x);
    x->table_id = t->id;
    x->oid = oid;
    x->reason = arena_strdup(io->a, reason);
    io->v[io->n++] = x;
    return NULL;
}

static struct status *omit_failing(struct ddl *d, struct datum *row,
                                   const Sherd__V1__TableDesc **io_table, struct omissions *io)
{
    const Sherd__V1__TableDesc *t = *io_table;
    for (size_t i = 1; i < t->n_indexes; i++) {
        Sherd__V1__IndexDesc *ix = t->indexes[i];
        struct status *st =
            ix->inverted || index_is_computed(t, ix) ? try_index(d, t, ix, row) : NULL;
        if (st == NULL || !error_is_of_data(st)) {
            TRY(st);
            continue;
        }
        const char *reason = arena_strdup(d->a, st->message);
        status_free(st);
        TRY(omitted_add(io, t, ix->oid, reason));
        *io_table = without_index(d->a, *io_table, ix->oid);
    }
    return NULL;
}

struct status *omitted_find(struct ddl *d, struct status *error, struct datum *row,
                            const Sherd__V1__TableDesc **io_table, struct omissions *io)
{
    if (!error_is_of_data(error)) {
        return error;
    }
    int before = io->n;
    struct status *st = omit_failing(d, row, io_table, io);
    if (st == NULL && io->n == before) {
        return error;
    }
    status_free(error);
    return st;
}

/* ---- the job's record ---- */

static bool is_recorded(const Sherd__V1__ArchiveJob *job, const Sherd__V1__OmittedIndex *x)
{
    for (size_t i = 0; i < job->n_omitted; i++) {
        if (job->omitted[i]->oid == x->oid && job->omitted[i]->table_id == x->table_id &&
            (x->oid != x->table_id || strcmp(job->omitted[i]->reason, x->reason) == 0)) {
            return true;
        }
    }
    return false;
}

bool omitted_are_recorded(const struct job_run *run, const Sherd__V1__ArchivePiece *done)
{
    for (size_t i = 0; i < done->n_omitted; i++) {
        if (!is_recorded(run->job, done->omitted[i])) {
            return false;
        }
    }
    return true;
}

struct status *omitted_record(struct job_run *run, const Sherd__V1__ArchivePiece *done)
{
    Sherd__V1__ArchiveJob *job = run->job;
    for (size_t i = 0; i < done->n_omitted; i++) {
        if (is_recorded(job, done->omitted[i])) {
            continue;
        }
        struct omissions all = {run->active->arena, job->omitted, (int)job->n_omitted,
                                run->omitted_cap};
        all.cap = all.cap > all.n ? all.cap : all.n;
        TRY(ARENA_ROOM(all.a, &all));
        TRY(pb_copy(done->omitted[i], all.a, (void **)&all.v[all.n]));
        job->omitted = all.v;
        job->n_omitted++;
        run->omitted_cap = all.cap;
    }
    return NULL;
}

/* ---- removing them ---- */

static const char *repair_sql(struct ddl *d, const Sherd__V1__TableDesc *t,
                              const Sherd__V1__IndexDesc *ix)
{
    struct plan_env env =
        env_of_system(d->router, d->catalog, t->database_id, EXEMPT_NOT_EVALUATED);
    const char *sql =
        ix->exclude_method[0] == '\0'
            ? index_text(&env, d->a, t, ix, false)
            : arena_printf(d->a, "ALTER TABLE %s ADD CONSTRAINT %s %s",
                           qualified(d, t->schema_id, t->name), quote_name(d->a, ix->name),
                           key_constraint_text(&env, d->a, t, ix, false));
    const Sherd__V1__TableDesc *parent = partition_parent(d->catalog, t);
    const Sherd__V1__IndexDesc *whole =
        parent != NULL ? index_with_oid(parent, ix->parent_oid) : NULL;
    return whole == NULL ? sql
                         : arena_printf(d->a, "%s; ALTER INDEX %s ATTACH PARTITION %s", sql,
                                        qualified(d, parent->schema_id, whole->name),
                                        qualified(d, t->schema_id, ix->name));
}

static void free_warning(void *warning)
{
    status_free(warning);
}

static struct status *warning_for(struct ddl *d, const Sherd__V1__TableDesc *t,
                                  const Sherd__V1__IndexDesc *ix, const char *reason)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, t->database_id);
    struct status *st = status_sql(
        INVALID, "01000", "index \"%s\" of table \"%s\" in database \"%s\" is left out%s: %s",
        ix->name, t->name, db != NULL ? db->name : "", index_loss_text(ix), reason);
    st = status_hint(st, "All rows are restored. Correct the cause, and run: %s;",
                     repair_sql(d, t, ix));
    arena_on_free(d->a, free_warning, st);
    return st;
}

static void replace_table(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    catalog_overlay_put(d->catalog, key_id4(d, "table/", t->id), pb_pack_in(t, d->a));
}

/* As in PostgreSQL, a partitioned index is invalid while a partition lacks its part. */
static struct status *invalidate_parents(struct ddl *d, uint32_t table_id, uint32_t oid)
{
    while (oid != 0) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, table_id);
        const Sherd__V1__IndexDesc *ix = t != NULL ? index_with_oid(t, oid) : NULL;
        if (ix == NULL || ix->is_incomplete) {
            break;
        }
        Sherd__V1__TableDesc *copy = NULL;
        TRY(pb_copy(t, d->a, (void **)&copy));
        index_with_oid(copy, oid)->is_incomplete = true;
        table_id = t->parent_id;
        oid = ix->parent_oid;
        replace_table(d, copy);
    }
    return NULL;
}

static bool forget_comment(void *ctx, const Sherd__V1__CommentDesc *x)
{
    struct key_set *gone = ctx;
    SCOPED_BUF(key);
    catalog_comment_key(&key, x->class_id, x->object_id, x->sub_id);
    key_set_add(gone, arena_copy(gone->a, buf_slice(&key)), NULL);
    return true;
}

/* Marks the check of that name, or else the foreign keys to table `to`, as NOT VALID. The table's ancestors
 * cannot vouch for its rows either. */
static struct status *invalidate(struct ddl *d, uint32_t table_id, const char *check, uint32_t to)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, table_id);
    if (t == NULL) {
        return NULL;
    }
    Sherd__V1__TableDesc *copy = NULL;
    TRY(analyze_stack_check());
    TRY(pb_copy(t, d->a, (void **)&copy));
    for (size_t i = 0; i < copy->n_constraints; i++) {
        Sherd__V1__ConstraintDesc *k = copy->constraints[i];
        k->validated &= k->ref_table_id != to || (check != NULL && strcmp(k->name, check) != 0);
    }
    replace_table(d, copy);
    for (size_t i = 0; i < copy->n_inherits; i++) {
        TRY(invalidate(d, copy->inherits[i], check, to));
    }
    return invalidate(d, copy->parent_id, check, to);
}

static struct status *detach(struct ddl *d, const Sherd__V1__TableDesc *t)
{
    Sherd__V1__TableDesc *part = NULL;
    Sherd__V1__TableDesc *above = NULL;
    TRY(pb_copy(t, d->a, (void **)&part));
    for (uint32_t id = part->parent_id; id != 0; id = above->parent_id) {
        TRY(pb_copy(catalog_table_by_id(d->catalog, id), d->a, (void **)&above));
        size_t n = 0;
        for (size_t i = 0; i < above->n_partitions; i++) {
            above->partitions[n] = above->partitions[i];
            n += above->partitions[i] != part->id;
        }
        above->n_partitions = n;
        replace_table(d, above);
        for (size_t i = 0; i < above->n_referenced_by; i++) {
            TRY(invalidate(d, above->referenced_by[i], NULL, id));
        }
    }
    TRY(pb_copy(catalog_table_by_id(d->catalog, part->id), d->a, (void **)&part));
    cut_from_parent(part);
    replace_table(d, part);
    return NULL;
}

/* See derived.h. */
static struct status *give_up_rule(struct ddl *d, const Sherd__V1__TableDesc *t,
                                   const Sherd__V1__OmittedIndex *x, struct status **out_warning)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(d->catalog, t->database_id);
    const char *table =
        arena_printf(d->a, "table \"%s\" in database \"%s\"", t->name, db != NULL ? db->name : "");
    const char *result = "may have values that depend on the old ids of objects";
    const char *hint = "Compute generated columns again with UPDATE ... SET column = DEFAULT, and "
                       "run sherd_check().";
    const char *check = NULL;
    for (size_t i = 0; i < t->n_constraints; i++) {
        check =
            t->constraints[i]->oid == x->oid ? arena_strdup(d->a, t->constraints[i]->name) : check;
    }
    if (check != NULL) {
        result = arena_printf(d->a, "gets its constraint \"%s\" as NOT VALID", check);
        hint = "Correct the rows and validate the constraint, or drop it.";
        TRY(invalidate(d, t->id, check, 0));
    } else if (x->oid == t->parent_id) {
        result = "is no longer a partition";
        hint = "Create a new partition, and insert these rows into the parent. Then validate any "
               "foreign keys to the parent, which are NOT VALID.";
        TRY(detach(d, t));
    } else if (derived_is_of_jobs(x)) {
        result = "has jobs that were deactivated";
        hint = "cron.alter_job() can assign a role and activate them.";
    } else if (derived_is_spatial(x)) {
        result = "is restored unchanged";
        hint = "Restore into a cluster with the original release and grids, or correct "
               "the rows that sherd_check() lists. UPDATE ... SET column = DEFAULT computes a "
               "generated column again.";
    }
    *out_warning = status_hint(status_sql(INVALID, "01000", "%s %s: %s", table, result, x->reason),
                               "%s", hint);
    arena_on_free(d->a, free_warning, *out_warning);
    return NULL;
}

static struct status *remove_part(struct ddl *d, const Sherd__V1__OmittedIndex *omitted,
                                  struct key_set *gone, struct status **out_warning)
{
    const Sherd__V1__TableDesc *t = catalog_table_by_id(d->catalog, omitted->table_id);
    ASSERT(t != NULL);
    const Sherd__V1__IndexDesc *ix = index_with_oid(t, omitted->oid);
    if (ix == NULL) {
        return give_up_rule(d, t, omitted, out_warning);
    }
    int n = 0;
    const struct key_span *spans = index_spans(d->a, t, ix, &n);
    TRY(wipe_ranges(d, spans, n));
    *out_warning = warning_for(d, t, ix, omitted->reason);
    key_set_add(gone, key_rel_name(d, t->database_id, t->schema_id, ix->name), NULL);
    catalog_each_comment_on(d->catalog, ix->oid, forget_comment, gone);
    TRY(invalidate_parents(d, t->parent_id, ix->parent_oid));
    Sherd__V1__TableDesc *copy = without_index(d->a, t, ix->oid);
    if (t->index_code != NULL) {
        copy->index_code = index_code_survey(d->catalog, d->a, copy, t->index_code->settings,
                                             t->index_code->n_settings);
    }
    replace_table(d, copy);
    return NULL;
}

struct status *omitted_remove(struct restore *x, const struct job_run *run,
                              struct status ***out_warnings)
{
    *out_warnings = ARENA_ARRAY(x->d->a, struct status *, run->job->n_omitted + 1);
    for (size_t i = 0; i < run->job->n_omitted; i++) {
        TRY(remove_part(x->d, run->job->omitted[i], &x->omitted_keys, *out_warnings + i));
    }
    return NULL;
}

void omitted_announce(const struct job_run *run, struct status *const *warnings)
{
    for (size_t i = 0; *warnings != NULL; warnings++, i++) {
        if (derived_is_outdated(run->job->omitted[i])) {
            continue;
        }
        /* The statement may have ended long ago. */
        LOGW("backup", "%s: %s. %s", run->job->what, (*warnings)->message, (*warnings)->hint);
        job_notice(run->active, status_copy(*warnings));
    }
}
