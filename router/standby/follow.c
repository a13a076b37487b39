/*
 * See follow.h. A round is:
 *
 *   poll        moves the primary's hold to the newest stored mark, and gets the round's moment
 *   rows        follow_rows.c; if a span is still behind, the round ends here
 *   catalog     its changes up to the moment
 *   mark        marks.c stores it together with the progress, and publishes what is due
 *
 * After an error the run keeps its spans, which are never ahead of the rows. It reads the stored progress
 * again only if it cannot know whether a mark was stored.
 */
#include "follow.h"

#include "duties.h"
#include "marks.h"
#include "orders.h"
#include "rounds.h"

#include "api/timestamps.h"
#include "base/buggify.h"
#include "base/check.h"
#include "base/log.h"
#include "base/order.h"
#include "ddl/copy/copy_job.h"
#include "metadata/cluster_time.h"
#include "metadata/rescue.h"
#include "metadata/site_status.h"
#include "sql/collator.h"

enum {
    ROUND_MS = 1000,
    SHARDS_A_MS = 5,     /* With more shards rounds are rarer, since each one looks at them all. */
    MOMENT_AGE_MS = 300, /* Few commits are still below such a moment, and have to be refused. */
    LATE_MS = 5000,      /* Without a mark for so long, the standby counts as catching up. */
    BLOCKED_MS = 5000,   /* between two tries, each of which makes the primary read its rows */
    REPORT_MS = 60000,
    BORDERS_PATIENCE_MS = 3000,
    IDS_A_CALL = 1000000,
};

#define STATE(name) SHERD__V1__FOLLOW_STATE__FOLLOW_##name

/* ---- the progress ---- */

struct status *follow_progress(struct router *r, struct arena *a, Sherd__V1__StandbyProgress **out)
{
    struct slice value;
    *out = NULL;
    return meta_get(r->meta, slice_str(META_KEY_PROGRESS), &value, NULL)
               ? pb_unpack(&sherd__v1__standby_progress__descriptor, a, value, (void **)out)
               : NULL;
}

void rounds_init(struct rounds *x, struct site_run *run)
{
    *x = (struct rounds){.run = run, .progress = SHERD__V1__STANDBY_PROGRESS__INIT};
    for (int i = 0; i < FOLLOW_LINKS; i++) {
        x->links[i] = (struct site_link){.router = run->router, .site = run->site};
    }
}

static void unload(struct rounds *x)
{
    arena_destroy(x->arena);
    x->arena = NULL;
}

void rounds_deinit(struct rounds *x)
{
    for (int i = 0; i < FOLLOW_LINKS; i++) {
        link_close(&x->links[i]);
    }
    spans_deinit(&x->spans);
    unload(x);
}

/* Takes a copy of the progress. */
static struct status *adopt(struct rounds *x, const Sherd__V1__StandbyProgress *progress)
{
    struct arena *a = arena_create(0);
    Sherd__V1__StandbyProgress *copy = NULL;
    struct status *st = pb_copy(progress, a, (void **)&copy);
    arena_destroy(st == NULL ? x->arena : a);
    TRY(st);
    x->arena = a;
    x->progress = *copy;
    spans_reset(&x->spans, (struct span_state){.from = copy->newest->moment});
    for (size_t i = 0; i < copy->n_spans; i++) {
        const Sherd__V1__StandbySpan *s = copy->spans[i];
        spans_set(&x->spans, s->range, (struct span_state){s->from, s->with_base != 0});
    }
    return NULL;
}

static struct status *load(struct fiber *f, struct rounds *x)
{
    SCOPED_CHANGE(d, f, x->run->router);
    Sherd__V1__StandbyProgress *stored = NULL;
    TRY(run_own(&d, x->run, NULL));
    TRY(follow_progress(d.router, d.a, &stored));
    if (stored == NULL || stored->newest == NULL) {
        return status_new(CORRUPT, "the standby has no record of its progress");
    }
    marks_put_progress(&d, stored);
    TRY(ddl_commit(&d)); /* A change whose outcome was unknown cannot follow this one. */
    TRY(marks_tidy(f, x->run, stored->newest->moment));
    return adopt(x, stored);
}

Sherd__V1__StandbyProgress rounds_progress(const struct rounds *x)
{
    Sherd__V1__StandbyProgress progress = x->progress;
    progress.spans = x->spans.v;
    progress.n_spans = x->spans.n;
    return progress;
}

