/* See loan.h. */
#include "loan.h"

#include "base/buggify.h"
#include "base/check.h"
#include "base/scoped.h"
#include "leased.h"

/* ---- the borrower ---- */

static bool may_commit_here(const struct txn *t, uint64_t shard_id, uint64_t term)
{
    const struct shard_info *s = shard_map_by_id(t->router->meta, shard_id);
    bool is_led_here = s != NULL && s->leader_hint == t->router->node_id;
    for (int i = 0; i < t->part_count; i++) {
        const struct participant *p = &t->parts[i];
        if (p->has_writes && p->has_handle &&
            (p->shard_id != shard_id || p->term != term || !is_led_here)) {
            return false;
        }
    }
    return true;
}

static Sherd__V1__LentParticipant *describe_part(const struct participant *p, struct arena *a)
{
    Sherd__V1__LentParticipant *x = ARENA_NEW(a, Sherd__V1__LentParticipant);
    sherd__v1__lent_participant__init(x);
    if (p->has_handle) {
        x->handle = ARENA_NEW(a, Sherd__V1__Handle);
        sherd__v1__handle__init(x->handle);
        x->handle->group = p->group;
        x->handle->term = p->term;
        x->handle->number = p->number;
    }
    x->shard_id = p->shard_id;
    x->epoch = p->epoch;
    x->seq = p->seq;
    x->first_table = p->first_table;
    x->has_writes = p->has_writes;
    x->has_locks = p->has_locks;
    x->has_row_locks = p->has_row_locks;
    x->has_spans = p->has_spans;
    x->may_exist = p->may_exist;
    x->may_hold = p->may_hold;
    return x;
}

static struct status *hand_back(struct fiber *f, struct txn *t, struct arena *a,
                                Sherd__V1__LentTxn *out)
{
    struct status *st = txn_send_held(f, t, false);
    st = st != NULL ? st : leased_report(f, t, 0);
    if (st == NULL && (t->state != TXN_ACTIVE || t->has_lost_reads)) {
        st = status_new(CONFLICT, "the transaction has lost a workspace");
    }
    st = st != NULL ? st : fiber_check(f); /* The lender may have given up. */
    if (st != NULL) {
        txn_rollback(f, t);
        return st;
    }
    out->isolation = t->options.isolation;
    out->start = t->start;
    out->logged = t->logged.count;
    out->participants = ARENA_ARRAY(a, Sherd__V1__LentParticipant *, t->part_count + 1);
    for (int i = 0; i < t->part_count; i++) {
        out->participants[out->n_participants++] = describe_part(&t->parts[i], a);
    }
    txn_end(t);
    return NULL;
}

struct status *loan_return(struct fiber *f, struct txn_loan *loan, uint64_t shard_id, uint64_t term,
                           struct arena *a, Sherd__V1__LentTxn *out)
{
    struct txn *t = loan->finished;
    loan->finished = NULL;
    if (t == NULL) {
        return NULL;
    }
    t->options.loan = NULL;
    if (!may_commit_here(t, shard_id, term)) {
        return hand_back(f, t, a, out);
    }
    t->refs++;
    struct status *st = txn_commit(f, t);
    out->commit = t->commit_ts;
    txn_unref(t);
    return st;
}

void loan_cancel(struct fiber *f, struct txn_loan *loan)
{
    if (loan->finished != NULL) {
        txn_rollback(f, loan->finished);
        loan->finished = NULL;
    }
}

/* ---- the lender ---- */

void loan_begin(struct txn *t, Sherd__V1__TxnId *out_id)
{
    ASSERT(t->part_count == 0 && t->state == TXN_ACTIVE);
    sherd__v1__txn_id__init(out_id);
    txn_id(t, &out_id->incarnation, &out_id->counter);
    t->patience.will_write = true; /* Shards ask this router how long others are to wait for it. */
}

static void note_committed(struct txn *t, uint64_t shard_id, uint64_t commit)
{
    t->state = TXN_COMMITTED;
    t->commit_ts = commit;
    txn_part(t, shard_id)->has_writes = true;
}

void loan_take_back(struct txn *t, uint64_t shard_id, const Sherd__V1__LentTxn *lent)
{
    if (lent->commit != 0) {
        note_committed(t, shard_id, lent->commit);
        return;
    }
    t->options.isolation = (enum txn_isolation)lent->isolation;
    t->start = lent->start;
    t->logged.count = lent->logged;
    for (size_t i = 0; i < lent->n_participants; i++) {
        const Sherd__V1__LentParticipant *x = lent->participants[i];
        struct participant *p = txn_part(t, x->shard_id);
        if (x->handle != NULL) {
            p->has_handle = true;
            p->group = x->handle->group;
            p->term = x->handle->term;
            p->number = x->handle->number;
            shard_term_set(t->router, p->shard_id, p->term);
        }
        p->epoch = x->epoch;
        p->first_table = x->first_table;
        p->seq = x->seq;
        p->has_writes = x->has_writes;
        p->has_locks = x->has_locks;
        p->has_row_locks = x->has_row_locks;
        p->has_spans = x->has_spans;
        p->may_exist = x->may_exist;
        p->may_hold = x->may_hold;
    }
}

struct status *loan_resolve(struct fiber *f, struct txn *t, uint64_t shard_id, uint64_t term,
                            struct status *cause)
{
    SCOPED_ARENA(a);
    if (bug_on(BUG_LOAN_NOT_RESOLVED)) {
        status_free(cause);
        return status_new(CONFLICT, "the borrower has not answered");
    }
    fiber_mask(f); /* Giving up would only leave the outcome unknown. */
    struct status *st = txn_resolve_commit(f, t, shard_id, a, term, cause);
    fiber_unmask(f);
    if (st == NULL) {
        note_committed(t, shard_id, t->commit_ts);
    }
    return st;
}
