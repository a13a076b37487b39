/*
 * W7: a split or a merge ends the workspaces whose keys go to another shard, and that shard knows
 * nothing of them. The commit would fail, but until then the transaction would miss its own writes.
 *
 * M6: before the transaction takes another lock, the same goes for a workspace with row locks. If it
 * locked one of those rows again in the other shard, a later replay could not see a gap between the two.
 *
 * A workspace that is in doubt loses `reads_are_locked`. Otherwise a refresh would succeed without asking
 * its shard (W13), and the statement would be retried in vain before the transaction is replayed.
 */
#include "txn_internal.h"

#include "base/scoped.h"
#include "leased.h"
#include "runs.h"
#include "sql/lost_lock.h"

uint64_t txn_map_epoch(const struct txn *t, uint64_t shard_id)
{
    const struct shard_info *s = shard_map_by_id(t->router->meta, shard_id);
    return s != NULL ? s->epoch : 0;
}

static struct status *has_moved(uint64_t shard_id)
{
    return status_new(CONFLICT, "could not serialize access: shard %llu has moved",
                      (unsigned long long)shard_id);
}

/* A read of no keys, which fails with CONFLICT if the participant has lost its workspace. */
static struct status *txn_ask_workspace(struct fiber *f, struct txn *t, const struct participant *p)
{
    SCOPED_ARENA(a);
    SCOPED_BUF(nothing);
    struct txn_ref ref;
    Sherd__V1__ReadRequest q = SHERD__V1__READ_REQUEST__INIT;
    void *reply;
    fragment_encode(&nothing, &(struct fragment){.limit = -1});
    txn_fill_ref(t, p, &ref);
    q.shard_id = p->shard_id;
    q.txn = &ref.ref;
    q.ts = t->start;
    q.fragment = (ProtobufCBinaryData){nothing.len, nothing.data};
    t->stats.rpcs++;
    struct status *st =
        shard_call(f, t->router, q.shard_id, RPC_SHARD_READ, &q, true, a, &reply, NULL);
    if (status_is(st, STATUS_MOVED)) {
        status_free(st);
        return has_moved(q.shard_id);
    }
    return st;
}

struct status *txn_protect(struct fiber *f, struct txn *t)
{
    if (!t->cannot_rerun || t->is_protected) {
        return NULL;
    }
    /* A split or a schema fence would prevent these two later. */
    TRY(txn_send_held(f, t, false));
    TRY(leased_report_deferred(f, t));
    bool is_all = true;
    for (int i = 0; i < t->part_count; i++) {
        if (t->parts[i].is_protected || !t->parts[i].has_handle) {
            is_all &= t->parts[i].is_protected;
            continue;
        }
        t->parts[i].reads_are_locked = false;
        TRY(txn_ask_workspace(f, t, &t->parts[i]));
        t->parts[i].is_protected = true;
    }
    t->is_protected = is_all; /* Later participants begin so. */
    return NULL;
}

struct status *txn_check_moved(struct fiber *f, struct txn *t, bool will_lock)
{
    TRY(txn_protect(f, t));
    uint64_t revision = meta_revision(t->router->meta);
    if (revision == t->map_revision) {
        return NULL;
    }
    for (int i = 0; i < t->part_count; i++) {
        uint64_t shard_id = t->parts[i].shard_id, epoch = txn_map_epoch(t, shard_id);
        if (epoch == t->parts[i].epoch) {
            continue;
        }
        bool has_writes = t->parts[i].has_writes;
        bool has_locks = will_lock && runs_relies_on_locks(t, &t->parts[i]);
        if (!t->parts[i].has_handle || !(has_writes || has_locks)) {
            revision = 0; /* the answer to its first write may be on its way */
            continue;
        }
        t->parts[i].reads_are_locked = false;
        struct status *st = epoch == 0 ? has_moved(shard_id) : txn_ask_workspace(f, t, &t->parts[i]);
        if (!has_writes && status_is(st, STATUS_CONFLICT)) { /* Only a replay can help. */
            status_free(st);
            return lost_lock();
        }
        TRY(st);
        runs_advance_epoch(t, i, epoch);
    }
    t->map_revision = revision;
    return NULL;
}