/* The state while nothing is in the way and no mark can be made. */
static Sherd__V1__FollowState state_of_work(const Sherd__V1__StandbyProgress *p)
{
    if (p->newest->moment == 0) {
        return STATE(COPYING);
    }
    return p->is_comparing ? STATE(COMPARING) : STATE(CATCHING_UP);
}

static struct status *store_progress(struct fiber *f, struct rounds *x,
                                     Sherd__V1__FollowState state, const char *error)
{
    SCOPED_CHANGE(d, f, x->run->router);
    Sherd__V1__StandbyProgress progress = rounds_progress(x);
    x->noted_ns = loop_now_ns(d.router->loop);
    x->progress.state = progress.state = state;
    progress.error = arena_strdup(d.a, error);
    TRY(run_own(&d, x->run, NULL));
    marks_put_progress(&d, &progress);
    return ddl_commit(&d);
}

struct status *rounds_note(struct fiber *f, struct rounds *x)
{
    uint64_t ms = x->progress.state == STATE(FOLLOWING) ? LATE_MS : ROUND_MS;
    return loop_now_ns(x->run->router->loop) >= x->noted_ns + ms_to_ns(ms)
               ? store_progress(f, x, state_of_work(&x->progress), "")
               : NULL;
}

/* ---- calls ---- */

struct status *rounds_call(struct fiber *f, struct rounds *x, struct site_link *l,
                           Sherd__V1__SiteRequest *q, struct arena *a, Sherd__V1__SiteReply **out)
{
    q->confirmed = x->progress.confirmed;
    struct status *st = link_call(f, l, q, a, out);
    if (st == NULL) {
        x->progress.contact_ms = loop_wall_ms(x->run->router->loop);
    }
    if (st == NULL && (*out)->polled != NULL && x->arena != NULL &&
        !slice_eq(pb_slice((*out)->clock_log), pb_slice(x->progress.clock_log))) {
        x->progress.clock_log = pb_bytes(arena_copy(x->arena, pb_slice((*out)->clock_log)));
    }
    return st;
}

static struct status *need_answer(const void *answer)
{
    return answer != NULL ? NULL : status_new(CORRUPT, "the primary's answer is incomplete");
}

static int64_t last_own_rescue_ms(struct router *r)
{
    SCOPED_ARENA(a);
    struct records all =
        records_list(r, a, META_PREFIX_RESCUED, &sherd__v1__rescued_shard__descriptor);
    uint64_t last = 0;
    for (int i = 0; i < all.n; i++) {
        last = max_u64(last, ((const Sherd__V1__RescuedShard *)all.v[i])->rescued_at_ms);
    }
    return (int64_t)last;
}

bool follow_may_lack_rows(struct router *r, const Sherd__V1__StandbyProgress *progress)
{
    return last_own_rescue_ms(r) > (progress->is_comparing ? 0 : progress->rescued_ms);
}

struct status *rounds_attach(struct fiber *f, struct rounds *x, bool is_trial, struct arena *a,
                             Sherd__V1__StandbyAttached **out)
{
    Sherd__V1__StandbyAttach attach = SHERD__V1__STANDBY_ATTACH__INIT;
    Sherd__V1__SiteRequest q = SHERD__V1__SITE_REQUEST__INIT;
    Sherd__V1__SiteReply *reply = NULL;
    attach.hold_ms = x->run->site->hold_ms;
    attach.icu_version = arena_printf(a, "%u", collator_icu_major());
    attach.is_trial = is_trial;
    attach.is_again = x->progress.newest != NULL;
    q.attach = &attach;
    TRY(rounds_call(f, x, &x->links[0], &q, a, &reply));
    TRY(need_answer(reply->attached));
    *out = reply->attached;
    x->progress.held_from = reply->attached->from;
    x->progress.bytes_total = reply->attached->bytes;
    x->progress.bytes_done = 0;
    x->progress.n_branches = 0;
    x->progress.comparisons = x->run->site->comparisons;
    x->progress.rescued_ms = last_own_rescue_ms(x->run->router);
    spans_reset(&x->spans, (struct span_state){reply->attached->from, true});
    return NULL;
}

/* The standby may have the only copy of what a rescue has lost, so the operator decides. */
static struct status *stop(struct rounds *x)
{
    x->progress.is_stopped = true;
    return status_hint(
        status_sql(INVALID, "55000", "a rescue may have lost commits in one of the two sites"),
        "\"sherd standby compare\" makes the standby equal to the primary again.");
}

