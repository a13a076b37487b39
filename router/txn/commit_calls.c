/* See commit_calls.h. */
#include "commit_calls.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "base/mem.h"
#include "base/scoped.h"
#include "wide_commit.h"

#include "sherd/v1/lease.pb-c.h"

bool commit_is_target(const struct txn *t, const struct participant *p, enum target target)
{
    if (!p->has_handle) {
        return false;
    }
    switch (target) {
    case TO_WRITERS:
        return p->has_writes;
    case TO_READERS:
        return !p->has_writes &&
               (p->has_locks || (p->has_spans && t->options.isolation == TXN_SERIALIZABLE));
    case TO_ALL:
        return true;
    }
    return false;
}

void participant_list_fill(struct txn *t, struct arena *a, struct participant_list *l)
{
    size_t n = (size_t)t->part_count;
    l->items = ARENA_ARRAY(a, Sherd__V1__Participant, n);
    l->handles = ARENA_ARRAY(a, Sherd__V1__Handle, n);
    l->pointers = ARENA_ARRAY(a, Sherd__V1__Participant *, n);
    l->count = 0;
    for (int i = 0; i < t->part_count; i++) {
        const struct participant *p = &t->parts[i];
        if (!commit_is_target(t, p, TO_WRITERS)) {
            continue;
        }
        Sherd__V1__Handle *h = &l->handles[l->count];
        Sherd__V1__Participant *x = &l->items[l->count];
        sherd__v1__handle__init(h);
        sherd__v1__participant__init(x);
        h->group = p->group;
        h->term = p->term;
        h->number = p->number;
        x->shard_id = p->shard_id;
        x->handle = h;
        l->pointers[l->count++] = x;
    }
    l->has_anchor = l->count >= (size_t)txn_wide_commit_shards;
}

struct status *commit_send(struct fiber *f, struct broadcast *b)
{
    struct txn *t = b->t;
    struct participant *p = b->p;
    struct arena *a = arena_create(0);
    struct txn_ref ref;
    txn_fill_ref(t, p, &ref);
    union {
        Sherd__V1__ValidateRequest validate;
        Sherd__V1__PrepareRequest prepare;
        Sherd__V1__QueryRequest query;
        Sherd__V1__FinalizeRequest finalize;
        Sherd__V1__RollbackRequest rollback;
    } q;
    bool may_have_run = true;
    switch (b->method) {
    case RPC_SHARD_VALIDATE:
        sherd__v1__validate_request__init(&q.validate);
        q.validate.shard_id = p->shard_id;
        q.validate.txn = &ref.id;
        q.validate.handle = &ref.handle;
        q.validate.attempt = b->attempt;
        q.validate.commit = b->commit;
        break;
    case RPC_SHARD_PREPARE:
    case RPC_SHARD_COMMIT_ONE:
        may_have_run = p->sent_attempt >= b->attempt;
        p->sent_attempt = b->attempt;
        sherd__v1__prepare_request__init(&q.prepare);
        q.prepare.shard_id = p->shard_id;
        q.prepare.txn = &ref.id;
        q.prepare.handle = &ref.handle;
        q.prepare.seq = p->seq;
        q.prepare.attempt = b->attempt;
        q.prepare.commit = b->commit;
        q.prepare.coordinator_node = ref.ref.coordinator_node;
        q.prepare.decision_job = t->decision.job_id;
        q.prepare.logged = t->logged.count;
        q.prepare.in_place = b->method == RPC_SHARD_PREPARE && !t->options.logs_rows_twice;
        if (b->list != NULL) {
            bool gets_all = !b->list->has_anchor || b->list->items[0].shard_id == p->shard_id;
            q.prepare.n_participants = gets_all ? b->list->count : 1;
            q.prepare.participants = b->list->pointers;
        }
        break;
    case RPC_SHARD_QUERY:
        sherd__v1__query_request__init(&q.query);
        q.query.shard_id = p->shard_id;
        q.query.txn = &ref.id;
        q.query.handle = &ref.handle;
        q.query.attempt = b->attempt;
        q.query.term = p->term;
        break;
    case RPC_SHARD_FINALIZE:
        sherd__v1__finalize_request__init(&q.finalize);
        q.finalize.shard_id = p->shard_id;
        q.finalize.txn = &ref.id;
        q.finalize.handle = &ref.handle;
        q.finalize.attempt = b->attempt;
        q.finalize.commit = b->commit;
        q.finalize.abort = b->abort;
        q.finalize.may_ride = !t->options.logs_rows_twice;
        break;
    case RPC_SHARD_ROLLBACK:
        sherd__v1__rollback_request__init(&q.rollback);
        q.rollback.shard_id = p->shard_id;
        q.rollback.txn = &ref.id;
        q.rollback.handle = ref.ref.handle; /* none: whatever there is of this transaction */
        q.rollback.all = true;
        q.rollback.keeps_locks = b->abort;
        break;
    default:
        ASSERT_MSG(false, "method %d is no message of the commit", (int)b->method);
    }
    Sherd__V1__OutcomeReply *reply = NULL;
    t->stats.rpcs++;
    /* All of these may be repeated: participants answer from state (P1, F1). */
    struct status *st = shard_call_to_commit(f, t->router, p->shard_id, b->method, &q, may_have_run,
                                             a, (void **)&reply);
    if (b->method == RPC_SHARD_PREPARE) {
        failpoint(FP_COORDINATOR_SENT);
    }
    if (st == NULL) {
        p->answer = reply->answer;
        p->answer_commit = reply->commit;
        txn_note_conflict(t, reply->cause);
    } else {
        p->answer = SHERD__V1__ANSWER__ANSWER_UNKNOWN;
    }
    arena_destroy(a);
    return st;
}

