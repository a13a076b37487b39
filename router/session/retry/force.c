/* See force.h. */
#include "force.h"

#include "session/session_internal.h"

/* Beyond this many steps, replays get rarer. Otherwise a long transaction takes quadratic time. */
#define STEPS_ALWAYS_REPLAYED 100
#define POINTS_LOG2_MAX 8

static struct status *make_conflict(struct session *s)
{
    s->forced.is_pending = true;
    return status_new(CONFLICT, "could not serialize access: a test setting has forced a conflict");
}

/* Early points are as likely as late ones in statements of any length. */
static int choose_point(struct session *s)
{
    struct digest hash = {.low = ++s->forced.statements};
    digest_text(&hash, session_setting(s, "sherd.force_seed"));
    digest_text(&hash, s->activity.query);
    uint64_t most = (uint64_t)2 << (hash.high % POINTS_LOG2_MAX);
    return 1 + (int)(hash.low % most);
}

static void arm_retry(struct attempt *a)
{
    struct forced_conflicts *forced = &a->s->forced;
    struct arena *arena = arena_create(0);
    forced->points_left = choose_point(a->s);
    forced->step = ARENA_NEW(arena, struct replay_step);
    forced->step->arena = arena;
    a->is_implicit = false; /* The commit must not go out with the last write. */
}

static bool is_replay_due(const struct attempt *a)
{
    const struct replay *r = &a->s->replay;
    int steps = r->count - (r->under_way != NULL);
    bool is_due = a->is_commit || steps <= STEPS_ALWAYS_REPLAYED || (steps & (steps - 1)) == 0;
    return steps > 0 && is_due && (a->rungs & 1U << AGAIN_REPLAY) != 0 && replay_is_certain(a->s);
}

struct status *force_begin(struct attempt *a)
{
    struct session *s = a->s;
    const struct session_values *values = settings_values(s);
    if (values->force_retry && (a->rungs & 1U << AGAIN_SAME_TXN) != 0 && !a->is_in_pieces) {
        arm_retry(a);
    }
    return values->force_replay && is_replay_due(a) ? make_conflict(s) : NULL;
}

void force_end(struct session *s)
{
    if (s->forced.step != NULL) {
        arena_destroy(s->forced.step->arena);
    }
    s->forced = (struct forced_conflicts){.statements = s->forced.statements};
}

struct status *force_point(struct session *s, bool is_last)
{
    struct forced_conflicts *forced = &s->forced;
    if (forced->points_left == 0 || s->replay.is_running) {
        return NULL;
    }
    if (!is_last && (s->deferred.buffer != NULL || --forced->points_left > 0)) {
        return NULL;
    }
    forced->points_left = 0;
    return again_is_certain(again_outermost(s), AGAIN_PLAN) ? make_conflict(s) : NULL;
}

void force_exempt(struct session *s)
{
    if (!s->replay.is_running) {
        s->forced.points_left = 0;
    }
    s->replay.may_differ = true;
}
