/*
 * On whose behalf a fiber works, and what becomes of a session when its code has a defect.
 *
 * base/account.h abandons the fibers of the session that violated an assertion. What they held that
 * others wait for is given back here, by a fiber of its own: the transaction with its locks, schema
 * changes, the place among the sessions. Nothing else of the session is read or freed. A defect in
 * here ends the process.
 */
#include "session_internal.h"

#include "peers.h"
#include "session/forward/guest.h"
#include "session/retry/blocked.h"
#include "session/tenant/tenant.h"

#include "schema/schema_txn.h"

#include "base/account.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/temp.h"
#include "session/functions/transaction_ids.h"
#include "stats/redact.h"

#define OUTCOME_PATIENCE_MS 10000
#define LOGGED_TEXT_MAX 1000

/* What the client is told, whose transaction's commit may have been sent. */
static struct status *outcome_told(struct fiber *f, struct router *r, uint64_t incarnation,
                                   uint64_t counter)
{
    const char *outcome = NULL;
    uint64_t give_up = loop_clock_ns(r->loop) + ms_to_ns(OUTCOME_PATIENCE_MS);
    do {
        status_consume(txn_outcome(f, r, incarnation, counter, &outcome));
        if (outcome != NULL && strcmp(outcome, "in progress") != 0) {
            break;
        }
    } while (!status_consume(fiber_sleep(f, ms_to_ns(50))) && loop_clock_ns(r->loop) < give_up);
    if (outcome != NULL && strcmp(outcome, "aborted") == 0) {
        return NULL;
    }
    bool is_committed = outcome != NULL && strcmp(outcome, "committed") == 0;
    return status_detail(status_new(UNKNOWN_OUTCOME, "the session ended while it committed"),
                         "Transaction %llu.%llu %s.", (unsigned long long)incarnation,
                         (unsigned long long)counter,
                         is_committed ? "was committed" : "may have been committed");
}

static struct status *give_back(struct fiber *f, struct session *s)
{
    struct router *r = s->router;
    struct txn *t = s->txn;
    struct status *st = NULL;
    if (s->schema != NULL) {
        schema_abort(s->schema);
    }
    if (t != NULL) {
        uint64_t incarnation, counter;
        bool is_sent = txn_commit_is_sent(t);
        txn_id(t, &incarnation, &counter);
        txn_rollback(f, t);
        st = is_sent ? outcome_told(f, r, incarnation, counter) : NULL;
    }
    xid_forget(s);
    session_hooks(s)->end_slots(f, s);
    tenant_close(s);
    if (!session_is_guest(s)) {
        list_unlink(&s->link);
        r->session_count--;
        seat_leave(r, s->seat);
    }
    return st;
}

static void loss_fiber(struct fiber *f, void *arg)
{
    struct session *s = arg;
    struct router *r = s->router;
    struct buf text = {0};
    redact(s->text, LOGGED_TEXT_MAX, &text);
    buf_put_u8(&text, 0);
    LOGE("router", "an internal error has ended session %u of %s; its statement: %s", s->id,
         s->client, (const char *)text.data);
    buf_deinit(&text);
    metric_add(r->m_sessions_lost, 1);
    struct status *st = give_back(f, s);
    if (st == NULL && s->answer.is_protected) {
        st = status_detail(status_new(UNKNOWN_OUTCOME, "the session ended while it committed"),
                           "Its transaction was committed.");
    }
    if (st == NULL) {
        st = status_detail(
            status_new(INTERNAL, "an internal error of the server has ended this session"),
            "Its transaction was rolled back. The server's error.log has the details.");
    }
    if (s->on_lost != NULL) {
        s->on_lost(f, s->lost_ctx, st);
    } else {
        status_free(st);
    }
}

static void on_defect(void *ctx, const char *text)
{
    (void)text; /* the log has it */
    struct session *s = ctx;
    s->is_lost = true;
    s->running = NULL;
    task_start(s->router, FIBER_STACK_LARGE, loss_fiber, s);
}

void session_allow_files(struct session *s)
{
    const struct config *c = s->router->config;
    size_t memory = (size_t)c->session_memory_mb << 20;
    temp_allow(s->account, s->router->temp, memory / 4, (uint64_t)c->session_temp_mb << 20);
}

void session_work_init(struct session *s)
{
    s->account = account_create(guest_memory(s), (size_t)s->router->config->session_memory_mb << 20);
    session_allow_files(s);
    account_on_defect(s->account, on_defect, s);
    s->activity.connected_us = s->activity.ended_us = session_wall_us(s);
    s->activity.txn_number = 1;
}

void session_on_lost(struct session *s, void (*fn)(struct fiber *f, void *ctx, struct status *st),
                     void *ctx)
{
    s->on_lost = fn;
    s->lost_ctx = ctx;
}

void session_work_begin(struct fiber *f, struct session *s)
{
    struct account *statement = account_create(s->account, 0);
    fiber_set_account(f, statement);
    account_unref(statement); /* the fiber and its arenas have their own references */
    s->text = slice_make(NULL, 0);
    if (s->state == STATE_PIPE && s->suspect != NULL) { /* A Sync commits for the last statement. */
        (void)blame_set((struct blame){.statement = suspect_key(s->suspect)});
    } else {
        blocked_resume(s);
    }
}

void session_work_end(struct fiber *f)
{
    fiber_set_account(f, NULL);
    (void)blame_set((struct blame){0});
}

bool session_is_lost(const struct session *s)
{
    return s->is_lost;
}

/* ---- on a fiber of its own ---- */

struct errand {
    struct session *session;
    struct status *(*fn)(struct fiber *f, void *arg);
    void *arg;
    struct status *st;
    struct fan fan;
};

static void errand_fiber(struct fiber *f, void *arg)
{
    struct errand *e = arg;
    session_work_begin(f, e->session);
    e->st = e->fn(f, e->arg);
    session_work_end(f);
}

static void errand_lost(struct fiber *f, void *ctx, struct status *st)
{
    (void)f;
    struct errand *e = ctx;
    e->st = st;
    fan_done(&e->fan);
}

struct status *session_run(struct fiber *f, struct session *s,
                           struct status *(*fn)(struct fiber *f, void *arg), void *arg)
{
    struct errand e = {.session = s, .fn = fn, .arg = arg};
    session_on_lost(s, errand_lost, &e);
    fan_init(&e.fan);
    fan_spawn(f, &e.fan, FIBER_STACK_LARGE, errand_fiber, &e);
    fan_wait(f, &e.fan);
    return e.st;
}