static struct status *begin_comparison(struct fiber *f, struct rounds *x, bool is_ordered)
{
    SCOPED_ARENA(a);
    Sherd__V1__StandbyAttached *attached = NULL;
    uint64_t held_from = x->progress.held_from;
    TRY(rounds_attach(f, x, false, a, &attached));
    x->progress.is_comparing = true;
    x->progress.is_stopped = false;
    if (!is_ordered && attached->epoch > held_from) {
        return stop(x);
    }
    LOGI("standby", "all rows are compared with the primary's");
    return store_progress(f, x, state_of_work(&x->progress), "");
}

/* Whether the primary's hold has protected everything since the newest mark. */
static bool is_continuous(const struct rounds *x)
{
    return x->progress.newest->moment >= x->progress.held_from;
}

static struct status *store_borders(struct fiber *f, struct rounds *x,
                                    const Sherd__V1__StandbyPolled *polled)
{
    SCOPED_CHANGE(d, f, x->run->router);
    SCOPED_BUF(value);
    buf_put_u64(&value, polled->borders_hash);
    for (size_t i = 0; i < polled->n_borders; i++) {
        buf_put_bytes(&value, pb_slice(polled->borders[i]));
    }
    TRY(run_own(&d, x->run, NULL));
    ddl_put_bytes(&d, slice_str(META_KEY_BORDERS), buf_slice(&value));
    return ddl_commit(&d);
}

static bool count_shard(void *ctx, const struct shard_info *shard)
{
    (void)shard;
    ++*(uint64_t *)ctx;
    return true;
}

static uint64_t count_shards(struct router *r)
{
    uint64_t count = 0;
    shard_map_scan(r->meta, slice_str(""), slice_str(""), count_shard, &count);
    return count;
}

/* Empty shards are cheaper to split and to move, so the first copy waits while the scheduler cuts them. */
static struct status *await_borders(struct fiber *f, struct router *r, uint64_t wanted)
{
    enum { LOOK_MS = 50 };
    for (uint64_t count = 0, waited_ms = 0; waited_ms < BORDERS_PATIENCE_MS; waited_ms += LOOK_MS) {
        uint64_t now = count_shards(r);
        if (now >= wanted) {
            break;
        }
        waited_ms = now > count ? 0 : waited_ms;
        count = now;
        TRY(fiber_sleep(f, ms_to_ns(LOOK_MS)));
    }
    return NULL;
}

static struct status *poll_primary(struct fiber *f, struct rounds *x)
{
    SCOPED_ARENA(a);
    struct router *r = x->run->router;
    Sherd__V1__StandbyPoll poll = SHERD__V1__STANDBY_POLL__INIT;
    Sherd__V1__SiteRequest q = SHERD__V1__SITE_REQUEST__INIT;
    Sherd__V1__SiteReply *reply = NULL;
    struct slice borders;
    if (is_continuous(x)) {
        poll.moment = x->progress.newest->moment;
        poll.revision = x->progress.newest->revision;
    }
    if (meta_get(r->meta, slice_str(META_KEY_BORDERS), &borders, NULL)) {
        poll.borders_hash = get_u64(borders.data);
    }
    poll.hold_ms = x->run->site->hold_ms;
    poll.waits_after_restart = site_chooses_wait(x->run->site);
    poll.proceeds_after_restart = !poll.waits_after_restart;
    q.poll = &poll;
    TRY(rounds_call(f, x, &x->links[0], &q, a, &reply));
    TRY(need_answer(reply->polled));
    if (reply->polled->epoch > x->progress.held_from) {
        return stop(x);
    }
    TRY(need_answer(reply->polled->duties));
    TRY(duties_store(f, x->run, reply->polled->duties));
    x->primary_now = reply->polled->now;
    x->drawn_ms = x->progress.contact_ms;
    x->progress.confirmed = reply->polled->confirmed;
    if (reply->polled->n_borders == 0) {
        return NULL;
    }
    TRY(store_borders(f, x, reply->polled));
    return poll.borders_hash == 0 && x->progress.newest->moment == 0
               ? await_borders(f, r, reply->polled->n_borders)
               : NULL;
}

