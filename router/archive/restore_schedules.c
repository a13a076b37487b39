/* See restore_schedules.h. */
#include "restore_schedules.h"

#include "base/log.h"
#include "catalog/acl.h"
#include "catalog/extensions/cron_members.h"
#include "catalog/names.h"
#include "catalog/row_ttl.h"
#include "cron/cron.h"
#include "ddl/cron_options.h"

#include <strings.h>

enum { PATIENCE_MS = 10000 }; /* for reading cron.job */

/* ---- pausing ---- */

/* The settings that the database will have, as an object that the restore writes. */
static struct status *settings_of(struct planning *p, uint32_t database_id,
                                  Sherd__V1__AccessDesc **out)
{
    bool is_indexed = p->settings.count > 0;
    for (int i = 0; !is_indexed && i < p->all.n; i++) {
        const struct object *o = &p->all.v[i];
        if (o->is_taken && o->kind == KIND_ACCESS && o->access->kind == ACL_SETTINGS &&
            o->access->object_id == 0) {
            id_map_put(&p->settings, o->access->database_id, (uint32_t)i + 1);
        }
    }
    if (id_map_get(&p->settings, database_id) != 0) {
        *out = p->all.v[id_map_get(&p->settings, database_id) - 1].access;
        return NULL;
    }
    Sherd__V1__AccessDesc *x = ARENA_NEW(p->d->a, Sherd__V1__AccessDesc);
    sherd__v1__access_desc__init(x);
    x->kind = ACL_SETTINGS;
    x->database_id = database_id;
    *out = x;
    TRY(ARENA_ROOM(p->d->a, &p->all));
    p->all.v[p->all.n++] =
        (struct object){.kind = KIND_ACCESS, .access = x, .name = "", .is_taken = true};
    id_map_put(&p->settings, database_id, (uint32_t)p->all.n);
    return NULL;
}

struct status *plan_set_for_database(struct planning *p, uint32_t database_id, const char *setting)
{
    Sherd__V1__AccessDesc *x = NULL;
    TRY(settings_of(p, database_id, &x));
    char **settings = ARENA_ARRAY(p->d->a, char *, x->n_settings + 1);
    size_t count = 0;
    for (size_t i = 0; i < x->n_settings; i++) {
        if (strncasecmp(x->settings[i], setting, strcspn(setting, "=") + 1) != 0) {
            settings[count++] = x->settings[i];
        }
    }
    settings[count++] = arena_strdup(p->d->a, setting);
    x->settings = settings;
    x->n_settings = count;
    return NULL;
}

/* Whoever has paused the empty database that is replaced does not want its jobs to start. */
static bool was_paused(const struct planning *p, uint32_t database_id)
{
    return cron_stored_setting(p->d->catalog, database_id, PAUSE_JOBS_SETTING) != NULL &&
           cron_is_paused(p->d->catalog, database_id);
}

struct status *schedules_pause(struct planning *p)
{
    const struct restore_wish *w = p->wish;
    bool pauses = w->pauses_jobs || w->pauses_by_default;
    struct id_map scheduled = {.a = p->d->a}; /* databases, by their ids in the backup */
    struct row_ttl ttl;
    EACH_OBJECT(o, p)
    {
        bool has_ttl =
            pauses && o->is_taken && o->kind == KIND_TABLE && row_ttl_of(object_table(o), &ttl);
        if (has_ttl && w->level == LEVEL_TABLE) {
            row_ttl_set(object_table(o), p->d->a, TTL_PAUSE, "true");
        } else if (has_ttl || (o->kind == KIND_EXTENSION && strcmp(o->name, "pg_cron") == 0)) {
            id_map_put(&scheduled, o->database_id, 1);
        }
        TRY(plan_step(p));
    }
    /* Each paused database must be resumed, so those that have nothing to pause are left out, unless
     * they are named. But the jobs that this cluster has already may run in any of them. */
    bool pauses_all = pauses && ((w->pauses_jobs && w->level == LEVEL_DATABASE) ||
                                 cron_job_table(p->d->catalog) != NULL);
    for (int i = 0; i < p->all.n; i++) { /* The list grows meanwhile. */
        const struct object *o = &p->all.v[i];
        if (o->is_taken && o->kind == KIND_DATABASE &&
            (pauses_all || (pauses && id_map_get(&scheduled, o->id) != 0) ||
             was_paused(p, o->database->id))) {
            TRY(plan_set_for_database(p, o->database->id, PAUSE_JOBS_SETTING "=on"));
        }
    }
    return NULL;
}

/* ---- copies ---- */

static bool has_pg_cron(const struct planning *p, const struct object *db)
{
    EACH_OBJECT(o, p)
    {
        if (o->kind == KIND_EXTENSION && o->database_id == db->id &&
            strcmp(o->name, "pg_cron") == 0) {
            return true;
        }
    }
    return false;
}

void schedules_note_original(struct planning *p)
{
    EACH_OBJECT(o, p)
    {
        if (p->wish->level == LEVEL_TABLE || !o->is_taken || o->kind != KIND_TABLE ||
            strcmp(o->name, "job") != 0) {
            continue;
        }
        const struct object *schema = object_with(p, o->schema_id);
        const struct object *db = object_with(p, o->database_id);
        if (schema == NULL || strcmp(schema->name, "cron") != 0 || db == NULL ||
            !has_pg_cron(p, db)) {
            continue;
        }
        Sherd__V1__TableDesc *t = object_table(o);
        bool is_copy = strcmp(db->name, db->database->name) != 0;
        if (is_copy) {
            cron_note_original(p->d->a, t, db->name);
        }
        if (is_copy || cron_is_settled(t, db->id)) {
            cron_note_settled(p->d->a, t, db->database->id);
        }
    }
}