static void send_one_fiber(struct fiber *f, void *arg)
{
    struct broadcast *b = arg;
    b->st = commit_send(f, b);
}

int commit_count_targets(const struct txn *t, enum target target)
{
    int n = 0;
    for (int i = 0; i < t->part_count; i++) {
        n += commit_is_target(t, &t->parts[i], target);
    }
    return n;
}

bool commit_is_led_here(const struct txn *t, const struct participant *p)
{
    const struct shard_info *s = shard_map_by_id(t->router->meta, p->shard_id);
    return s != NULL && s->leader_hint == t->router->node_id;
}

/* Frees the calls. */
static struct status *first_failure(struct broadcast *all, int count)
{
    struct status *first = NULL;
    for (int i = 0; i < count; i++) {
        if (all[i].st != NULL && first == NULL) {
            first = all[i].st;
        } else {
            status_free(all[i].st);
        }
    }
    mem_free(all);
    return first;
}

struct status *commit_broadcast(struct fiber *f, struct txn *t, enum target target,
                                enum rpc_method m, uint32_t attempt, uint64_t commit, bool abort,
                                struct participant_list *list)
{
    int n = commit_count_targets(t, target);
    if (n == 0) {
        return NULL;
    }
    struct broadcast *all = mem_zalloc(sizeof(*all) * (size_t)n);
    struct fan fan;
    fan_init(&fan);
    int k = 0;
    /* What goes to other nodes is on its way before this node looks at its own. */
    for (int pass = 0; pass < 2; pass++) {
        for (int i = 0; i < t->part_count && k < n; i++) {
            struct participant *p = &t->parts[i];
            if (!commit_is_target(t, p, target) || commit_is_led_here(t, p) != (pass == 1)) {
                continue;
            }
            all[k] = (struct broadcast){.t = t,
                                        .p = p,
                                        .method = m,
                                        .attempt = attempt,
                                        .commit = commit,
                                        .abort = abort,
                                        .list = list};
            if (n == 1) {
                all[k].st = commit_send(f, &all[k]);
            } else {
                fan_spawn(f, &fan, FIBER_STACK_SMALL, send_one_fiber, &all[k]);
            }
            k++;
        }
    }
    ASSERT(k == n);
    if (n > 1) {
        fan_wait(f, &fan);
    }
    return first_failure(all, n);
}

static void settle_fiber(struct fiber *f, void *arg)
{
    struct broadcast *b = arg;
    SCOPED_ARENA(a);
    struct txn_ref ref;
    txn_fill_ref(b->t, b->p, &ref);
    Sherd__V1__LeaseRequest q = SHERD__V1__LEASE_REQUEST__INIT;
    q.shard_id = b->p->shard_id;
    q.step = SHERD__V1__LEASE_STEP__LEASE_SETTLE;
    q.txn = &ref.id;
    void *reply = NULL;
    b->t->stats.rpcs++;
    b->st = shard_call(f, b->t->router, q.shard_id, RPC_SHARD_LEASE, &q, true, a, &reply, NULL);
    if (status_is(b->st, STATUS_MOVED) || status_is(b->st, STATUS_UNKNOWN_OUTCOME)) {
        status_free(b->st);
        b->st =
            status_hint(status_new(CONFLICT, "could not serialize access: shard %llu has changed",
                                   (unsigned long long)q.shard_id),
                        "The transaction might succeed if retried.");
    }
}

struct status *commit_await_holders(struct fiber *f, struct txn *t)
{
    struct broadcast *all = NULL;
    int count = 0;
    struct fan fan;
    fan_init(&fan);
    for (struct participant *p = t->parts; p < t->parts + t->part_count; p++) {
        if (p->has_unheard_holders && commit_is_target(t, p, TO_WRITERS)) {
            p->has_unheard_holders = false;
            all = all != NULL ? all : mem_zalloc(sizeof(*all) * (size_t)t->part_count);
            all[count] = (struct broadcast){.t = t, .p = p};
            fan_spawn(f, &fan, FIBER_STACK_SMALL, settle_fiber, &all[count++]);
        }
    }
    fan_wait(f, &fan);
    return first_failure(all, count);
}
