/* See health.h. */
#include "health.h"

#include "verify_definitions.h"

#include "api/archive_messages.h"
#include "api/timestamps.h"
#include "base/catalog_memory.h"
#include "base/log.h"
#include "metadata/cluster_time.h"

#define RETRY_MS (DAY_MS / 4) /* after a verification that has come to no verdict */

uint64_t health_period_ms(const Sherd__V1__ArchiveDesc *x)
{
    return x->verify_ms != 0 ? x->verify_ms : DAY_MS;
}

/* The name of the archive that writes there, or NULL. */
static const char *archive_at(struct router *r, struct arena *a, const char *url)
{
    struct records l = archives_list(r, a);
    for (int i = 0; i < l.n; i++) {
        const Sherd__V1__ArchiveDesc *x = l.v[i];
        if (strcmp(x->url, url) == 0 && x->end != 0) {
            return x->name;
        }
    }
    return NULL;
}

static struct status *record_verdict(struct fiber *f, struct router *r, const char *name,
                                     const struct verification *v, const struct status *damage)
{
    SCOPED_CHANGE(d, f, r);
    Sherd__V1__ArchiveDesc *x;
    TRY(archive_read(&d, name, &x));
    if (damage == NULL) {
        bool has_read_damaged = !v->is_quick || v->reads_chain == x->damaged_chain;
        x->verified_ms = loop_wall_ms(r->loop);
        if (has_read_damaged && archive_needs_full(x)) { /* That backup will not be tried again. */
            x->full_error = arena_strdup(d.a, "");
        }
        x->damage = has_read_damaged ? arena_strdup(d.a, "") : x->damage;
    } else {
        /* Damage that is known already has had its full backup. */
        if (x->damage[0] == '\0' || v->failed_chain > x->damaged_chain) {
            x->damaged_ms = loop_wall_ms(r->loop);
        }
        x->verify_tried_ms = loop_wall_ms(r->loop);
        x->damage = damage->message;
        x->damaged_chain = v->failed_chain;
    }
    ddl_put(&d, archive_key(&d, name), x);
    return ddl_commit(&d);
}

struct status *health_record(struct fiber *f, struct router *r, const char *name,
                             const struct verification *v, const struct status *damage)
{
    if (damage != NULL) {
        LOGE("backup", "archive \"%s\" is damaged: %s", name, damage->message);
    }
    struct status *st = NULL;
    do {
        status_free(st);
        st = record_verdict(f, r, name, v, damage);
    } while (status_is(st, STATUS_CONFLICT));
    return st;
}

/* If the newest manifest is lost, no other file tells. Only the descriptor does. */
static struct status *find_last(struct fiber *f, struct router *r, struct place *p,
                                const char *name, struct verification *v)
{
    SCOPED_CHANGE(d, f, r);
    Sherd__V1__ArchiveDesc *x;
    Sherd__V1__ArchiveManifest *last;
    if (status_consume(archive_read(&d, name, &x)) || x->last[0] == '\0') {
        return NULL; /* It has been dropped meanwhile, or has nothing to go on from. */
    }
    v->failed_chain = x->last_to;
    return manifest_get_without_catalog(f, p, x->last, d.a, &last);
}

struct status *health_verify(struct fiber *f, struct router *r, const char *url,
                             struct verification *v, struct session *session)
{
    SCOPED_ARENA(a);
    struct place *p;
    const char *name = archive_at(r, a, url);
    v->check = verify_rows;
    TRY(place_open(f, a, url, &r->config->backup, &p));
    place_page_tables(p, r->meta, a);
    struct status *st = backups_verify_as(f, p, v);
    if (st == NULL && name != NULL) {
        st = find_last(f, r, p, name, v);
    } else if (st == NULL && session != NULL) {
        struct status *warning;
        st =
            backups_find_unfinished(f, p, arena_copy(a, meta_clock_log(r->meta)), v->end, &warning);
        if (warning != NULL) {
            session_notice(session, warning, "WARNING");
        }
    }
    if (st == NULL && (!v->is_quick || v->reads_newest)) {
        st = verify_definitions(f, r, p, v, session);
    }
    bool has_verdict = st == NULL ? !v->is_quick || v->reads_newest : archive_is_damage(st);
    if (name == NULL || !has_verdict) {
        return st;
    }
    metric_add(r->archiver->m_failures, st != NULL);
    keep_first(&st, health_record(f, r, name, v, st));
    return st;
}

/* ---- on a schedule ---- */

struct pacing {
    struct router *router;
    uint32_t rate_mb;
};

static struct status *pace(struct fiber *f, void *ctx, uint64_t bytes)
{
    const struct pacing *p = ctx;
    return pace_after(f, p->router, bytes, p->rate_mb, false);
}

/* It reads all manifests, and the rows of the newest chain, which a restore of the present needs. */
static struct status *run_verification(struct fiber *f, struct active_job *job)
{
    SCOPED_CATALOG_MEMORY(f);
    struct router *r = job->router;
    const Sherd__V1__ArchiveDesc *x = job->record;
    struct verification v = {.is_quick = true,
                             .reads_newest = true,
                             .reads_chain = x->damaged_chain,
                             .pace = pace,
                             .ctx = &(struct pacing){r, x->rate_mb}};
    struct status *st = health_verify(f, r, x->url, &v, NULL);
    if (st != NULL && !archive_is_damage(st) && !r->is_closing) {
        LOGW("backup", "could not verify \"%s\": %s", x->url, st->message);
        metric_add(r->archiver->m_failures, 1);
    }
    return st;
}

const struct job_kind verify_job_kind = {
    .name = "verify", .run = run_verification, .is_restricted = true};

static bool is_due(struct router *r, const Sherd__V1__ArchiveDesc *x, int64_t now_ms)
{
    int64_t period = (int64_t)health_period_ms(x), since_try = imaxabs(now_ms - x->verify_tried_ms);
    if (x->damage[0] != '\0') {
        return since_try >= period;
    }
    int64_t last_ms = x->verified_ms != 0 ? x->verified_ms : meta_time_ms(r->meta, x->id);
    return imaxabs(now_ms - last_ms) >= period &&
           since_try >= (period < RETRY_MS ? period : RETRY_MS);
}

struct status *health_look(struct ddl *d, Sherd__V1__ArchiveDesc *x)
{
    struct router *r = d->router;
    int64_t now_ms = loop_wall_ms(r->loop);
    if (x->end == 0 || !is_due(r, x, now_ms) || registry_count(r, JOB_VERIFY) > 0) {
        return NULL;
    }
    x->verify_tried_ms = now_ms;
    ddl_put(d, archive_key(d, x->name), x);
    TRY(ddl_commit(d));
    struct active_job *job = registry_hold(r, JOB_VERIFY, x->id);
    if (job == NULL) {
        return NULL;
    }
    struct status *st = pb_copy(x, job->arena, &job->record);
    if (st == NULL) {
        registry_start(job);
    }
    registry_unref(job);
    return st;
}