/* ---- naming ---- */

struct announcement {
    const struct job_run *run;
    const struct catalog *catalog;
    struct arena *arena;
    struct id_map databases; /* the restored ones */
    int started_ttls, started_jobs;
};

#define NOTICE(...) status_sql(INVALID, "00000", __VA_ARGS__)

static bool is_copy(const struct announcement *x)
{
    return x->run->job->url[0] == '\0';
}

static void announce_start(const struct announcement *x, struct status *notice)
{
    if (is_copy(x) && x->started_ttls + x->started_jobs == 1) {
        notice =
            status_hint(notice, "The option pause_jobs = true of CREATE DATABASE prevents this.");
    }
    job_notice(x->run->active, notice);
}

static void announce_ttl(struct announcement *x, const Sherd__V1__TableDesc *t)
{
    const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(x->catalog, t->database_id);
    struct row_ttl ttl;
    if (db == NULL || !row_ttl_of(t, &ttl)) {
        return;
    }
    const char *name =
        arena_printf(x->arena, "%s.%s", quote_name(x->arena, schema_name(x->catalog, t->schema_id)),
                     quote_name(x->arena, t->name));
    if (ttl.is_paused) {
        job_notice(x->run->active,
                   status_hint(NOTICE("the row TTL of table %s in database \"%s\" is paused", name,
                                      db->name),
                               "To start it, run ALTER TABLE %s RESET (ttl_pause).", name));
    } else if (!cron_is_paused(x->catalog, db->id)) {
        x->started_ttls++;
        announce_start(x, NOTICE("started the row TTL of table %s in database \"%s\", with the "
                                 "schedule \"%s\"",
                                 name, db->name, ttl.schedule));
    }
}

static void announce_database(const struct announcement *x, const Sherd__V1__DatabaseDesc *db)
{
    if (cron_is_paused(x->catalog, db->id)) {
        bool is_own = cron_stored_setting(x->catalog, db->id, PAUSE_JOBS_SETTING) != NULL;
        job_notice(
            x->run->active,
            status_hint(
                NOTICE("any scheduled jobs and row TTLs of database \"%s\" are paused", db->name),
                "To start them, run ALTER %s%s RESET " PAUSE_JOBS_SETTING ".",
                is_own ? "DATABASE " : "SYSTEM", is_own ? quote_name(x->arena, db->name) : ""));
    } else if (catalog_extension(x->catalog, db->id, "pg_cron") != NULL &&
               cron_database(x->catalog) != db) {
        job_notice(
            x->run->active,
            status_detail(NOTICE("the pg_cron jobs of database \"%s\" do not run", db->name),
                          "They start when cron.database_name names this database. If that is "
                          "not set, they start when no older database has pg_cron."));
    }
}

static bool is_restored(const struct announcement *x, const Sherd__V1__DatabaseDesc *db)
{
    return db != NULL && id_map_get(&x->databases, db->id) != 0;
}

/* The jobs that a restored database lists, and those of the cluster that run in one. */
static struct status *announce_jobs(struct fiber *f, struct announcement *x)
{
    if (strcmp(cron_setting(x->catalog, x->arena, "cron.launch_active_jobs"), "on") != 0) {
        return NULL;
    }
    struct cron_jobs jobs = {0};
    struct retry retry = {0};
    struct status *st;
    do {
        st = cron_active_jobs(f, x->run->router, x->arena, &jobs);
    } while (retry_elapsed_ms(f, &retry) < PATIENCE_MS &&
             retry_transient(f, x->run->router, &retry, &st));
    TRY(st);
    bool takes_all = is_restored(x, cron_database(x->catalog));
    for (size_t i = 0; i < jobs.count; i++) {
        const struct cron_job *job = &jobs.v[i];
        if (job->is_paused ||
            !(takes_all ||
              is_restored(x, catalog_database(x->catalog, slice_str(job->database))))) {
            continue;
        }
        /* Whoever copies a database may lack the right to read cron.job. */
        bool is_named = job->name[0] != '\0' && !is_copy(x);
        x->started_jobs++;
        announce_start(x,
                       NOTICE("started pg_cron job %" PRId64 "%s in database \"%s\", with the "
                              "schedule \"%s\"",
                              job->id, is_named ? arena_printf(x->arena, " \"%s\"", job->name) : "",
                              job->database, job->schedule));
    }
    return NULL;
}

void schedules_announce(struct fiber *f, const struct job_run *run, const uint32_t *ids,
                        size_t count)
{
    SCOPED_ARENA(a);
    SCOPED_CATALOG(c, run->router);
    struct announcement x = {.run = run, .catalog = c, .arena = a, .databases.a = a};
    for (size_t i = 0; i < count; i++) {
        const Sherd__V1__TableDesc *t = catalog_table_by_id(c, ids[i]);
        const Sherd__V1__DatabaseDesc *db = catalog_database_by_id(c, ids[i]);
        if (t != NULL) {
            announce_ttl(&x, t);
        } else if (db != NULL) {
            id_map_put(&x.databases, db->id, 1);
            announce_database(&x, db);
        }
    }
    struct status *st = x.databases.count > 0 ? announce_jobs(f, &x) : NULL;
    if (st != NULL) {
        job_notice(run->active,
                   status_hint(status_sql(INVALID, "01000",
                                          "could not list the pg_cron jobs that have started: %s",
                                          st->message),
                               "See the table cron.job."));
        status_free(st);
    }
    if (x.started_ttls + x.started_jobs > 0) { /* The statement may have ended long ago. */
        LOGI("backup", "%s has started %d pg_cron jobs and %d row TTLs", run->job->what,
             x.started_jobs, x.started_ttls);
    }
}