/* The changes and the wipes go to the list, and all else to *out, in the arena of the list. */
static struct status *read_catalog(struct fiber *f, struct rounds *x, uint64_t moment,
                                   struct change_list *changes, Sherd__V1__StandbyCatalog *out)
{
    Sherd__V1__StandbyCatalogRequest request = SHERD__V1__STANDBY_CATALOG_REQUEST__INIT;
    Sherd__V1__SiteRequest q = SHERD__V1__SITE_REQUEST__INIT;
    request.from = max_u64(x->progress.newest->moment, x->progress.held_from);
    request.revision = is_continuous(x) ? x->progress.newest->revision : 0;
    request.to = moment;
    q.catalog = &request;
    sherd__v1__standby_catalog__init(out);
    do {
        SCOPED_ARENA(a);
        Sherd__V1__SiteReply *reply = NULL;
        TRY(rounds_call(f, x, &x->links[0], &q, a, &reply));
        TRY(need_answer(reply->catalog));
        TRY(change_list_add_all(f, changes, reply->catalog));
        reply->catalog->n_changes = reply->catalog->n_wipes = 0;
        TRY(pb_copy(reply->catalog, changes->a, (void **)&reply->catalog));
        out->revision = out->revision != 0 ? out->revision : reply->catalog->revision;
        out->last_object_id = reply->catalog->last_object_id;
        out->branches = reply->catalog->branches;
        out->n_branches = reply->catalog->n_branches;
        request.start_key = reply->catalog->next_key;
    } while (request.start_key.len > 0);
    return change_list_condense(f, changes);
}

/* ---- a round ---- */

/* The tables of a branch have their ids from one block, so this range has no keys of other databases. */
static Sherd__V1__KeyRange range_around(const Sherd__V1__StandbyBranch *b)
{
    Sherd__V1__KeyRange all = *b->ranges[0];
    for (size_t i = 1; i < b->n_ranges; i++) {
        if (slice_cmp(pb_slice(b->ranges[i]->start), pb_slice(all.start)) < 0) {
            all.start = b->ranges[i]->start;
        }
        if (slice_cmp(pb_slice(b->ranges[i]->end), pb_slice(all.end)) > 0) {
            all.end = b->ranges[i]->end;
        }
    }
    return all;
}

/* Returns whether some branch is new, so that its rows are still to be read. */
static bool add_branches(struct rounds *x, const Sherd__V1__StandbyCatalog *catalog,
                         uint64_t moment)
{
    Sherd__V1__StandbyProgress *p = &x->progress;
    size_t known = p->n_branches;
    for (size_t i = 0; i < catalog->n_branches && !bug_on(BUG_STANDBY_NO_BASE_ROWS); i++) {
        const Sherd__V1__StandbyBranch *b = catalog->branches[i];
        size_t at = 0;
        while (at < known && p->branches[at] != b->database_id) {
            at++;
        }
        if (at < known) {
            continue;
        }
        uint32_t *ids = ARENA_ARRAY(x->arena, uint32_t, p->n_branches + 1);
        slice_copy((uint8_t *)ids, slice_make(p->branches, p->n_branches * sizeof(*ids)));
        ids[p->n_branches++] = b->database_id;
        p->branches = ids;
        if (b->n_ranges > 0) {
            Sherd__V1__KeyRange all = range_around(b);
            spans_set(&x->spans, &all, (struct span_state){moment, true});
        }
    }
    return p->n_branches > known;
}

/* After a promotion, this site must give out no timestamp and no id that the primary has used. */
static struct status *pass_primary(struct fiber *f, struct rounds *x, uint64_t moment,
                                   uint64_t last_object_id, uint64_t *out_local)
{
    SCOPED_ARENA(a);
    struct meta_client *meta = x->run->router->meta;
    while (x->last_object_id < last_object_id) {
        /* The first call only finds out where the counter is. */
        uint64_t count = x->last_object_id == 0 ? 1 : last_object_id - x->last_object_id;
        count = count < IDS_A_CALL ? count : IDS_A_CALL;
        uint64_t first = 0;
        TRY(meta_allocate(f, meta, META_ID_OBJECT, (uint32_t)count, &first));
        x->last_object_id = first + count - 1;
    }
    Sherd__V1__MetaTimestampRequest q = SHERD__V1__META_TIMESTAMP_REQUEST__INIT;
    Sherd__V1__MetaTimestampReply *reply = NULL;
    q.count = 1;
    q.above = moment;
    TRY(meta_call(f, meta, RPC_META_TIMESTAMP_WAIT, &q, a, (void **)&reply));
    *out_local = reply->first;
    return NULL;
}

