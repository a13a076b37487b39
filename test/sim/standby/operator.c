/*
 * The plot of one seed (sites.h). An operator creates the standby, and then goes through a few acts: a
 * switchover, a promotion, the loss of the primary, or a long absence of the link. Faults go on meanwhile. They
 * rest only if a step has not succeeded for a long time, and the run is stuck if that does not help.
 *
 * This code runs outside the nodes, and lets virtual time pass while it waits.
 */
#include "sites.h"

#include "../../lib/sim_streams.h"

#include "base/buggify.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "router_internal.h"
#include "standby/feed.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

extern uint64_t follow_scan_ms;      /* router/standby/follow_rows.c */
extern uint64_t sched_gc_step_ms;    /* metadata/scheduler/scheduler.h */
extern uint64_t shard_notes_kept_ms; /* shard/standby/shard_notes.c */

enum { FAULTS_REST_AFTER_S = 8, STUCK_AFTER_S = 120, LAG_MAX_S = 5, SHORT_HOLD_S = 3 };

static struct sim_site *primary, *standby;
static bool is_hold_short;
static int delay_s;
static struct arena *texts;

static void pass_ms(uint64_t ms)
{
    sim_run(world.cluster.sim, now() + ms * MS, NULL, NULL);
}

/* ---- waiting ---- */

/* For a loop that began at that time, and has to go round again. */
static void be_patient(uint64_t since_ns, const char *what, const char *why)
{
    sites.has_faults &= now() < since_ns + FAULTS_REST_AFTER_S * SECOND;
    if (now() > since_ns + STUCK_AFTER_S * SECOND) {
        cluster_stuck(&world.cluster, "%s: %s", what, why);
    }
    pass_ms(10);
}

