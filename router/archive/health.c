/* See health.h. */
#include "health.h"

#include "base/log.h"
#include "base/mem.h"
#include "metadata/timestamps.h"

#define RETRY_MS (DAY_MS / 4) /* after a verification that has come to no verdict */

uint64_t health_period_ms(const Sherd__V1__ArchiveDesc *x)
{
    return x->verify_ms != 0 ? x->verify_ms : DAY_MS;
}

/* Other errors, such as a store that is away or a missing key, say nothing about the files. */
static bool is_damage(const struct status *st)
{
    return status_is(st, STATUS_NOT_FOUND) || status_is(st, STATUS_CORRUPT);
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
    return manifest_get(f, p, x->last, d.a, &last);
}

struct status *health_verify(struct fiber *f, struct router *r, const char *url,
                             struct verification *v)
{
    SCOPED_ARENA(a);
    struct place *p;
    const char *name = archive_at(r, a, url);
    v->check = verify_rows;
    TRY(place_open(f, a, url, &r->config->backup, &p));
    struct status *st = backups_verify_as(f, p, v);
    if (st == NULL && name != NULL) {
        st = find_last(f, r, p, name, v);
    }
    bool has_verdict = st == NULL ? !v->is_quick || v->reads_newest : is_damage(st);
    if (name == NULL || !has_verdict) {
        return st;
    }
    if (st != NULL) {
        LOGE("backup", "archive \"%s\" is damaged: %s", name, st->message);
        metric_add(r->archiver->m_failures, 1);
    }
    struct status *recorded = NULL;
    do {
        status_free(recorded);
        recorded = record_verdict(f, r, name, v, st);
    } while (status_is(recorded, STATUS_CONFLICT));
    keep_first(&st, recorded);
    return st;
}

/* ---- on a schedule ---- */

struct scheduled {
    struct router *router;
    char *url;
    uint32_t rate_mb;
    uint64_t damaged_chain;
};

static struct status *pace(struct fiber *f, void *ctx, uint64_t bytes)
{
    const struct scheduled *s = ctx;
    return pace_after(f, s->router, bytes, s->rate_mb, false);
}

/* It reads all manifests, and the rows of the newest chain, which a restore of the present needs. */
static void verifier(struct fiber *f, void *arg)
{
    struct scheduled *s = arg;
    struct router *r = s->router;
    struct verification v = {.is_quick = true,
                             .reads_newest = true,
                             .reads_chain = s->damaged_chain,
                             .pace = pace,
                             .ctx = s};
    struct status *st = health_verify(f, r, s->url, &v);
    if (st != NULL && !is_damage(st) && !r->is_closing) {
        LOGW("backup", "could not verify \"%s\": %s", s->url, st->message);
        metric_add(r->archiver->m_failures, 1);
    }
    status_free(st);
    mem_free(s->url);
    mem_free(s);
    r->archiver->verifier = NULL;
    background_leave(r);
}

static bool is_due(const Sherd__V1__ArchiveDesc *x, int64_t now_ms)
{
    int64_t period = (int64_t)health_period_ms(x), since_try = imaxabs(now_ms - x->verify_tried_ms);
    if (x->damage[0] != '\0') {
        return since_try >= period;
    }
    int64_t last_ms = x->verified_ms != 0 ? x->verified_ms : tso_wall_ms(x->id);
    return imaxabs(now_ms - last_ms) >= period &&
           since_try >= (period < RETRY_MS ? period : RETRY_MS);
}

struct status *health_look(struct ddl *d, Sherd__V1__ArchiveDesc *x)
{
    struct router *r = d->router;
    int64_t now_ms = loop_wall_ms(r->loop);
    if (x->end == 0 || r->archiver->verifier != NULL || !is_due(x, now_ms)) {
        return NULL;
    }
    x->verify_tried_ms = now_ms;
    ddl_put(d, archive_key(d, x->name), x);
    TRY(ddl_commit(d));
    if (!r->is_closing) {
        struct scheduled *s = MEM_NEW(struct scheduled);
        *s = (struct scheduled){r, mem_strdup(x->url), x->rate_mb, x->damaged_chain};
        r->background++;
        r->archiver->verifier = fiber_spawn(r->loop, FIBER_STACK_LARGE, verifier, s);
    }
    return NULL;
}