static struct status *store_mark(struct fiber *f, struct rounds *x, uint64_t moment,
                                 struct change_list *changes,
                                 const Sherd__V1__StandbyCatalog *catalog)
{
    Sherd__V1__StandbyMark mark = SHERD__V1__STANDBY_MARK__INIT;
    Sherd__V1__StandbyProgress next = SHERD__V1__STANDBY_PROGRESS__INIT;
    mark.moment = moment;
    mark.drawn_ms = x->drawn_ms;
    mark.revision = catalog->revision;
    mark.is_whole = !is_continuous(x) || x->progress.newest->revision == 0;
    TRY(marks_check_memory(f, x->run->router, changes, &mark.reserved_mb));
    TRY(pass_primary(f, x, moment, catalog->last_object_id, &mark.local));
    next.state = STATE(FOLLOWING);
    next.newest = &mark;
    next.contact_ms = x->progress.contact_ms;
    next.held_from = x->progress.held_from;
    next.confirmed = x->progress.confirmed;
    next.comparisons = x->progress.comparisons;
    next.rescued_ms = x->progress.rescued_ms;
    next.clock_log = x->progress.clock_log;
    crash_at(CRASH_STANDBY_WRITTEN);
    struct status *st = marks_store(f, x->run, changes, &next);
    if (st != NULL) {
        unload(x);
        return st;
    }
    if (x->progress.state != STATE(FOLLOWING)) {
        LOGI("standby", "the standby follows its primary");
    }
    x->noted_ns = loop_now_ns(x->run->router->loop);
    return adopt(x, &next);
}

static bool is_at(const struct rounds *x, uint64_t moment)
{
    const Sherd__V1__StandbySpan *first = x->spans.v[0];
    return (x->spans.n == 1 && first->from >= moment && !first->with_base) ||
           (bug_on(BUG_STANDBY_MARK_EARLY) && x->spans.n > 1);
}

static struct status *bring_to(struct fiber *f, struct rounds *x, uint64_t moment)
{
    SCOPED_ARENA(a);
    Sherd__V1__StandbyCatalog catalog;
    struct change_list changes = {.a = a};
    bool is_early = bug_on(BUG_STANDBY_EARLY_CATALOG);
    if (is_early) {
        TRY(read_catalog(f, x, moment, &changes, &catalog));
    }
    TRY(rounds_advance(f, x, moment));
    if (!is_early && is_at(x, moment)) {
        TRY(read_catalog(f, x, moment, &changes, &catalog));
    }
    if (is_at(x, moment) && add_branches(x, &catalog, moment)) {
        TRY(rounds_advance(f, x, moment));
    }
    return is_at(x, moment) ? store_mark(f, x, moment, &changes, &catalog) : rounds_note(f, x);
}

static struct status *run_round(struct fiber *f, struct rounds *x)
{
    struct router *r = x->run->router;
    if (x->arena == NULL) {
        TRY(load(f, x));
    }
    ASSERT(x->progress.newest != NULL);
    if (x->must_fence) {
        TRY(run_fence(f, x->run));
        x->must_fence = false;
    }
    if (x->progress.comparisons != x->run->site->comparisons) {
        TRY(begin_comparison(f, x, true));
    }
    if (x->progress.is_stopped || last_own_rescue_ms(r) > x->progress.rescued_ms) {
        return stop(x);
    }
    struct status *st = poll_primary(f, x);
    if (st == NULL && x->progress.state == STATE(FOLLOWING) && !x->is_hurried) {
        st = fiber_sleep(f, ms_to_ns(MOMENT_AGE_MS));
    }
    bool was_continuous = is_continuous(x);
    if (st == NULL) {
        st = bring_to(f, x, x->primary_now);
    }
    if (st == NULL && !was_continuous && is_continuous(x)) {
        st = poll_primary(f, x); /* It learns that the copy is complete before any reader does. */
    }
    if (st != NULL && strcmp(st->sqlstate, "72000") == 0 && x->arena != NULL) {
        LOGW("standby", "the primary has not kept all changes: %s", st->message);
        status_free(st);
        return begin_comparison(f, x, false);
    }
    return st;
}

/* A delay goes by this site's clock alone, and passes also while the primary is away. */
static struct status *publish_due(struct fiber *f, struct rounds *x)
{
    struct router *r = x->run->router;
    int64_t delay_ms = (int64_t)x->run->site->delay_ms;
    int64_t now_ms = cluster_clock_witnessed_us(r->loop) / 1000;
    bool waits = delay_ms != 0 && r->site.moment != 0;
    return marks_publish(f, x->run, waits ? marks_drawn_by(r, now_ms - delay_ms) : UINT64_MAX);
}

