/* CREATE DATABASE ... TEMPLATE is a restore whose rows come from the shards, not from files. */
#include "plan.h"

#include "sql/extension.h"

struct emptiness {
    const struct catalog *c;
    uint32_t database;
    bool is_empty;
};

static bool see(struct emptiness *x, uint32_t schema_id)
{
    const Sherd__V1__SchemaDesc *s = catalog_schema_by_id(x->c, schema_id);
    x->is_empty &= s == NULL || s->database_id != x->database || s->temp_node != 0;
    return x->is_empty;
}

static bool see_schema(void *ctx, const Sherd__V1__SchemaDesc *s)
{
    return strcmp(s->name, "public") == 0 || see(ctx, s->id);
}

static bool see_table(void *ctx, const Sherd__V1__TableDesc *t)
{
    return see(ctx, t->schema_id);
}

static bool see_sequence(void *ctx, const Sherd__V1__SequenceDesc *q)
{
    return see(ctx, q->schema_id);
}

static bool see_type(void *ctx, const Sherd__V1__TypeDesc *t)
{
    return see(ctx, t->schema_id);
}

static bool see_routine(void *ctx, const Sherd__V1__RoutineDesc *d)
{
    struct emptiness *x = ctx;
    x->is_empty &= d->schema_id != 0 || d->database_id != x->database; /* a cast has no schema */
    return see(x, d->schema_id);
}

bool database_is_empty(const struct catalog *c, uint32_t id)
{
    struct emptiness x = {c, id, true};
    for (enum extension e = 1; e < EXTENSION_END; e++) {
        x.is_empty &= catalog_extension(c, id, extension_def(e)->name) == NULL;
    }
    catalog_each_schema(c, see_schema, &x);
    catalog_each_table(c, see_table, &x);
    catalog_each_sequence(c, see_sequence, &x);
    catalog_each_type(c, see_type, &x);
    catalog_each_routine(c, see_routine, &x);
    return x.is_empty;
}

static struct status *plan_template(struct ddl *d, struct job_run *run,
                                    const Sherd__V1__DatabaseDesc *from,
                                    const Sherd__V1__DatabaseDesc *fresh)
{
    Sherd__V1__ArchiveManifest *m;
    TRY(backup_survey(d->f, run, d->a, NULL, &m));
    struct target target = {.is.name = from->name, .as.name = fresh->name};
    struct restore_wish wish = {&d->x->env, LEVEL_DATABASE, &target, 1, fresh, m, "", m->to};
    return restore_plan(d->f, run, &wish);
}

struct status *database_copy(struct ddl *d, const Sherd__V1__DatabaseDesc *from,
                             const Sherd__V1__DatabaseDesc *fresh)
{
    SCOPED_CHANGE(own, d->f, d->router);
    Sherd__V1__ArchiveJob *job;
    struct job_run *run;
    uint64_t moment;
    bool is_found;
    TRY(job_new(&own, arena_printf(own.a, "CREATE DATABASE %s", fresh->name), "", &job));
    job->is_restore = true;
    job->scope = scope_of(own.a, from);
    hold_put(&own, job->id, job->id);
    TRY(job_create(&own, job, &run));
    job_start(run, plan_template(d, run, from, fresh));
    struct status *st = job_wait(d->f, run, &moment);
    if (st != NULL) { /* unlike a restore, it ends with its statement */
        status_free(job_cancel(d->f, d->router, job->id, &is_found));
    }
    return st;
}
