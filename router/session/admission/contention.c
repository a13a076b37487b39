/*
 * The policy for transactions that keep meeting conflicts.
 *
 * Transactions that read and write the same few rows cannot commit side by side at SERIALIZABLE:
 * each commit ends all others that have read what it wrote. So a session that has met a conflict
 * takes a *ticket* for each of its next transactions. The node gives out as many at a time as make
 * the most commits a second with few errors, which it finds by hill climbing.
 *
 * The search: an epoch is EPOCH_TXNS ended transactions and at least EPOCH_NS. Its commits a second
 * are compared with those of `base`; a trial that brings clearly more becomes the base, fewer
 * tickets for about the same number are better than more: less work is thrown away. A rate at the
 * base that is very different from before begins the search anew: it is another load. Tickets that
 * nobody took say nothing: more must have been used, and fewer are counted from those that were.
 */
#include "policy.h"

#define TICKETS_MAX 1024
#define HEAT_CONFLICT 64 /* one conflict counts for so many transactions */
#define HEAT_MAX 256
#define PROBATION 8

#define EPOCH_TXNS 24
#define EPOCH_NS 20000000
#define PATIENCE_MAX 32
#define GAIN 1.15  /* what more tickets must bring */
#define LOSS 0.95  /* what fewer may cost */
#define MEMORY 0.7 /* of the rate at the base */
#define OTHER_LOAD 2

void contention_init(struct contention *c, uint64_t now)
{
    *c = (struct contention){.base = 1, .patience = 1, .epochs_left = 1, .is_trying_up = true};
    c->limit = (struct admission_limit){.policy = POLICY_CONTENTION, .most = 1};
    c->epoch_since_ns = now;
    c->m_limit = metric_gauge("sherd_txn_admission_limit", NULL,
                              "transactions of such sessions that run at a time");
}

/* ---- the search ---- */

static unsigned step_from(unsigned limit, bool is_up)
{
    unsigned step = limit / 2 > 0 ? limit / 2 : 1;
    if (is_up) {
        return limit + step < TICKETS_MAX ? limit + step : TICKETS_MAX;
    }
    return limit * 2 / 3 > 1 ? limit * 2 / 3 : 1; /* 3/2 back */
}

static void end_trial(struct contention *c, double rate)
{
    bool is_better = c->limit.most > c->base ? rate > c->base_rate * GAIN && c->limit.peak > c->base
                                             : rate >= c->base_rate * LOSS;
    if (is_better) {
        c->base = c->limit.most;
        c->base_rate = rate;
        c->patience = 1;
    } else {
        c->is_trying_up = !c->is_trying_up;
        c->patience = c->patience * 2 < PATIENCE_MAX ? c->patience * 2 : PATIENCE_MAX;
    }
    c->limit.most = c->base;
    c->epochs_left = c->patience;
}

static void end_epoch(struct contention *c, double rate)
{
    if (c->limit.most != c->base) {
        end_trial(c, rate);
        return;
    }
    if (rate > c->base_rate * OTHER_LOAD || rate * OTHER_LOAD < c->base_rate) {
        c->base_rate = rate;
        c->patience = 1;
        c->epochs_left = c->epochs_left < 1 ? c->epochs_left : 1;
    } else {
        c->base_rate = c->base_rate * MEMORY + rate * (1 - MEMORY);
    }
    if (--c->epochs_left <= 0) {
        c->is_trying_up |= c->base == 1;
        c->limit.most = step_from(
            c->is_trying_up || c->base < c->limit.peak ? c->base : c->limit.peak, c->is_trying_up);
    }
}

/* An error costs its client more than a wait. One in ten must bring half as many commits again. */
static double worth(const struct contention *c)
{
    double good = c->failed == 0 ? 1 : (double)c->committed / (c->committed + c->failed);
    return c->committed * good * good * good * good;
}

/* Clients pay for a trial. One that fails far more often than the base need not be seen through. */
static bool is_failing_trial(const struct contention *c)
{
    return c->limit.most > c->base && c->failed >= 2 + c->finished * (2 * c->base_failing + 0.1);
}

void contention_end(struct contention *c, const struct contention_ticket *t, uint64_t now,
                    bool committed)
{
    c->failed += !committed && t->has_conflict;
    c->finished++;
    c->committed += committed;
    uint64_t took = now - c->epoch_since_ns;
    if (is_failing_trial(c)) {
        end_trial(c, 0);
    } else if (c->finished >= EPOCH_TXNS && took >= EPOCH_NS) {
        if (c->limit.most == c->base) {
            c->base_failing = (double)c->failed / c->finished;
        }
        end_epoch(c, worth(c) * 1e9 / (double)took);
    } else {
        return;
    }
    metric_set(c->m_limit, c->limit.most);
    c->epoch_since_ns = now;
    c->limit.peak = c->limit.running;
    c->finished = c->committed = c->failed = 0;
}

/* ---- tickets ---- */

bool contention_applies(struct contention_ticket *t)
{
    if (t->heat == 0) {
        return false;
    }
    t->probation = --t->heat == 0 ? PROBATION : 0;
    t->has_conflict = false;
    return true;
}

void admission_conflict(struct admission_place *p)
{
    struct contention_ticket *t = &p->ticket;
    t->has_conflict = true;
    t->heat = t->probation == 0 && t->heat + HEAT_CONFLICT < HEAT_MAX ? t->heat + HEAT_CONFLICT
                                                                      : HEAT_MAX;
}