static Sherd__V1__FollowState state_after(const struct rounds *x, const struct status *st)
{
    if (x->progress.is_stopped) {
        return STATE(STOPPED);
    }
    return link_is_down(st) ? STATE(DISCONNECTED) : STATE(BLOCKED);
}

/* Takes st. The text varies with the host that was tried last, so only a new state is told at once. */
static void report(struct fiber *f, struct rounds *x, struct status *st)
{
    SCOPED_ARENA(a);
    Sherd__V1__FollowState state = state_after(x, st);
    uint64_t now_ns = loop_now_ns(x->run->router->loop);
    if (state != x->progress.state || now_ns >= x->reported_ns + ms_to_ns(REPORT_MS) ||
        x->reported_ns == 0) {
        const char *text =
            st->hint != NULL ? arena_printf(a, "%s. %s", st->message, st->hint) : st->message;
        LOGW("standby", "following has to wait: %s", text);
        x->progress.state = state;
        x->reported_ns = now_ns;
        /* If this fails too, the next report tries again. */
        status_free(x->arena != NULL ? store_progress(f, x, state, text) : NULL);
    }
    status_free(st);
}

/* After a promotion that was given up, records for the status whether the primary is still demoted. */
static struct status *note_primary_role(struct fiber *f, const struct site_run *run,
                                        bool *out_is_demoted)
{
    SCOPED_CHANGE(d, f, run->router);
    Sherd__V1__SiteDesc *site = NULL;
    Sherd__V1__SiteDesc *other = NULL;
    TRY(run_own(&d, run, &site));
    site_need_change(d.a, site);
    TRY(order_send(&d, site, ORDER(ASK), &other));
    bool is_demoted = other->role != SHERD__V1__SITE_ROLE__SITE_PRIMARY;
    if (is_demoted != (site->change->demoted != 0)) {
        site->change->demoted = is_demoted ? UINT64_MAX : 0;
        site_put(&d, site, true);
        TRY(ddl_commit(&d));
    }
    *out_is_demoted = is_demoted;
    return NULL;
}

struct status *follow_run(struct fiber *f, struct site_run *run)
{
    struct rounds x SCOPED(rounds_deinit);
    rounds_init(&x, run);
    x.must_fence = true;
    bool is_introduced = false;
    bool may_be_demoted = run->site->change != NULL && run->site->change->error != NULL;
    uint64_t ask_at_ns = 0;
    for (struct retry retry = {0};;) {
        uint64_t began_ns = loop_now_ns(run->router->loop);
        struct status *st = run_round(f, &x);
        /* After a failed round, the primary may have another release. Following does not depend on this call. */
        is_introduced = st == NULL && (is_introduced || !status_consume(order_introduce(f, run)));
        if (st == NULL && may_be_demoted && began_ns >= ask_at_ns) {
            ask_at_ns = began_ns + ms_to_ns(BLOCKED_MS);
            st = note_primary_role(f, run, &may_be_demoted);
        }
        keep_first(&st, publish_due(f, &x));
        if (st == NULL) {
            uint64_t period_ns =
                ms_to_ns(max_u64(ROUND_MS, count_shards(run->router) / SHARDS_A_MS));
            uint64_t took_ns = loop_now_ns(run->router->loop) - began_ns;
            retry = (struct retry){0};
            TRY(fiber_sleep(f, max_u64(period_ns, took_ns) - took_ns));
            continue;
        }
        SCOPED_CHANGE(d, f, run->router);
        struct status *end = fiber_check(f);
        end = end != NULL ? end : run_own(&d, run, NULL);
        if (end != NULL) {
            status_free(st);
            return end;
        }
        /* An election or a change of the site's record is no news. */
        bool is_transient = error_is_transient(st);
        if (is_transient && retry_elapsed_ms(f, &retry) < ROUND_MS) {
            status_free(st);
        } else {
            report(f, &x, st);
        }
        bool is_blocked = x.progress.state == STATE(BLOCKED) && !is_transient;
        TRY(is_blocked ? fiber_sleep(f, ms_to_ns(BLOCKED_MS)) : retry_pause(f, &retry));
    }
}

struct status *follow_until(struct fiber *f, struct site_run *run, uint64_t moment)
{
    struct rounds x SCOPED(rounds_deinit);
    rounds_init(&x, run);
    x.must_fence = x.is_hurried = true;
    for (struct retry retry = {0};;) {
        TRY(run_round(f, &x));
        if (x.progress.newest->moment >= (moment != 0 ? moment : x.primary_now)) {
            return NULL;
        }
        TRY(retry_pause(f, &retry));
    }
}