#define AWAIT(condition)                                                                           \
    do {                                                                                           \
        bool was_faulty = sites.has_faults;                                                        \
        for (uint64_t began_ns = now(); !(condition);) {                                           \
            be_patient(began_ns, #condition, "this does not come true");                           \
        }                                                                                          \
        sites.has_faults = was_faulty;                                                             \
    } while (0)

/* ---- commands ---- */

struct errand {
    struct status *(*fn)(struct fiber *f, struct client *c); /* or NULL, for the text */
    const char *text;
    struct status *outcome;
    uint64_t value; /* of the text's first cell */
    bool is_done;
};

static void run_errand(struct fiber *f, struct cluster_node *n, void *arg)
{
    struct errand *e = arg;
    struct client c;
    struct sql_result r = {0};
    client_init(&c, n);
    e->outcome = e->fn != NULL ? e->fn(f, &c) : sql(f, &c, &r, "%s", e->text);
    e->value = r.nrows > 0 ? (uint64_t)sql_int(&r, 0, 0) : 0;
    client_deinit(f, &c);
    e->is_done = true;
}

/* Runs it on some node, until it has ended or that node has crashed. */
static void attempt(struct sim_site *s, struct errand *e)
{
    struct cluster_node *n = NULL;
    AWAIT((n = sites_node(s)) != NULL);
    int boots = n->boots;
    status_free(e->outcome);
    e->outcome = NULL;
    e->is_done = false;
    sites_tell(s, "node %d: %s", (int)n->id, e->text);
    cluster_spawn(n, run_errand, e);
    AWAIT(e->is_done || !n->is_up || n->boots != boots);
    if (!e->is_done) {
        status_free(e->outcome);
        e->outcome = status_new(UNAVAILABLE, "the node has crashed");
    }
    sites_look(s);
    sites_tell(s, "%s", e->outcome != NULL ? e->outcome->message : "done");
}

/* Repeats it until it succeeds, or fails with a message or a hint that contains `refusal`, which may be NULL.
 * Returns whether it has succeeded. */
static bool insist(struct sim_site *s, struct errand *e, const char *refusal)
{
    bool had_faults = sites.has_faults;
    for (uint64_t since_ns = now();; pass_ms(below(500))) {
        attempt(s, e);
        const struct status *st = e->outcome;
        if (status_is(st, STATUS_CORRUPT) || status_is(st, STATUS_INTERNAL)) {
            FAIL("%s: %s", e->text, st->message);
        }
        if (st == NULL ||
            (refusal != NULL && (strstr(st->message, refusal) != NULL ||
                                 (st->hint != NULL && strstr(st->hint, refusal) != NULL)))) {
            sites.has_faults = had_faults;
            sites.is_resting = false;
            return st == NULL;
        }
        be_patient(since_ns, e->text, st->message);
        sites.is_resting = now() > since_ns + FAULTS_REST_AFTER_S * SECOND;
    }
}

#define COMMAND(site, refusal, ...)                                                                \
    insist(site, &(struct errand){.text = arena_printf(texts, __VA_ARGS__)}, refusal)

/* ---- the acts ---- */

static void create_standby(void)
{
    sites.promotions = 0;
    COMMAND(standby, NULL,
            "CREATE STANDBY '%s' WITH (delay = '%d%s', hold = '%ds', after_restart = 'proceed')",
            sites_address(primary), delay_s, delay_s != 0 ? "s" : "",
            is_hold_short ? SHORT_HOLD_S : 3600);
    standby->is_in_use = true;
    AWAIT(standby->shown != NULL && standby->shown->moment != 0);
}

/* As a standby would after either site has been started from older copies of its disks. */
static struct status *poll_from_other_history(struct fiber *f, struct client *c)
{
    Sherd__V1__StandbyPoll poll = SHERD__V1__STANDBY_POLL__INIT;
    Sherd__V1__SiteRequest q = SHERD__V1__SITE_REQUEST__INIT;
    Sherd__V1__SiteReply reply = SHERD__V1__SITE_REPLY__INIT;
    q.pair_id = primary->record->pair_id;
    q.promotions = below(2) == 0 ? sites.promotions - 1 : sites.promotions + 1;
    q.cluster_version = VERSION_TO;
    q.poll = &poll;
    struct status *st = feed_answer(f, c->node->router, c->arena, &q, &reply);
    if (st == NULL) {
        FAIL("site %c feeds a standby that has another history", primary->name);
    }
    if (!sql_is(st, "55000")) {
        return st;
    }
    status_free(st);
    return NULL;
}

static void swap_sites(void)
{
    AWAIT(HAS_ROLE(standby, PRIMARY));
    standby = primary;
    primary = sites_other(standby);
}

static void switch_over(void)
{
    COMMAND(standby, NULL, "ALTER STANDBY SWITCHOVER '%s'", sites_address(standby));
    swap_sites();
    AWAIT(HAS_ROLE(standby, STANDBY));
}

/* The old primary rejoins, or else is erased and copied again. It may lack its history at T after
 * a promotion at an earlier mark, or after a comparison, which takes a new hold. */
static void bring_back(bool may_lack_history)
{
    standby->is_lost = false;
    AWAIT(HAS_ROLE(standby, DEMOTED) && standby->record->change->is_replaced);
    sites.accepts_loss = false;
    insist(standby, &(struct errand){.fn = lists_check_lost, .text = "what is lost?"},
           may_lack_history ? "history" : NULL);
    if (!COMMAND(standby, "erase", "ALTER STANDBY REJOIN '%s' WITH (discard = true)",
                 sites_address(primary))) {
        bool had_faults = sites.has_faults;
        sites.has_faults = false;
        AWAIT(mark_check_is_done());
        sites_erase(standby);
        sites.has_faults = had_faults;
        COMMAND(primary, "has no standby", "DROP STANDBY");
        create_standby();
    }
    AWAIT(HAS_ROLE(standby, STANDBY));
    sites.keeps_definitions = false;
}

static void promote(void)
{
    COMMAND(standby, NULL, "ALTER STANDBY PROMOTE");
    swap_sites();
    bring_back(sites.may_compare);
}

static void lose_primary(void)
{
    sites.keeps_definitions = below(3) != 0;
    pass_ms(sites.keeps_definitions ? 3000 + (uint64_t)delay_s * 1000 : 0);
    sites.accepts_loss = true;
    bool is_timed = below(3) == 0;
    uint64_t how = below(is_timed ? 3 : 2);
    sites_tell(primary, "is %s", how == 0 ? "lost" : how == 1 ? "cut off" : "to be left");
    if (how == 0) {
        site_faults_lose(primary);
    } else if (how == 1) {
        sim_streams_silence(now() + (4000 + below(4000)) * MS);
    }
    is_timed =
        is_timed &&
        COMMAND(standby, "has passed that time",
                "ALTER STANDBY PROMOTE WITH (accept_loss = true, at = '%" PRIu64 "')",
                standby->shown->moment + below(standby->stored - standby->shown->moment + 1));
    if (!is_timed) {
        COMMAND(standby, NULL, "ALTER STANDBY PROMOTE WITH (accept_loss = true)");
    }
    swap_sites();
    pass_ms(below(2000));
    bring_back(sites.may_compare || is_timed);
}

/* It outlasts small notes and a short hold. */
static void lose_link(void)
{
    uint64_t ms = 3000 + below(4000);
    sites_tell(standby, "is cut off");
    sim_streams_silence(now() + ms * MS);
    pass_ms(ms);
}

static void compare(void)
{
    sites.may_compare = true;
    COMMAND(standby, NULL, "ALTER STANDBY COMPARE");
}

static void play(void)
{
    static void (*const acts[])(void) = {switch_over,  switch_over,  switch_over,  promote,
                                         lose_primary, lose_primary, lose_primary, lose_link,
                                         lose_link,    compare};
    pass_ms(below(1500));
    create_standby();
    for (uint64_t left = 1 + below(3); left > 0; left--) {
        int epoch = sites.epoch;
        pass_ms(below(4) == 0 ? below(300) : below(5000));
        acts[below(sizeof(acts) / sizeof(*acts))]();
        sites.may_compare &= is_hold_short || sites.epoch == epoch;
    }
    pass_ms(below(2000));
}

/* ---- the end ---- */

/* Returns how long it took until the standby had stored everything up to now. */
static uint64_t catch_up(void)
{
    struct errand e = {.text = "SELECT sherd_snapshot()"};
    insist(primary, &e, NULL);
    uint64_t since_ns = now();
    AWAIT(standby->stored >= e.value);
    return now() - since_ns;
}

static struct status *finish_lists(struct fiber *f, struct client *c)
{
    lists_finish(f, c);
    return NULL;
}

static void check_epochs(void)
{
    for (const struct epoch *e = sites.epochs; e < sites.epochs + sites.epoch; e++) {
        if (!e->is_lossy && e->last_commit > e->kept) {
            FAIL("a change of roles without loss has kept %" PRIu64
                 ", but not the commit at %" PRIu64,
                 e->kept, e->last_commit);
        }
        if (e->demoted != 0 && e->last_commit > e->demoted) {
            FAIL("a site that was demoted at %" PRIu64 " has committed at %" PRIu64, e->demoted,
                 e->last_commit);
        }
    }
}

static void finish(void)
{
    sites.has_faults = false;
    AWAIT(site_faults_are_over());
    if (sites.promotions > 0) {
        insist(primary, &(struct errand){.fn = poll_from_other_history, .text = "a stray poll"},
               NULL);
    }
    catch_up();
    if (catch_up() > LAG_MAX_S * SECOND) {
        FAIL("the lag is above %d s after the faults", LAG_MAX_S);
    }
    world.is_ending = true;
    AWAIT(traffic_has_ended());
    insist(primary, &(struct errand){.fn = finish_lists, .text = "the last read"}, NULL);
    check_epochs();
    AWAIT(mark_check_catalogs());
    AWAIT(mark_check_is_done());
    mark_check_print();
}

/* ---- a seed ---- */

static struct status *set_up(struct fiber *f, struct client *c)
{
    traffic_setup(f, c);
    return NULL;
}

/* An archive has files in two folders below its own. */
static void remove_folder(const char *path)
{
    DIR *folder = opendir(path);
    for (const struct dirent *e; folder != NULL && (e = readdir(folder)) != NULL;) {
        if (e->d_name[0] != '.') {
            remove_folder(arena_printf(texts, "%s/%s", path, e->d_name));
        }
    }
    if (folder != NULL) {
        closedir(folder);
    }
    (void)remove(path);
}

static void draw_bounds(void)
{
    sched_gc_step_ms = 300;
    /* Their rounds would outlast short notes and a short hold. */
    sites.has_large_shards = world.cluster.seed % 8 == 7;
    follow_scan_ms = sites.has_large_shards ? 100 : follow_scan_ms;
    shard_notes_kept_ms =
        below(2) == 0 && !sites.has_large_shards ? below(2000) : shard_notes_kept_ms;
    (void)bug_set("STANDBY_DEAF", below(2) == 0); /* Then only the fence ends an old run. */
    sites.may_compare = is_hold_short = below(4) == 0 && !sites.has_large_shards;
    delay_s = below(3) == 0 ? 1 + (int)below(4) : 0;
    if (below(4) == 0) {
        const char *tmp = getenv("TMPDIR");
        sites.backups =
            mkdtemp(arena_printf(texts, "%s/sherd-sim-XXXXXX", tmp != NULL ? tmp : "/tmp"));
        ASSERT(sites.backups != NULL);
    }
}

int standby_run_seed(uint64_t seed, const struct sim_options *options)
{
    texts = arena_create(0);
    rng_seed(&world.rng, seed ^ 0x57a4d);
    cluster_init(&world.cluster, seed, 0); /* It has the time and the seed. */
    world.cluster.trace = options->trace;
    sites.loops = options->loops;
    draw_bounds();
    sites_start();
    primary = &sites.at[0];
    standby = &sites.at[1];
    insist(primary, &(struct errand){.fn = set_up, .text = "the tables"}, NULL);
    primary->is_in_use = true;
    sites.has_faults = !options->calm;
    site_faults_start();
    play();
    finish();
    if (sites.backups != NULL) {
        remove_folder(sites.backups);
    }
    return 0;
}
