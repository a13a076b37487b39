/* The views sherd_archives and sherd_backups. */
#include "health.h"

#include "catalog/names.h"
#include "exec/read/system_rows.h"
#include "session/identity.h"

#include "api/timestamps.h"
#include "metadata/cluster_time.h"
#include "sql/datetime.h"

static void put_time(struct row_maker *m, int64_t wall_ms)
{
    put_datum(m, wall_ms != 0 ? datum_int((wall_ms - EPOCH_2000_MS) * 1000) : DATUM_NULL);
}

static void put_span(struct row_maker *m, uint64_t ms)
{
    struct interval span = {.us = (int64_t)(ms % DAY_MS) * 1000, .days = (int32_t)(ms / DAY_MS)};
    put_datum(m, interval_datum(m->a, &span));
}

static void put_span_unless_zero(struct row_maker *m, uint64_t ms)
{
    if (ms != 0) {
        put_span(m, ms);
    } else {
        put_datum(m, DATUM_NULL);
    }
}

/* They name places and their trouble: for those who may watch the cluster. */
static struct status *list_archives(struct fiber *f, const struct row_maker *m, struct records *out)
{
    TRY(meta_refresh(f, m->x->env.router->meta));
    bool may_see = identity_is(m->x->env.session, ROLE_READ_ALL_STATS, MEMBER_INHERITS);
    *out = may_see ? archives_list(m->x->env.router, m->a) : (struct records){0};
    return NULL;
}

FILL(sherd_archives)
{
    struct row_maker m;
    struct records l;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_archives");
    TRY(list_archives(f, &m, &l));
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__ArchiveDesc *a = l.v[i];
        uint32_t at = a->at_minute - 1;
        uint64_t job = a->full_job != 0 ? a->full_job : a->job;
        const char *error;
        put_text(&m, a->name);
        put_text(&m, a->scope->text);
        put_text(&m, a->url);
        put_time(&m, meta_time_ms(x->env.router->meta, a->begin));
        put_time(&m, meta_time_ms(x->env.router->meta, a->end));
        put_span(&m, (uint64_t)archive_lag_ms(x->env.router, a));
        put_text(&m, archive_state(x->env.router, a, &error));
        put_datum(&m, job != 0 ? datum_int((int64_t)job) : DATUM_NULL);
        put_unless_empty(&m, error);
        put_time(&m, a->verified_ms);
        put_span(&m, a->changes_ms);
        put_span(&m, a->full_ms);
        put_text(&m, a->at_minute != 0 ? arena_printf(m.a, "%02u:%02u", at / 60, at % 60) : NULL);
        put_span(&m, a->keep_ms);
        put_span(&m, a->hold_ms);
        put_int(&m, a->rate_mb);
        put_span(&m, health_period_ms(a));
        put_span_unless_zero(&m, a->trial_ms);
        put_time(&m, a->trial_passed_ms);
        put_unless_empty(&m, a->trial_error);
        put_span_unless_zero(&m, a->restore_ms);
        put_time(&m, meta_time_ms(x->env.router->meta, a->gap_from));
        put_time(&m, meta_time_ms(x->env.router->meta, a->gap_to));
        row_end(&m);
    }
    return NULL;
}

static struct status *put_backups(struct fiber *f, struct row_maker *m,
                                  const Sherd__V1__ArchiveDesc *archive)
{
    SCOPED_ARENA(a);
    struct place *p;
    struct backups l;
    TRY(place_open(f, a, archive->url, &m->x->env.router->config->backup, &p));
    TRY(backups_list(f, p, m->a, &l));
    for (const struct backup_name *b = l.v; b < l.v + l.n; b++) {
        put_text(m, archive->name);
        put_text(m, b->chain == b->job ? "full" : "changes");
        put_time(m, meta_time_ms(m->x->env.router->meta, b->from));
        put_time(m, meta_time_ms(m->x->env.router->meta, b->to));
        put_int(m, (int64_t)b->from);
        put_int(m, (int64_t)b->to);
        put_text(m, b->name);
        row_end(m);
    }
    return NULL;
}

FILL(sherd_backups)
{
    struct row_maker m;
    struct records l;
    rows_begin(&m, x, rows, "pg_catalog", "sherd_backups");
    TRY(list_archives(f, &m, &l));
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__ArchiveDesc *archive = l.v[i];
        struct status *st = archive->end != 0 ? put_backups(f, &m, archive) : NULL;
        if (st != NULL) { /* the others are needed all the more */
            session_notice(x->env.session, status_wrap(st, "archive \"%s\"", archive->name),
                           "WARNING");
        }
    }
    return fiber_check(f);
}
