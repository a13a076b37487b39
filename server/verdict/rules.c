/* Drives the rebuild after a change of rules (router/rules.h), and reports it. Every router looks whether there
 * is work, and the live one with the lowest id starts it. So the work goes on when a node dies. */
#include "verdict_internal.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "router/rules.h"

#include <string.h>

enum {
    LOOK_MS = 500,
    REST_FACTOR = 50, /* After a look in vain, it rests so many times as long as that took. */
    STATUS_MS = 5000,
    BUSY_MS = 1500,
    RETRY_MS = 3000,
    NAMED_MAX = 10,
};

struct rules_watch {
    struct node *node;
    struct fiber *fiber;
    struct gate fiber_gone;
    struct status *failure; /* of the last try */
};

static bool is_first_router(const struct node *n, const Sherd__V1__MetaStatusReply *r)
{
    bool is = true;
    for (size_t i = 0; i < r->n_nodes; i++) {
        const Sherd__V1__NodeDesc *other = r->nodes[i]->node;
        is &= !r->nodes[i]->alive || !other->role_router ||
              other->address->node_id >= n->identity.node_id;
    }
    return is;
}

/* Otherwise an index would be rebuilt for each node in turn. */
static bool libraries_agree(const Sherd__V1__MetaStatusReply *r)
{
    bool agree = true;
    for (size_t i = 0; i < r->n_nodes; i++) {
        const Sherd__V1__NodeHealth *h = r->nodes[i]->health;
        agree &= h != NULL || !r->nodes[i]->alive;
        for (size_t k = 0; h != NULL && k < h->n_findings; k++) {
            agree &= strcmp(h->findings[k]->subject, LIBRARIES_KEY) != 0;
        }
    }
    return agree;
}

static struct status *advance(struct fiber *f, struct node *n)
{
    SCOPED_ARENA(a);
    Sherd__V1__MetaStatusReply *r = NULL;
    fiber_set_deadline(f, loop_clock_ns(n->loop) + ms_to_ns(STATUS_MS));
    struct status *st = meta_status(f, n->meta, a, &r);
    fiber_set_deadline(f, 0);
    TRY(st);
    return is_first_router(n, r) ? rules_advance(f, n->router, libraries_agree(r)) : NULL;
}

static void watch(struct fiber *f, void *arg)
{
    struct rules_watch *w = arg;
    struct node *n = w->node;
    uint64_t idle_revision = 0; /* It had no work at this revision of the metadata. */
    uint64_t rest_ns = 0;
    while (!status_consume(fiber_sleep(f, ms_to_ns(LOOK_MS) + rest_ns)) && !n->is_stopping) {
        uint64_t began_ns = loop_clock_ns(n->loop);
        rest_ns = 0;
        if (!n->is_up || n->router == NULL || meta_revision(n->meta) == idle_revision) {
            continue;
        }
        uint64_t revision = meta_revision(n->meta);
        if (!rules_have_work(f, n->router)) {
            idle_revision = revision;
            rest_ns = REST_FACTOR * (loop_clock_ns(n->loop) - began_ns);
            continue;
        }
        struct status *st = advance(f, n);
        rest_ns = ms_to_ns(st != NULL ? RETRY_MS : BUSY_MS);
        if (st != NULL) {
            LOGI("rebuild", "could not begin the rebuild under new rules yet: %s", st->message);
        }
        status_free(w->failure);
        w->failure = st;
    }
    w->fiber = NULL;
    gate_open(&w->fiber_gone);
}

struct rules_watch *rules_watch_start(struct node *n)
{
    struct rules_watch *w = MEM_NEW(struct rules_watch);
    w->node = n;
    gate_init(&w->fiber_gone);
    w->fiber = fiber_spawn(n->loop, FIBER_STACK_LARGE, watch, w);
    return w;
}

void rules_watch_stop(struct fiber *f, struct rules_watch *w)
{
    if (w->fiber != NULL) {
        fiber_cancel(w->fiber);
        status_free(gate_wait(f, &w->fiber_gone));
    }
    status_free(w->failure);
    mem_free(w);
}

void rules_watch_judge(const struct rules_watch *w, struct diagnosis *l)
{
    if (w != NULL && w->failure != NULL && w->node->router != NULL &&
        rules_switch_is_due(w->node->router)) {
        diagnosis_add(l, CONDITION_REBUILD_PENDING, "the switch to new rules is waiting: %s",
                      w->failure->message);
    }
}

void rules_judge(const struct node *n, struct diagnosis *l)
{
    const struct rules_finding *all =
        n->router != NULL ? rules_findings(n->router, l->arena) : NULL;
    Sherd__V1__Finding *pending = NULL, *blocked = NULL;
    int named = 0;
    for (const struct rules_finding *x = all; x != NULL; x = x->next) {
        if (x->problem == NULL && pending == NULL) {
            pending = diagnosis_add(
                l, CONDITION_REBUILD_PENDING,
                "objects are being rebuilt under new rules, such as %s in database \"%s\"",
                x->object, x->database);
        } else if (x->problem == NULL) {
            pending->count++;
        } else if (named++ < NAMED_MAX) {
            blocked = diagnosis_add(
                l, CONDITION_REBUILD_BLOCKED,
                "%s in database \"%s\" cannot follow the new rules, because %s; see %s", x->object,
                x->database, x->problem, x->query);
        } else {
            blocked->count++;
        }
    }
}
